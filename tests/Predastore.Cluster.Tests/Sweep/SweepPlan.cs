using Predastore.Cluster.Tests.Harness;

namespace Predastore.Cluster.Tests.Sweep;

/// <summary>Finds the kinds of file in an image, and packs every damage of each kind into few starts.</summary>
internal static class SweepPlan
{
    /// <summary>A damage that would leave the file as it is has no case.</summary>
    public static IEnumerable<DamageCase> CasesOf(StoreImage image, int seed)
    {
        foreach (IGrouping<string, string> kind in FilesIn(image.Current).GroupBy(DamageCase.KindOf))
        {
            // Stay on the first disk or node that has the kind, so that a round never takes more than the store survives.
            string[] files = [.. kind.GroupBy(name => name.Split('/')[0]).First()];
            foreach (Damage damage in Enum.GetValues<Damage>())
            {
                Random random = RandomFor(seed, $"{kind.Key} {damage}");
                random.Shuffle(files);
                double share = random.NextDouble();
                IEnumerable<DamageCase> possible = files.Select(
                    name => new DamageCase(name, damage, share, damage == Damage.Older ? OlderCopy(image, name) : null));
                if (possible.FirstOrDefault(one => Changes(image, one)) is { } found)
                    yield return found;
            }
        }
    }

    /// <summary>
    /// A round damages one file of each part that is repaired as a whole. Files without data get rounds of their own, in which
    /// no repair replaces them.
    /// </summary>
    public static IEnumerable<DamageCase[]> RoundsOf(DamageCase[] cases, bool isRedundant) => cases
        .Where(one => !one.HasNoData).GroupBy(one => PartOf(one, isRedundant)).SelectMany(part => part.Index())
        .GroupBy(one => one.Index, one => one.Item).Select(round => round.ToArray())
        .Concat(cases.Where(one => one.HasNoData).GroupBy(one => one.Damage).Select(round => round.ToArray()));

    /// <summary>Each case has its own source, so that a file that only some runs write does not change the others.</summary>
    public static Random RandomFor(int seed, string name) => Seeded.From([seed, .. name.Select(letter => (long)letter)]);

    public static IEnumerable<string> FilesIn(string root) => Directory.GetFiles(root, "*", SearchOption.AllDirectories)
        .Select(path => Path.GetRelativePath(root, path)).Order(StringComparer.Ordinal);

    // On one disk the replica is repaired from the metadata copy.
    private static string PartOf(DamageCase one, bool isRedundant) => one.Kind.Split('/') switch
    {
        ["db", ..] or [_, "db", ..] => "replica",
        [_, "metadata", ..] => "mirror",
        [_, "metadata-copy", ..] or [_, "checkpoint"] => isRedundant ? "copy" : "replica",
        [_] or ["node-#", _] or [_, "scrub" or "orphans"] => "small files",
        _ => "disk",
    };

    private static bool Changes(StoreImage image, DamageCase one) => one.Damage switch
    {
        Damage.Delete => true,
        Damage.Older => one.OlderFile is not null,
        Damage.Zero => File.ReadAllBytes(Path.Combine(image.Current, one.Name)).AsSpan().ContainsAnyExcept((byte)0),
        _ => new FileInfo(Path.Combine(image.Current, one.Name)).Length > 0,
    };

    // The same file as it was, or else a predecessor with another number.
    private static string? OlderCopy(StoreImage image, string name)
    {
        byte[] now = File.ReadAllBytes(Path.Combine(image.Current, name));
        return image.Older.SelectMany(root => FilesIn(root).Select(old => (Root: root, Name: old)))
            .Where(old => Path.GetDirectoryName(old.Name) == Path.GetDirectoryName(name)
                && DamageCase.KindOf(old.Name) == DamageCase.KindOf(name) && string.CompareOrdinal(old.Name, name) <= 0)
            .OrderBy(old => old.Name != name).Select(old => Path.Combine(old.Root, old.Name))
            .FirstOrDefault(path => !File.ReadAllBytes(path).AsSpan().SequenceEqual(now));
    }
}
