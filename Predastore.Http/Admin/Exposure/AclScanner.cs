using Predastore.Actors.Metadata;
using Predastore.Http.Requests;
using Predastore.Http.Requests.Rights;

namespace Predastore.Http.Admin.Exposure;

/// <summary>Reads the ACLs of all versions, bucket by bucket. One instance serves one request, and bounds its work.</summary>
/// <param name="versionsMax">The most versions of each bucket, over all requests.</param>
internal sealed class AclScanner(Gate gate, long versionsMax)
{
    private const int PageRows = 1000, ChangePageRows = 100, BucketsInRequest = 200, VersionsInRequest = 5000, ExamplesMax = 5;

    private static readonly TimeSpan RequestMax = TimeSpan.FromSeconds(5);
    private static readonly ObjectAclScan Nothing = new(0, false, 0, 0, 0, 0, []);

    private readonly long _began = gate.Time.GetTimestamp();
    private int _versions;

    /// <summary>Gives what changes the public versions of a bucket; null to leave them.</summary>
    public Func<BucketRow, Func<VersionRow, Task>?> ChangeOf { get; init; } = _ => null;

    /// <summary>Gets every version that is read, except delete markers.</summary>
    public Action<VersionRow> Visit { get; init; } = _ => { };

    private bool IsSpent => _versions >= VersionsInRequest || IsLate;

    private bool IsLate => gate.Time.GetElapsedTime(_began) > RequestMax;

    /// <summary>True for a replica whose ACL another store set than the one that wrote it: most likely this store.</summary>
    public static bool IsEdited(VersionRow replica)
        => replica.Local is { Acl: true } || (replica.Stamps?.Acl is { } stamp && stamp.Place != replica.Position.Place);

    /// <summary>Asks the metadata, and then knows the settings of accounts and of the store as of that response.</summary>
    public static async Task<QueryResult> QueryAsync(Gate gate, Query query, CancellationToken cancel)
    {
        QueryResult result = await gate.Store.QueryAsync(query, cancel);
        await gate.Identities.HeedAsync(null, result.IdentityIndex, cancel);
        return result;
    }

    /// <exception cref="AdminException">There is no such bucket.</exception>
    public static async Task<BucketRow> BucketAsync(Gate gate, string? name, CancellationToken cancel)
        => (await QueryAsync(gate, new Query { GetBucket = new GetBucket { Name = name ?? "" } }, cancel)).Bucket
            ?? throw new AdminException(AdminFault.NotFound, $"There is no bucket {name}. 's3d admin usage' shows them.");

    /// <summary>Continues a scan for the length of one request.</summary>
    /// <param name="only">The one bucket to scan; null for all.</param>
    /// <param name="finish">Gets each bucket after its scan, which is null if its public ACLs are void.</param>
    /// <returns>Where the next request continues; null at the end.</returns>
    public async Task<ScanCursor?> RunAsync(
        string? only, ScanCursor? after, Func<BucketRow, ObjectAclScan?, Task> finish, CancellationToken cancel)
    {
        if (after is { Bucket: null } or { Key: null } or { Version: null } or { SoFar.Examples: null })
            throw new AdminException(AdminFault.Invalid, "Set after to the unchanged value of next from the previous page.");
        (List<BucketRow> buckets, bool hasMore) = only is null
            ? await BucketsAsync(after, cancel)
            : ([await BucketAsync(gate, only, cancel)], false);
        foreach (BucketRow bucket in buckets)
        {
            ScanCursor at =
                after is { SoFar: not null } && after.Bucket == bucket.Name ? after : new(bucket.Name, SoFar: Nothing);
            bool isVoid = PublicAclSettings.IgnoredBy(gate, bucket) is not null;
            while (!isVoid && IsOpen(at))
            {
                at = await StepAsync(bucket, at, cancel);
                if (IsSpent && IsOpen(at))
                    return at;
            }

            await finish(bucket, isVoid ? null : at.SoFar);
            if (ReferenceEquals(bucket, buckets[^1]) ? hasMore : IsSpent)
                return new ScanCursor(bucket.Name);
        }

        return null;
    }

    /// <summary>Scans one bucket as far as one request may.</summary>
    /// <param name="after">What an earlier call returned; null to begin.</param>
    public async Task<ScanCursor> ScanAsync(BucketRow bucket, ScanCursor? after, CancellationToken cancel)
    {
        ScanCursor at = after ?? new(bucket.Name, SoFar: Nothing);
        while (IsOpen(at) && !IsLate)
            at = await StepAsync(bucket, at, cancel);
        return at;
    }

    private static PublicObject? Find(BucketRow bucket, ListEntry entry)
    {
        if (entry.Version is not { DeleteMarker: false } version || !ObjectAcl.IsPublic(version))
            return null;

        // WRITE on an object allows nothing.
        Grant[] grants = [.. AccessLists.Of(bucket, version)
            .Where(grant => AclRights.IsPublic([grant]) && grant.Permission != AccessLists.Write)];
        string who = grants.Any(grant => grant.Group == AccessLists.AllUsers) ? PublicGrant.Anonymous : PublicGrant.Authenticated;
        return grants.Length == 0 ? null : new PublicObject(
            version.Key, VersionId.Format(version), entry.IsLatest, who,
            [.. grants.Select(grant => grant.Permission).Distinct()]);
    }

    private bool IsOpen(ScanCursor at) => at.SoFar is { Complete: false } scan && scan.Scanned < versionsMax;

    private async Task<(List<BucketRow>, bool HasMore)> BucketsAsync(ScanCursor? after, CancellationToken cancel)
    {
        BucketRow? begun = after?.SoFar is null
            ? null
            : (await QueryAsync(gate, new Query { GetBucket = new GetBucket { Name = after.Bucket } }, cancel)).Bucket;
        QueryResult page = await QueryAsync(
            gate, new Query { ListBuckets = new ListBuckets { After = after?.Bucket ?? "", Limit = BucketsInRequest } }, cancel);
        return (begun is null ? [.. page.Buckets] : [begun, .. page.Buckets], page.Truncated);
    }

    private async Task<ScanCursor> StepAsync(BucketRow bucket, ScanCursor at, CancellationToken cancel)
    {
        ObjectAclScan scan = at.SoFar!;
        Func<VersionRow, Task>? change = ChangeOf(bucket);
        var list = new ListVersions
        {
            Bucket = bucket.Name,
            AllVersions = true,
            After = at.Key,
            AfterVersion = at.Version,
            Limit = (uint)Math.Min(change is null ? PageRows : ChangePageRows, versionsMax - scan.Scanned),
        };

        // A migration brings no ACLs, so the scan does not wait for its source.
        QueryResult page = await gate.Store.QueryAsync(
            new Query { ListVersions = list, Walked = bucket.Move is null ? null : new Walked { All = true } }, cancel);
        if (page.Code is not (ResultCode.ResultOk or ResultCode.ResultNoSuchBucket))
            throw new AdminException(AdminFault.Unavailable, $"The bucket {bucket.Name} cannot be listed now: {page.Code}.");
        foreach (ListEntry entry in page.Entries)
        {
            if (entry.Version is { DeleteMarker: false } version)
                Visit(version);
            if (Find(bucket, entry) is not { } found)
                continue;
            scan = found.Current ? scan with { Current = scan.Current + 1 } : scan with { Noncurrent = scan.Noncurrent + 1 };
            if (entry.Version.Replica)
            {
                scan = IsEdited(entry.Version)
                    ? scan with { EditedReplicas = scan.EditedReplicas + 1 }
                    : scan with { Replicas = scan.Replicas + 1 };
            }

            if (scan.Examples.Count < ExamplesMax)
                scan = scan with { Examples = [.. scan.Examples, found] };
            if (change is not null)
                await change(entry.Version);
        }

        _versions += page.Entries.Count;
        scan = scan with { Scanned = scan.Scanned + page.Entries.Count, Complete = !page.Truncated };
        return new ScanCursor(bucket.Name, page.NextAfter, page.NextAfterVersion, scan);
    }
}
