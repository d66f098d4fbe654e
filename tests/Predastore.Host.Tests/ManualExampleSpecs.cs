using System.Globalization;
using Predastore.Actors.Raft.Mirror;
using Predastore.Host.Config;
using Predastore.Shards.Disk;
using Predastore.Testing;

namespace Predastore.Host.Tests;

/// <summary>Computes the numbers of the manual's worked examples with the rules that the product uses.</summary>
public sealed class ManualExampleSpecs
{
    private const string Planning = "docs/guides/planning.md";
    private const long GiB = 1L << 30;

    [Fact]
    public void Planning_should_show_the_layouts_of_one_host() => Assert.All(
        MarkdownTable.Read(Planning, "Disks", "Scheme"),
        row => Assert.All(Counts(row[0]), disks =>
        {
            ClusterLayout layout = ClusterLayout.For(1, disks);
            Assert.Equal([Scheme(layout), $"{layout.Parity}", Space(layout)], row[1..]);
        }));

    [Fact]
    public void Planning_should_show_the_layouts_of_clusters()
        => ForEachLayout("Scheme", (layout, hosts, disks) =>
            [Scheme(layout), $"{layout.Replicas}", $"{layout.HostsSpared(hosts, disks)}", Space(layout)]);

    [Fact]
    public void Planning_should_show_how_often_small_objects_are_stored()
        => ForEachLayout("Object of 4 to 128 KiB", (layout, _, disks) =>
        {
            (int mirrors, int copies) = (FewestMirrors(layout, disks), layout.Parity + 1);
            int inline = layout.Replicas + mirrors + copies;
            return [$"{copies} times", $"{inline} times", $"{layout.Replicas} + {mirrors} + {copies}"];
        });

    [Theory]
    [InlineData(2, 1000 * GiB, 20 * GiB)]
    [InlineData(3, 100 * GiB, GiB / 2)]
    public void Failure_handling_should_show_the_space_thresholds(int column, long totalBytes, long metadataBytes)
        => Assert.Equal(
            Thresholds(totalBytes, metadataBytes),
            MarkdownTable.Read("docs/reference/failures.md", "What happens").Select(row => row[column]));

    [Fact]
    public void Picture_should_show_the_space_thresholds()
    {
        string picture = File.ReadAllText(Path.Combine(Checkout.Root, "docs", "space.svg"));

        Assert.All(Thresholds(1000 * GiB, 20 * GiB), size => Assert.Contains($">{size}<", picture, StringComparison.Ordinal));
    }

    private static IEnumerable<string> Thresholds(long totalBytes, long metadataBytes)
    {
        var budget = new SpaceBudget(new DiskSpace(totalBytes, totalBytes) { MetadataBytes = metadataBytes });
        return Enum.GetValues<SpaceUse>().Select(use => Format((double)budget.Floor(use) / GiB, "GiB"));
    }

    private static void ForEachLayout(string thirdColumn, Func<ClusterLayout, int, int, string[]> cells) => Assert.All(
        from row in MarkdownTable.Read(Planning, "Hosts", "Disks per host", thirdColumn)
        from hosts in Counts(row[0])
        from disks in Counts(row[1])
        select (row, hosts, disks),
        one => Assert.Equal(cells(ClusterLayout.For(one.hosts, one.disks), one.hosts, one.disks), one.row[2..]));

    // Adds mirrors to the weakest voter until the quorum survives as many drives as the objects, or as the disks allow.
    private static int FewestMirrors(ClusterLayout layout, int disks)
    {
        int[] copies = [.. Enumerable.Repeat(1, layout.Replicas)];
        while (MirrorPlan.DisksSpared(copies) < layout.Parity && copies.Min() < disks)
            copies[Array.IndexOf(copies, copies.Min())]++;
        return copies.Sum() - layout.Replicas;
    }

    private static IEnumerable<int> Counts(string cell)
    {
        string[] words = cell.Split(' ');
        int first = int.Parse(words[0], CultureInfo.InvariantCulture);
        int last = words switch
        {
            [_, "to", var end] => int.Parse(end, CultureInfo.InvariantCulture),
            [_, "or", "more"] => 16,
            _ => first,
        };
        return Enumerable.Range(first, last - first + 1);
    }

    private static string Scheme(ClusterLayout layout) => $"{layout.Data}+{layout.Parity}";

    private static string Space(ClusterLayout layout) => Format((double)(layout.Data + layout.Parity) / layout.Data, "TB");

    private static string Format(double amount, string unit)
        => string.Create(CultureInfo.InvariantCulture, $"{amount:0.##} {unit}");
}
