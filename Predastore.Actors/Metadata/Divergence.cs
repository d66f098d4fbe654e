namespace Predastore.Actors.Metadata;

/// <content>What the status and the log say about replicas that differ.</content>
public sealed partial class Divergence
{
    /// <summary>The nodes of the suspect replicas, in ascending order.</summary>
    public IReadOnlyList<uint> Nodes => [.. Suspects.Select(replica => replica.Node).Distinct().Order()];

    /// <summary>What is wrong, what is paused, and what to do.</summary>
    public string Describe()
    {
        string nodes = string.Join(", ", Nodes);
        (string found, string stop) = (Outvoted, Nodes.Count) switch
        {
            (true, 1) => ($"replica of node {nodes} differs from the majority", $"Stop node {nodes}"),
            (true, _) => ($"replicas of nodes {nodes} differ from the majority", "For each of them, stop the node"),
            _ => ($"replicas of nodes {nodes} differ, and no majority agrees",
                "Start any offline replica. Once you know the wrong one, stop its node"),
        };
        return $"The metadata {found} (log index {Index}). Garbage collection and expiry are paused until the replicas agree. "
            + $"{stop}, move its metadata directory aside, start it with --new-replica, and run "
            + $"'s3d admin replica replace --node {(Nodes.Count == 1 ? nodes : "N")}'.";
    }
}
