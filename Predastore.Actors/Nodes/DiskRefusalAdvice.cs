using Predastore.Shards.Disk;

namespace Predastore.Actors.Nodes;

/// <summary>
/// What an operator does when the cluster refuses a disk. The node adds the advice, because the refusal texts of the state
/// machine are replicated state and must not change.
/// </summary>
public static class DiskRefusalAdvice
{
    /// <summary>The sentences to append to a refusal; empty if the refusal needs none.</summary>
    public static string For(string refusal, string directory)
        => refusal.EndsWith("was removed from the cluster: use a new id", StringComparison.Ordinal)
            ? ". If this is the removed disk, delete its [[storage]] entry from the cluster file. If it is a new disk, "
                + "give its entry an ID that 's3d admin disk list' does not show, and delete the file "
                + $"{Path.Combine(directory, IdentityFile.Name)}. Then copy the cluster file to all hosts, and restart the node."
            : "";
}
