namespace Predastore.Actors.Backups.Repositories;

/// <content>What people see of a snapshot.</content>
public sealed partial class SnapshotManifest
{
    /// <summary>It grows with each backup. Two that end at the same moment may share one.</summary>
    public long Number => RepositoryNames.NumberOf(Name) ?? 0;

    /// <summary>Whatever was acknowledged before is in the snapshot.</summary>
    public DateTimeOffset Began => DateTimeOffset.FromUnixTimeMilliseconds(BeganMs);

    /// <summary>True if it has the data of every object that it lists. Only such a snapshot is a good backup.</summary>
    public bool IsComplete => Unreadable == 0 && Remote == 0;

    /// <summary>What an incomplete snapshot lacks, for messages.</summary>
    public string Lacks => string.Join(" and ", ((string?[])
    [
        Unreadable == 0 ? null : $"{Unreadable} objects or parts that could not be read",
        Remote == 0 ? null : $"{Remote} versions that were still in the source of a migration",
    ]).OfType<string>());
}
