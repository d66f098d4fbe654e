using Google.Protobuf;
using Predastore.Actors.Client;
using Predastore.Actors.Nodes;
using Predastore.Actors.Problems;
using Predastore.Host.Config;
using Predastore.Shards;
using Predastore.Shards.Crypto;

namespace Predastore.Host.Status;

/// <summary>Cluster files that differ from node to node, or from what the cluster runs with: which key, on which nodes, and what is in force.</summary>
internal static class FileWarnings
{
    private const int LinesMax = 20;

    public static IEnumerable<Problem> Problems(StatusInputs inputs)
    {
        string[] lines = [.. Keys(inputs)];
        if (lines.Length > 0 && !inputs.Facts.HasListedPaths)
            lines = ["A change of hosts, disks or the erasure coding scheme has not reached all nodes and the ring yet."];
        foreach (string line in lines.Take(LinesMax))
            yield return Pending(line);
        if (lines.Length > LinesMax)
            yield return Pending($"{lines.Length - LinesMax} more settings differ between the cluster files: "
                + "copy the same file to every node.");
        if (Accounts(inputs.Reports) is { } accounts)
            yield return Pending(accounts);

        static Problem Pending(string line) => ProblemKinds.ChangePending.Of("cluster files", line);
    }

    private static IEnumerable<string> Keys(StatusInputs inputs)
    {
        Dictionary<string, FileDifference> inForce = [];
        if (inputs.Rows is { Cluster: { } cluster } rows && rows.Rings.FirstOrDefault() is { } ring)
            foreach (FileDifference difference in inputs.Files.Values.SelectMany(file => FileKeys.Compare(file, cluster, ring)))
                inForce.TryAdd(difference.Key, difference);
        foreach (string key in inputs.Files.Values.SelectMany(file => file.Keys).Distinct().Order(StringComparer.Ordinal))
        {
            (string? Value, uint[] Nodes)[] said = [.. inputs.Files.GroupBy(file => file.Value.GetValueOrDefault(key), file => file.Key)
                .Select(group => (group.Key, group.Order().ToArray())).OrderBy(group => group.Item2[0])];

            // Where an entry is missing altogether, one line for it is enough.
            if (said.Any(group => group.Value is null) && !key.StartsWith(ClusterFileKeys.AddressOf, StringComparison.Ordinal))
                continue;
            string values = string.Join(", and ", said.Select(group => group.Value is { } value
                ? $"is {(value.Length == 0 ? "empty" : value)} in the cluster file of {Nodes(group.Nodes)}"
                : $"is missing from the cluster file of {Nodes(group.Nodes)}"));
            if (inForce.TryGetValue(key, out FileDifference? found))
                yield return $"{key} {values}. The cluster runs with {found.InForce}: {found.Remedy}.";
            else if (said.Length > 1)
                yield return $"{key} {values}. Each node uses its own file: copy the same file to every node.";
        }
    }

    private static string? Accounts(IReadOnlyDictionary<uint, NodeReport> reports)
    {
        // Nodes that hold several master keys send a mark under each: one in common is enough.
        var groups = new List<(HashSet<ByteString> Marks, List<uint> Nodes)>();
        foreach ((uint node, NodeReport report) in reports.OrderBy(report => report.Key))
        {
            ByteString[] marks = [.. report.AccountsDigest.Chunk(MasterKey.FingerprintBytes).Select(mark => ByteString.CopyFrom(mark))];
            if (marks.Length == 0)
                continue;
            if (groups.FindIndex(group => group.Marks.Overlaps(marks)) is >= 0 and var same)
            {
                groups[same].Marks.UnionWith(marks);
                groups[same].Nodes.Add(node);
            }
            else
            {
                groups.Add(([.. marks], [node]));
            }
        }

        return groups.Count < 2 ? null
            : "The accounts ([[auth]]) differ between the cluster files of "
                + $"{string.Join(" and ", groups.Select(group => Nodes(group.Nodes)))}, "
                + "so an access key may work on some nodes only: copy the same file to every node and restart the nodes.";
    }

    private static string Nodes(IReadOnlyCollection<uint> nodes) => $"{Plural.Word(nodes.Count, "node")} {string.Join(", ", nodes)}";
}
