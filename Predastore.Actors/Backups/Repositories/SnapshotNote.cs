namespace Predastore.Actors.Backups.Repositories;

/// <content>What people see of a snapshot.</content>
public sealed partial class SnapshotNote
{
    /// <summary>It grows with each backup. Two that end at the same moment may share one.</summary>
    public long Number => RepositoryNames.NumberOf(Name) ?? 0;

    /// <summary>Whatever was acknowledged before is in the snapshot.</summary>
    public DateTimeOffset Began => DateTimeOffset.FromUnixTimeMilliseconds(BeganMs);
}
