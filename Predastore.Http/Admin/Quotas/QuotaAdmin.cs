using Predastore.Actors.Metadata;
using Predastore.Http.Requests;

namespace Predastore.Http.Admin.Quotas;

/// <summary>The actions of the areas <c>usage</c> and <c>quota</c>.</summary>
public sealed class QuotaAdmin(Gate gate)
{
    private readonly AdminRows _rows = new(gate, Feature.Quotas, "usage accounting or quotas");

    public IEnumerable<AdminAction> Actions() =>
    [
        QuotaActions.Usage.By(ListAsync),
        QuotaActions.Set.By(SetAsync),
        NoncurrentActions.Count.By(new NoncurrentCounter(gate.Store).CountAsync),
    ];

    private async Task<UsageList> ListAsync(UsageRequest asked, CancellationToken cancel)
    {
        var query = new ListUsage { Bucket = asked.Bucket ?? "", Account = asked.Account ?? "", After = asked.After ?? "" };
        QueryResult found = await _rows.QueryAsync(new Query { ListUsage = query }, cancel);
        UsagePage page = found.Usage ?? throw new AdminException(AdminFault.NotFound, $"There is no bucket {asked.Bucket}.");
        if (query.Account.Length > 0 && page is { Buckets.Count: 0, Accounts: [{ Quota: null }] })
            await _rows.RequireAccountAsync(query.Account, cancel);
        return await ShowAsync(query, found, cancel);
    }

    private async Task<UsageList> SetAsync(QuotaChange asked, CancellationToken cancel)
    {
        var whose = new ListUsage { Bucket = asked.Bucket ?? "", Account = asked.Account ?? "" };
        if (whose.Bucket.Length > 0 == whose.Account.Length > 0)
            throw new AdminException(AdminFault.Invalid,
                "A quota applies to a bucket or to an account. Specify exactly one of them.");
        if (asked.Bytes < 0 || asked.Objects < 0)
            throw new AdminException(AdminFault.Invalid, "A quota cannot be negative.");

        // This refuses an unknown name. The quota of a deleted account can still be removed.
        await ListAsync(new UsageRequest(asked.Bucket, asked.Account), cancel);
        var quota = new Quota { Bytes = asked.Bytes, Objects = asked.Objects };
        (Command command, string target) = whose.Bucket.Length > 0
            ? (new Command { UpdateBucket = new UpdateBucket { Name = whose.Bucket, Quota = quota } }, $"bucket {whose.Bucket}")
            : (new Command { SetAccountQuota = new SetAccountQuota { Account = whose.Account, Quota = quota } }, $"account {whose.Account}");
        await _rows.ChangeAsync(command, target, cancel);
        return await ShowAsync(whose, await _rows.QueryAsync(new Query { ListUsage = whose }, cancel), cancel);
    }

    private async Task<UsageList> ShowAsync(ListUsage query, QueryResult found, CancellationToken cancel)
    {
        UsagePage page = found.Usage ?? new UsagePage();
        List<RewindBucket> history = await RewindBuckets.ListAsync(gate.Store, cancel).ToListAsync(cancel);
        var byBucket = history.Where(one => one.Row.Deleted is null).ToLookup(one => one.Row.Name, one => one.Row.Bytes);
        var byAccount = history.ToLookup(one => one.Owner, one => one.Row.Bytes);

        // An account whose objects were all deleted has no usage row.
        bool listsAll = query is { Bucket: "", Account: "", After: "" };
        IEnumerable<UsageRow> accounts = page.Accounts.UnionBy(
            byAccount.Where(bytes => listsAll && bytes.Sum() > 0).Select(one => new UsageRow { Account = one.Key, Used = new() }),
            row => row.Account);
        (long logical, long stored) = ((long)page.LogicalBytes, (long)page.StoredBytes);
        return new UsageList(
            [.. page.Buckets.Select(row => new BucketUsage(
                row.Bucket, row.Account, Show(row.Used), Show(row.Quota), page.Counting, byBucket[row.Bucket].Sum()))],
            [.. accounts.Select(row => new AccountUsage(
                row.Account, Show(row.Used), Show(row.Quota), byAccount[row.Account].Sum()))],
            found.Truncated ? found.NextAfter : null,
            listsAll && logical > 0 ? new StoreUsage(logical, stored, logical - stored) : null);
    }

    private static UsedAmount Show(Usage used) => new(used.Bytes, used.Objects, used.DeleteMarkers, used.Uploads, used.UploadBytes);

    private static QuotaLimits? Show(Quota? quota) => quota is null ? null : new QuotaLimits(quota.Bytes, quota.Objects);
}
