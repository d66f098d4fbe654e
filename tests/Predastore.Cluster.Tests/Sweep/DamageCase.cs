using System.Text.RegularExpressions;

namespace Predastore.Cluster.Tests.Sweep;

internal enum Damage
{
    Flip,
    Truncate,
    Zero,
    Delete,
    Older,
}

/// <summary>One damage to one file.</summary>
/// <param name="Name">The path of the file in the image.</param>
/// <param name="Damage">What happens to it.</param>
/// <param name="Share">Where in the used part of the file, from 0 to 1.</param>
/// <param name="OlderFile">The older copy, if there is one.</param>
internal sealed partial record DamageCase(string Name, Damage Damage, double Share, string? OlderFile)
{
    public string Kind => KindOf(Name);

    public bool IsSegment => Name.EndsWith(".segment", StringComparison.Ordinal) && !Name.Contains("/00000000.");

    /// <summary>Locks, diagnostics and reserves: the store never depends on what they hold.</summary>
    public bool HasNoData => NoData().IsMatch(Kind);

    /// <summary>The path below its disk or node, with # for numbers and random names. Segment 0 is a marker.</summary>
    public static string KindOf(string name) => Numbers().Replace(
        name[(name.IndexOf('/') + 1)..].Replace("_predastore/", "").Replace("00000000.segment", "totals.segment"), "#");

    /// <summary>Damages the file below a directory. Returns what it holds then, or null if it is deleted.</summary>
    public byte[]? Apply(string root)
    {
        string path = Path.Combine(root, Name);
        if (Damage == Damage.Delete)
        {
            File.Delete(path);
            return null;
        }

        byte[] bytes = File.ReadAllBytes(Damage == Damage.Older ? OlderFile! : path);
        long bit = (long)(Share * 8 * (bytes.AsSpan().LastIndexOfAnyExcept((byte)0) + 1));
        if (Damage == Damage.Flip)
            bytes[bit / 8] ^= (byte)(1 << (int)(bit % 8));
        else if (Damage == Damage.Truncate)
            bytes = bytes[..(int)Math.Max(1, bit / 8)];
        else if (Damage == Damage.Zero)
            Array.Clear(bytes);
        File.WriteAllBytes(path, bytes);
        return bytes;
    }

    public override string ToString() => $"{Damage} {Name}" + (Damage <= Damage.Truncate ? $" at {Share:0.000}" : "");

    [GeneratedRegex("[0-9a-f]{8,}|[0-9]+")]
    private static partial Regex Numbers();

    [GeneratedRegex(@"/(lock|LOCK|LOG|LOG\.old\.#|OPTIONS-#|IDENTITY|\.reserve)$|^last-start\.toml$")]
    private static partial Regex NoData();
}
