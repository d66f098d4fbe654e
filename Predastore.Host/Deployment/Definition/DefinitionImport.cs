namespace Predastore.Host.Deployment.Definition;

/// <summary>How a provisional definition meets the one that the metadata already has. Pure.</summary>
internal static class DefinitionImport
{
    /// <summary>
    /// True if a definition describes the cluster of a file. One without any common address came with a backup, and a copy on
    /// other hosts must never contact the original ones.
    /// </summary>
    public static bool Describes(ClusterDefinition stored, IEnumerable<ClusterMember> listed) => stored.Import is not null
        && listed.Any(member => stored.Find(member.Node)?.Location.Control == member.Location.Control);

    /// <summary>Replaces the hosts of a stored definition, and keeps what the operator has set.</summary>
    public static ClusterDefinition Replace(ClusterDefinition? stored, ClusterDefinition own) => stored is null ? own : own with
    {
        Version = Math.Max(own.Version, stored.Version),
        Settings = stored.Settings,
        IsSchemeChosen = stored.IsSchemeChosen,
        SavedKeys = stored.SavedKeys,
        RecoveryKey = stored.RecoveryKey,
        HighestNode = Math.Max(own.HighestNode, stored.HighestNode),
        HighestDisk = Math.Max(own.HighestDisk, stored.HighestDisk),
    };
}
