namespace Predastore.Actors.Backups.Repositories;

/// <content>Derived properties for listings and messages.</content>
public sealed partial class SnapshotManifest
{
    /// <summary>Increases with each backup. Two backups that commit at the same moment may share a number.</summary>
    public long Number => RepositoryNames.NumberOf(Name) ?? 0;

    /// <summary>Every write that was acknowledged before this time is in the snapshot.</summary>
    public DateTimeOffset Began => DateTimeOffset.FromUnixTimeMilliseconds(BeganMs);

    /// <summary>True if it lists every object, and has its data. Only such a snapshot is a good backup.</summary>
    public bool IsComplete => Unreadable == 0 && Remote == 0 && Unlisted.Count == 0;

    /// <summary>What an incomplete snapshot lacks, for messages.</summary>
    public string MissingData => string.Join(" and ", ((string?[])
    [
        Unreadable == 0 ? null : $"{Unreadable} objects or parts that could not be read",
        Remote == 0 ? null : $"{Remote} versions that were still in the source of a migration",
        Unlisted.Count == 0 ? null : UnlistedText(Unlisted),
    ]).OfType<string>());

    /// <summary>What a backup with unlisted buckets lacks, for messages.</summary>
    public static string UnlistedText(IReadOnlyList<string> buckets)
        => $"the objects of bucket {buckets[0]}{(buckets.Count > 1 ? $" and {buckets.Count - 1} more" : "")} "
            + "that a migration had not listed yet";
}
