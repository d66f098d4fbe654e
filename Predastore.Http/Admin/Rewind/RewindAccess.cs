using Predastore.Actors.Metadata;
using Predastore.Http.Policies;
using Predastore.Http.Requests;

namespace Predastore.Http.Admin.Rewind;

/// <summary>
/// Finds the buckets and restores that the caller of one request may see. An administrator sees all. A team sees the existing
/// buckets of its account on which it has <c>rewind:Restore</c>, and its own restores. It never sees a deleted bucket, because a
/// policy with that name may be meant for the successor. What is hidden gets the same error as what does not exist.
/// </summary>
internal sealed class RewindAccess(Gate gate, AdminCaller caller, CancellationToken cancel)
{
    /// <summary>Keeps the writes of a team's restore out of the incidents of the same user's S3 requests.</summary>
    public const string RestoreBy = "restore by ";

    private readonly RewindMetadata _metadata = new(gate);

    /// <summary>The author of a restore in the log and in events.</summary>
    public static string PrincipalOf(AdminCaller caller) => caller.IsTeam ? RestoreBy + caller.Name : caller.Name;

    /// <summary>As <see cref="RewindMetadata.FindAsync"/>. The rights are null for an administrator.</summary>
    public async Task<(RewindPage Page, TeamRights? Team)> FindAsync(string? name, string? id)
    {
        if (!caller.IsTeam)
            return (await _metadata.FindAsync(name, id, cancel), null);
        try
        {
            RewindPage page = await _metadata.FindAsync(id is null ? name : null, id, cancel);
            RewindBucket bucket = page.Buckets[0];
            return (name ?? bucket.Row.Name) == bucket.Row.Name && await RightsAsync(bucket) is { } team
                ? (new RewindPage { Counters = page.Counters, Buckets = { bucket } }, team)
                : throw Hidden();
        }
        catch (AdminException missing) when (missing.Fault == AdminFault.NotFound)
        {
            throw Hidden();
        }
    }

    public async Task<RewindPage> ListAsync(string? after)
    {
        var all = new ListRewind { After = RewindInput.Cursor(after), WithEarliest = true };
        RewindPage page = await _metadata.QueryAsync(new QueryRewind { Buckets = all }, cancel);
        var visible = new RewindPage { Counters = page.Counters, Next = page.Next };
        foreach (RewindBucket bucket in page.Buckets)
        {
            if (!caller.IsTeam || await RightsAsync(bucket) is not null)
                visible.Buckets.Add(bucket);
        }

        return visible;
    }

    /// <summary>Oldest first. A user's keys can have different permissions, so the name alone is not enough.</summary>
    public async Task<List<RestoreRow>> RestoresAsync(Func<RestoreRow, bool> isWanted)
    {
        List<RestoreRow> visible = [];
        foreach (RestoreRow row in (await _metadata.RestoresAsync(cancel)).Where(isWanted))
        {
            if (!caller.IsTeam || (row.Request.Origin?.Principal == PrincipalOf(caller)
                && await RightsAsync(row.Bucket, row.BucketId) is { } team && team.Refusal(row.Request) is null))
                visible.Add(row);
        }

        return visible;
    }

    private static AdminException Hidden() => new(
        AdminFault.Denied, $"Your account has no such bucket, or you lack {RewindAction.Restore} on it. "
            + "Only an administrator can restore a deleted bucket.");

    private async Task<TeamRights?> RightsAsync(RewindBucket bucket)
        => bucket.Owner == caller.Key!.Principal.Account ? await RightsAsync(bucket.Row.Name, bucket.Row.BucketId) : null;

    /// <summary>Null unless the bucket exists, and the caller has <c>rewind:Restore</c> on it.</summary>
    public async Task<TeamRights?> RightsAsync(string name, ulong id)
    {
        QueryResult found = await gate.Store.QueryAsync(new Query { GetBucket = new() { Name = name } }, cancel);
        return found.Bucket is { } row && row.Id == id
            && new TeamRights(caller.Key!.Principal, caller.Facts, row, gate.Rules.Of(row)) is { MayRestore: true } team
            ? team
            : null;
    }
}
