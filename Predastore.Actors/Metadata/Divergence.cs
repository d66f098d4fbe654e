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
        string paused = $"(log index {Index}). Garbage collection and expiry are paused until the replicas agree.";
        if (!Outvoted)
        {
            return $"The metadata replicas of nodes {nodes} differ, and no majority agrees {paused} Start any offline replica. "
                + "If that decides nothing, find the right replica, and run 's3d restore metadata' with it.";
        }

        (string found, string stop, string node) = Nodes.Count == 1
            ? ($"replica of node {nodes} differs from the majority", $"Stop node {nodes}", nodes)
            : ($"replicas of nodes {nodes} differ from the rest", "One at a time, stop each node", "N");
        return $"The metadata {found} {paused} {stop}, move its metadata directory aside, and start it again. With a cluster "
            + $"file, start it with --new-replica and run 's3d admin replica replace --node {node}'.";
    }
}
