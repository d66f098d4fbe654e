using System.Security.Cryptography;
using System.Text;

namespace Predastore.Host.Config;

/// <summary>
/// The comment with which <c>settings show</c> begins. An export replaces all settings, so it would undo whatever has changed
/// since it was made. The comment has a short hash of each exported setting, which tells those changes from the edits in the
/// file. A revision would not do: it would also refuse the file that has itself made the last change.
/// The comment is never stored.
/// </summary>
internal static class SettingsExport
{
    private const string Heading =
        "# The next line lets 's3d admin settings set' refuse this file if it would undo later changes.";
    private const string Prefix = "# exported: ";
    private const int HashChars = 6;

    /// <summary>The text of an export.</summary>
    /// <param name="toml">The stored settings.</param>
    /// <param name="store">Identifies the store; null if its node does not say.</param>
    public static string Of(string toml, string? store)
    {
        IEnumerable<string> words = SettingTables.Parse(toml, "the shared settings").Entries.Where(HasKey).Select(WordOf);
        return $"{Heading}\n{Prefix}{string.Join(' ', words.Prepend(Hash($"{store}")))}\n{Strip(toml)}";
    }

    /// <summary>A file without the comment.</summary>
    public static string Strip(string text)
        => string.Join('\n', text.Split('\n').Where(line => line.TrimEnd('\r') != Heading && !IsMark(line)));

    /// <summary>
    /// The names of the settings that have changed since a file was exported, and that it would change again. There are none if
    /// the file is no export of this store.
    /// </summary>
    public static string[] Conflicts(string text, SettingTables stored, string? store)
    {
        if (text.Split('\n').FirstOrDefault(IsMark)?[Prefix.Length..].Trim().Split(' ') is not [var origin, .. var exported]
            || origin != Hash($"{store}"))
            return [];
        SettingEntry[] now = [.. stored.Entries.Where(HasKey)];
        SettingEntry[] wanted = [.. SettingTables.Parse(text, "the file").Entries.Where(HasKey)];
        return [.. now.Except(wanted).Concat(wanted.Except(now)).Select(entry => entry.Name).Distinct().Where(HasChanged)];

        bool HasChanged(string name) => now.Where(entry => entry.Name == name).Select(WordOf).FirstOrDefault()
            != Array.Find(exported, word => word.StartsWith(Hash(name), StringComparison.Ordinal));
    }

    private static bool HasKey(SettingEntry entry) => entry.Key is not "";

    private static bool IsMark(string line) => line.StartsWith(Prefix, StringComparison.Ordinal);

    private static string WordOf(SettingEntry entry) => Hash(entry.Name) + Hash(entry.Value);

    private static string Hash(string text)
        => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)))[..HashChars];
}
