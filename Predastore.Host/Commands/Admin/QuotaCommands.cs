using System.CommandLine;
using Predastore.Host.Client;
using Predastore.Host.Config;
using Predastore.Host.Terminal;
using Predastore.Http.Admin.Quotas;
using Spectre.Console;

namespace Predastore.Host.Commands.Admin;

/// <summary><c>s3d admin usage</c> and <c>s3d admin quota</c>: what buckets and accounts hold, and what they may hold.</summary>
internal static class QuotaCommands
{
    public static Command Create(CommandContext context) => new("quota", "Set and remove storage quotas of buckets and accounts. 's3d admin usage' shows the quotas.")
    {
        context.Verb(QuotaActions.Set, Show, verb => verb with { Adjust = RequireLimit }),
        context.Verb(QuotaActions.Set, Show, verb => verb with
        {
            Verb = "remove", Description = "Remove the quota of a bucket or of an account.", Flags = verb.Flags.Take(2),
        }),
    };

    public static Command Usage(CommandContext context)
        => context.Verb(QuotaActions.Usage, Show, verb => verb with { Verb = "usage" });

    private static QuotaChange RequireLimit(ParseResult flags, QuotaChange quota)
        => (RequestOptions.IsGiven(flags, "--objects") ? quota.Objects : quota.Bytes) > 0 ? quota : throw new StartupException(
            "give --bytes, --objects or both, each above 0; 's3d admin quota remove' removes a quota", ExitCode.Usage);

    private static void Show(IAnsiConsole console, UsageList usage)
    {
        Table table = Tables.New(["Bucket", "Account", .. Titles]);
        foreach (BucketUsage bucket in usage.Buckets)
            Tables.Row(table, [bucket.Name, bucket.Account, .. Cells(bucket.Used, bucket.Quota, bucket.RewindBytes)]);
        foreach (AccountUsage account in usage.Accounts)
            Tables.Row(table, ["(all buckets)", account.Id, .. Cells(account.Used, account.Quota, account.RewindBytes)]);
        console.Write(table);
        if (usage.Store is { } store)
        {
            long saved = Math.Max(0, store.SavedBytes);
            console.WriteLine($"All data: {StatusTable.Bytes(store.LogicalBytes)} logical, {StatusTable.Bytes(store.StoredBytes)}"
                + $" stored. Compression saves {StatusTable.Bytes(saved)} ({Math.Floor(100.0 * saved / store.LogicalBytes)} %).");
            console.WriteLine("These totals include the rewind history, count copies once, and exclude parity.");
        }

        if (usage.Buckets.Any(bucket => bucket.Used.Objects > 0))
            console.WriteLine("Objects and sizes include noncurrent versions. 's3d bucket usage NAME' shows them separately.");
        if (usage.Buckets.Any(bucket => bucket.Counting))
            console.WriteLine("The cluster is still counting older data. Until it is done, these figures are too low, and quotas can be exceeded.");
        if (usage.Next is not null)
            console.WriteLine($"There are more buckets. 's3d admin usage --after {usage.Next}' shows them.");
    }

    /// <summary>The titles of <see cref="Cells"/>.</summary>
    public static string[] Titles => ["Objects", "Size", "Delete markers", "Open uploads", "Quota", "Rewind"];

    public static string[] Cells(UsedAmount used, QuotaLimits? quota, long rewindBytes)
    {
        string?[] limits =
        [
            quota is { Bytes: > 0 } ? $"{100.0 * (used.Bytes + used.UploadBytes) / quota.Bytes:0} % of {StatusTable.Bytes(quota.Bytes)}" : null,
            quota is { Objects: > 0 } ? $"{100.0 * used.Objects / quota.Objects:0} % of {quota.Objects:N0} objects" : null,
        ];
        string uploads = used.Uploads == 0 ? "0" : $"{used.Uploads:N0} ({StatusTable.Bytes(used.UploadBytes)})";
        return
        [
            $"{used.Objects:N0}", StatusTable.Bytes(used.Bytes), $"{used.DeleteMarkers:N0}", uploads,
            string.Join(", ", limits.OfType<string>()), StatusTable.Bytes(rewindBytes),
        ];
    }
}
