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
        if (InOneRange)
        {
            return $"The metadata replicas differ in one key range {paused} The cluster now compares all keys, to find the "
                + "replicas that are wrong. Start any offline replica, and wait for the result.";
        }

        if (!Outvoted)
        {
            return $"The metadata replicas of nodes {nodes} differ, and no majority agrees {paused} Start any offline replica. "
                + "If that decides nothing, find the right replica, and run 's3d recover' on its host.";
        }

        string found = Nodes.Count == 1
            ? $"replica of node {nodes} differs from the majority"
            : $"replicas of nodes {nodes} differ from the rest";
        return $"The metadata {found} {paused} Each such node replaces its replica while the other replicas have a quorum. "
            + "If too few of them are left, run 's3d recover' on a host with a sound replica.";
    }
}
