using Predastore.Actors.Metadata.Storage;
using Predastore.Actors.Metadata.Storage.Rewind;

namespace Predastore.Actors.Metadata.Apply.Rewind;

/// <summary>
/// A key has one null version, and the newest one wins, also at a replication target. So a null version that a newer one has
/// succeeded cannot come back as such. If it is to become current, the restore copies it. Otherwise it gets a version ID.
/// Invariant: that ID follows from its position, so it keeps its time and its order, and a repeated restore adds nothing.
/// </summary>
internal sealed class NullVersions(MetadataReader rows, RestorePlan plan, KeyHistory history)
{
    private const uint RenamedBit = 1U << 31;

    private readonly bool _isInForce = rows.Cluster()!.FeatureLevel >= Feature.RenamedNullVersions;

    private bool IsUndelete => plan.Job.Request.Mode == RestoreMode.Undelete;

    /// <summary>Its position with a version ID. That differs, because a target may still have the null version.</summary>
    public static Position Renamed(Position position) => new(position) { Place = position.Place ^ RenamedBit };

    /// <summary>True if a wanted state must not be put back as it is. The highest such object is noted in the progress.</summary>
    /// <param name="past">The state.</param>
    /// <param name="read">The history rows of its key that this step has read.</param>
    /// <param name="isAll">True if the key has no others since the restored time.</param>
    /// <param name="progress">Of its key.</param>
    public bool Defers(PastRow past, List<PastRow> read, bool isAll, KeyProgress progress)
    {
        // An undelete wants the last state of each version, which is the renamed one if there is any.
        (VersionRow row, Position renamed) = (past.Version, Renamed(past.Version.Position));
        if (!row.IsNull && renamed.Equals(progress.SucceededNull?.Version.Position))
            progress.SucceededNull = past;
        if (!_isInForce || !row.IsNull)
            return false;
        PastRow? last = IsUndelete ? read.FindLast(other => other.Version.Position.Equals(renamed)) : null;
        if (isAll && last is null && rows.NullVersion(plan.Target.Id, row.Key) is null && !IsLive(row.Key, renamed)
            && !read.Exists(other => other.Version.IsNull && Stamp.IsBelow(row.Position, other.Version.Position)))
            return false;
        if (!row.DeleteMarker)
            progress.SucceededNull = BucketSnapshot.Higher(progress.SucceededNull, last ?? past);
        return true;
    }

    /// <summary>The deferred null version with its version ID; null if there is none, or if it need not come back.</summary>
    /// <param name="progress">Of a key whose history has been read.</param>
    /// <param name="wanted">The highest wanted state.</param>
    public PastRow? WithVersionId(KeyProgress progress, PastRow? wanted)
    {
        if (progress.SucceededNull is not { Version: { IsNull: true } row } past
            || IsLive(row.Key, row.Position) || IsLive(row.Key, Renamed(row.Position)))
            return null;

        // As without versioning, an undelete leaves an object deleted if it was current then, and the key has got another one.
        // It copies nothing over an object.
        bool isWanted = row.Position.Equals(wanted?.Version.Position);
        bool isNeeded = !IsUndelete ? !isWanted
            : (isWanted && progress.Current is not null)
                || !row.Position.Equals(history.ObjectAt(row.Key, past.Until - 1)?.Version.Position);
        return isNeeded ? new(past) { Version = new(row) { IsNull = false, Position = Renamed(row.Position) } } : null;
    }

    private bool IsLive(string key, Position position) => rows.Version(plan.Target.Id, key, position) is not null;
}
