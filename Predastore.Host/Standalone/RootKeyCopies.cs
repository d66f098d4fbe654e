using System.Text;
using System.Text.RegularExpressions;
using System.Text.Unicode;
using Predastore.Host.Config;

namespace Predastore.Host.Standalone;

/// <summary>
/// Tells a damaged <c>root.key</c> from one that the operator has replaced. A file that was deleted in every directory stays
/// deleted, because that is how the key is revoked.
/// </summary>
/// <param name="directories">Each <c>_predastore</c>, the home first.</param>
internal sealed partial class RootKeyCopies(IReadOnlyList<string> directories)
{
    private readonly string[] _files = [.. directories.Select(own => Path.Combine(own, StoreKeys.RootName))];

    /// <summary>
    /// True if a file is not text, or is a generated key that is truncated or has one wrong byte. Any other text is the
    /// operator's, even if it is invalid: to repair it would bring a revoked key back.
    /// </summary>
    public static bool IsDamaged(byte[] file, byte[] sound)
    {
        RootKey? key = StoreKeys.TryParseRoot(file);
        if (key is null && (file.Contains((byte)0) || !Utf8.IsValid(file)))
            return true;
        return IsGenerated(sound) && key != StoreKeys.TryParseRoot(sound) && file.Length > 0 && (file.Length == sound.Length
            ? file.Zip(sound).Count(pair => pair.First != pair.Second) == 1
            : sound.AsSpan().StartsWith(file));
    }

    /// <summary>Repairs files from a spare, or from two that agree. Returns their paths.</summary>
    public List<string> Repair()
    {
        byte[]? sound = _files.Select(StoreFiles.ReadSpare).FirstOrDefault(spare => spare is not null)
            ?? _files.Select(StoreFiles.Read).Where(IsGenerated).GroupBy(Convert.ToHexString)
                .Where(same => same.Count() > 1).MaxBy(same => same.Count())?.First();
        List<string> repaired = [];
        foreach (string file in _files.Where(file => sound is not null && File.Exists(file) && !StoreFiles.IsLink(file)
            && IsDamaged(StoreFiles.Read(file), sound)))
        {
            StoreFiles.Try(() =>
            {
                StoreFiles.Write(file, sound!);

                // The newest file wins, and this one must not win over a key that has replaced it.
                File.SetLastWriteTimeUtc(file, DateTime.UnixEpoch);
                repaired.Add(file);
            });
        }

        return repaired;
    }

    private static bool IsGenerated(byte[] file) => Generated().IsMatch(Encoding.UTF8.GetString(file));

    [GeneratedRegex(@"\A" + RootKey.User + "=[A-Z2-7]{20}\n" + RootKey.Password + @"=[0-9a-f]{40}\n\z")]
    private static partial Regex Generated();
}
