using System.Text;
using System.Text.RegularExpressions;
using System.Text.Unicode;
using Predastore.Host.Config;
using static Predastore.Host.Deployment.Keys.RawKeys;

namespace Predastore.Host.Deployment.Keys;

/// <summary>The content of a key file in one directory, and when the operator last changed it.</summary>
internal sealed record KeyCopy(byte[] Bytes, DateTime Time);

/// <summary>What each copy of a key file should hold. The rules tell damage from an operator's edit. Pure.</summary>
internal static partial class KeyFileRules
{
    // Two random keys agree in so many bytes with a probability below 2^-68.
    private const int SameBytesMin = 12;

    /// <summary>
    /// A file never loses a sound key, because an older backup may need it. An intact file takes keys only from newer files, so
    /// a key that the operator has removed does not return.
    /// </summary>
    /// <param name="own">The file.</param>
    /// <param name="all">The files of all directories.</param>
    /// <param name="confirmed">The keys in use. Any 32 bytes look like a key, so only these reveal damage.</param>
    /// <param name="elsewhere">Keys that the operator keeps off the data disks.</param>
    public static byte[][] Masters(KeyCopy own, IEnumerable<KeyCopy> all, byte[][] confirmed, byte[][] elsewhere)
    {
        byte[][] has = Split(own.Bytes), lacking = Except(confirmed, [.. has, .. elsewhere]);
        bool isIntact = confirmed.Length > 0 && has.Length > 0 && lacking is [] && !has.Any(IsDamaged);
        IEnumerable<byte[]> offered = all.SelectMany(other => Split(other.Bytes)
            .Where(key => !isIntact || other.Time > own.Time || has.Any(kept => Resemble(kept, key))));
        return [.. lacking.Concat(has).Concat(Except(offered, elsewhere)).Where(key => !IsDamaged(key)).DistinctBy(Hex)];

        bool IsDamaged(byte[] key) => Except([key], confirmed) is not []
            && confirmed.Any(sound => !key.AsSpan().ContainsAnyExcept((byte)0) || Resemble(sound, key));
    }

    /// <summary>
    /// The newest undamaged file wins. The spare repairs only a file that exists, because deleting all files revokes the key.
    /// </summary>
    public static byte[] Root(KeyCopy own, IReadOnlyList<KeyCopy> all, byte[]? spare)
    {
        byte[]? sound = spare ?? all.Select(copy => copy.Bytes).Where(IsGenerated).GroupBy(Hex)
            .Where(same => same.Count() > 1).MaxBy(same => same.Count())?.First();
        KeyCopy best = Repaired(own);
        foreach (KeyCopy other in all.Select(Repaired).Where(other => other.Bytes.Length > 0))
        {
            if (!IsDamagedRoot(other.Bytes, best.Bytes)
                && (best.Bytes is [] || IsDamagedRoot(best.Bytes, other.Bytes) || other.Time > best.Time))
                best = other;
        }

        return best.Bytes;

        // A repaired file must not win over a key that has replaced it.
        KeyCopy Repaired(KeyCopy copy) => sound is not null && IsDamagedRoot(copy.Bytes, sound) ? new(sound, default) : copy;
    }

    /// <summary>
    /// True if a file is not text, or is a generated key that is truncated or has one wrong byte. Any other text is the
    /// operator's, even if it is invalid: to repair it would bring a revoked key back.
    /// </summary>
    public static bool IsDamagedRoot(byte[] file, byte[] sound)
    {
        RootKey? key = StoreKeys.TryParseRoot(file);
        if (key is null && (file.Contains((byte)0) || !Utf8.IsValid(file)))
            return true;
        return IsGenerated(sound) && key != StoreKeys.TryParseRoot(sound) && file.Length > 0 && (file.Length == sound.Length
            ? file.Zip(sound).Count(pair => pair.First != pair.Second) == 1
            : sound.AsSpan().StartsWith(file));
    }

    private static bool Resemble(byte[] one, byte[] other)
        => one.Zip(other).Count(pair => pair.First == pair.Second) >= SameBytesMin;

    private static bool IsGenerated(byte[] file) => Generated().IsMatch(Encoding.UTF8.GetString(file));

    [GeneratedRegex(@"\A" + RootKey.User + "=[A-Z2-7]{20}\n" + RootKey.Password + @"=[0-9a-f]{40}\n\z")]
    private static partial Regex Generated();
}
