using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;

namespace Predastore.Http.Requests.Aliases;

/// <summary>
/// Finds what became of an old object: first the last state of its version, then the current object of its key. A tag or an ACL
/// that has closed the version since must also close its history, even after the version was deleted.
/// </summary>
internal static class LaterStates
{
    private const int ChangesMax = 32;

    /// <summary>Null if the last state cannot be found, which denies the read.</summary>
    public static async Task<IReadOnlyList<VersionRow>?> FindAsync(IObjectStore store, QueryResult old, CancellationToken cancel)
    {
        VersionRow version = old.Version;
        VersionRow? current = await FindLiveAsync(store, old.Bucket, version.Key, "", cancel);
        if (IsSame(current, version))
            return [current!];
        VersionRow? last = await FindLiveAsync(store, old.Bucket, version.Key, VersionId.Format(version), cancel);
        if (!IsSame(last, version))
            last = await FollowAsync(store, old, cancel);
        if (last is null)
            return null;
        return current is null ? [last] : [last, current];
    }

    /// <summary>A version that the bucket has today; null for none.</summary>
    public static async Task<VersionRow?> FindLiveAsync(
        IObjectStore store, BucketRow bucket, string key, string versionId, CancellationToken cancel)
    {
        if (bucket.Dropped)
            return null;
        var query = new GetVersion { Bucket = bucket.Name, Key = key, VersionId = versionId };
        QueryResult found = await store.QueryAsync(new Query { GetVersion = query }, cancel);
        return found.Code == ResultCode.ResultOk && found.Bucket.Id == bucket.Id ? found.Version : null;
    }

    // Steps through the updates of a deleted version. Those that it got while it was noncurrent cannot be read.
    private static async Task<VersionRow?> FollowAsync(IObjectStore store, QueryResult state, CancellationToken cancel)
    {
        for (int changes = 0; changes < ChangesMax; changes++)
        {
            if (state.Rewind is not { Cause: PastCause.Updated, Until: ulong until })
                return state.Version;
            var after = new RewindPoint { BucketId = state.Bucket.Id, BeforeChange = until + 1 };
            var query = new GetVersion { Key = state.Version.Key, At = after };
            QueryResult next = await store.QueryAsync(new Query { GetVersion = query }, cancel);
            if (!IsSame(next.Version, state.Version))
                return null;
            state = next;
        }

        return null;
    }

    private static bool IsSame(VersionRow? one, VersionRow other) => other.Position.Equals(one?.Position);
}
