using System.Text;
using Predastore.Actors.Metadata.Apply;
using Predastore.Actors.Metadata.Storage;
using Predastore.Shards.Disk;

namespace Predastore.Actors.Metadata.Queries;

/// <content>Usage and quotas.</content>
public sealed partial class MetadataQueries
{
    private QueryResult Answer(CheckQuota query) => _rows.Bucket(query.BucketId) is { } bucket && Quotas.Refusal(_rows, bucket, query.Key, query.Size) is { } why
        ? Refuse(ResultCode.ResultQuotaExceeded, why)
        : new QueryResult();

    private QueryResult Answer(ListUsage query)
    {
        QueryResult found = query.Bucket.Length > 0
            ? Answer(new GetBucket { Name = query.Bucket })
            : Answer(new ListBuckets { Owner = query.Account, After = query.After, Limit = RowsMax, Brief = true });
        if (found.Code != ResultCode.ResultOk) return found;
        if (found.Bucket is not null) found.Buckets.Add(found.Bucket);
        Counters total = _rows.Counters();
        var page = new UsagePage { Counting = !total.IsAllCounted, LogicalBytes = total.Bytes, StoredBytes = total.StoredBytes };
        page.Buckets.AddRange(found.Buckets.Select(
            bucket => new UsageRow { Bucket = bucket.Name, Account = bucket.Owner, Quota = bucket.Quota, Used = _rows.BucketUsage(bucket.Id).Used }));
        string only = found.Bucket?.Owner ?? query.Account;
        foreach (string account in query.After.Length > 0 ? [] : only.Length > 0 ? [only] : AccountsWithUsage())
        {
            UsageRow row = _rows.AccountUsage(account);
            row.Account = account;
            page.Accounts.Add(row);
        }

        return new QueryResult { Usage = page, Truncated = found.Truncated, NextAfter = found.NextAfter };
    }

    private List<string> AccountsWithUsage()
    {
        const int AccountsMax = 100_000;
        List<string> accounts = [];
        using IKvCursor cursor = _view.CursorBefore(KeySchema.After([KeySchema.AccountUsageTable]));
        for (cursor.Seek([KeySchema.AccountUsageTable]); cursor.Valid && cursor.Key[0] == KeySchema.AccountUsageTable && accounts.Count < AccountsMax; cursor.Next())
            accounts.Add(Encoding.UTF8.GetString(cursor.Key[1..]));
        return accounts;
    }
}
