using System.Globalization;
using System.Net;

namespace Predastore.Host.Config;

/// <summary>One change of the shared settings, as a command line writes it.</summary>
/// <param name="Table">The name of its table.</param>
/// <param name="Key">Null for the whole table.</param>
/// <param name="Value">As <see cref="SettingTables"/> take it; null to remove it.</param>
internal sealed record SettingAssignment(string Table, string? Key, object? Value)
{
    /// <summary>The settings that can be named, like <c>s3.domains</c>.</summary>
    public static IReadOnlyDictionary<string, SettingRow> Rows { get; } = NodeSetting.Tables.SelectMany(table => table.Rows)
        .Where(row => !row.IsAddress).ToDictionary(row => $"{row.Group.Table}.{row.Key}");

    /// <summary>What the command line calls it.</summary>
    public string Name => Key is null ? Table : $"{Table}.{Key}";

    /// <summary>Reads the value of a row. The errors do not quote it, because it may be a secret.</summary>
    /// <exception cref="StartupException">It does not have the type of the row.</exception>
    public static SettingAssignment Of(SettingRow row, string text)
    {
        var given = new Given($"{row.Group.Table}.{row.Key}", text);
        return new(row.Group.Table!, row.Key, row switch
        {
            // A shell variable that is not set must not remove a setting.
            _ when text.Trim() is ""
                => throw given.Wrong($"the value is empty; to remove the setting, use --unset {given.Source}"),
            _ when text is ['"' or '[', ..] => Literal(given),
            SettingRow<int> or SettingRow<int?>
                => int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out int number)
                ? number
                : throw given.Wrong("the value must be a number without a sign or a unit"),
            SettingRow<bool> => given.Switch ?? throw given.Wrong("the value must be true or false"),
            SettingRow<string[]> or SettingRow<IPNetwork[]> => given.Words,
            _ => text,
        } switch
        {
            string path when row.Type.Path is PathKind.File or PathKind.NodeFile && !BackupTable.IsBucket(path)
                => LocalPaths.WhyUnexpanded(path, ".") is { } why ? throw given.Wrong(why) : Path.GetFullPath(path),
            var value => value,
        });
    }

    /// <summary>Changes a settings file. It keeps its comments and its order, unless its layout is unusual.</summary>
    /// <exception cref="ClusterFileException">The text is no settings file.</exception>
    public string ApplyTo(string toml)
    {
        var tables = SettingTables.Parse(toml, "settings");
        SettingEntry[] before = [.. tables.Entries];
        if (Key is null)
            tables.Remove(Table);
        else
            tables[Table, Key] = Value;
        if (tables.Entries.SequenceEqual(before))
            return toml;
        string edited = EditLines(toml);
        try
        {
            if (SettingTables.Parse(edited, "settings").Entries.SequenceEqual(tables.Entries))
                return edited;
        }
        catch (ClusterFileException)
        {
            // For example, the value had several lines.
        }

        return tables.ToToml().TrimStart();
    }

    private static object Literal(Given given)
    {
        try
        {
            if (!given.Text.Contains('\n') && SettingTables.Parse($"[t]\nk = {given.Text}", given.Source)["t", "k"] is { } value)
                return value;
        }
        catch (ClusterFileException)
        {
            // Its message may quote the value.
        }

        throw given.Wrong("the value begins with a quote or a bracket, but is not TOML; write a list like a,b or [\"a\", \"b\"]");
    }

    private string EditLines(string toml)
    {
        List<string> lines = toml.Trim() is "" ? [] : [.. toml.TrimEnd().Split('\n')];
        string[] added = Value is null ? [] : [$"{Key} = {SettingTables.Format(Value)}"];
        int header = lines.FindIndex(line => line.TrimStart().StartsWith($"[{Table}]", StringComparison.Ordinal));
        if (header < 0)
            return string.Join('\n', [.. lines, "", $"[{Table}]", .. added, ""]).TrimStart();

        // The comments above the next table belong to that table.
        int next = lines.FindIndex(header + 1, line => line.TrimStart().StartsWith('['));
        int end = lines.FindLastIndex((next < 0 ? lines.Count : next) - 1, line => line.Trim() is not ("" or ['#', ..])) + 1;
        int own = lines.FindIndex(header, end - header, line => line.Split('=')[0].Trim() == Key);
        (int at, int count) = Key is null ? (header, end - header) : own < 0 ? (end, 0) : (own, 1);
        lines.RemoveRange(at, count);
        lines.InsertRange(at, added);
        return string.Join('\n', [.. lines, ""]);
    }
}
