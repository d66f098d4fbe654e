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
        Change(hasLimits: true).Create(context),
        (Change(hasLimits: false) with { Verb = "remove", Description = "Remove the quota of a bucket or of an account." })
            .Create(context),
    };

    public static Command Usage(CommandContext context)
    {
        (Option<string> bucket, Option<string> account) = Whose();
        Option<string> after = new("--after") { Description = "Start the list after this bucket.", HelpName = "BUCKET" };
        return new AdminVerb<UsageRequest, UsageList>(QuotaActions.Usage)
        {
            Verb = "usage",
            Options = [bucket, account, after],
            Read = flags => new UsageRequest(flags.GetValue(bucket), flags.GetValue(account), flags.GetValue(after)),
            InSteps = async (ask, request, _) =>
            {
                UsageList first = await ask(request), page = first;
                List<BucketUsage> buckets = [.. first.Buckets];
                while (page.Next is not null)
                    buckets.AddRange((page = await ask(request with { After = page.Next })).Buckets);
                return first with { Buckets = buckets, Next = null };
            },
            Show = Show,
        }.Create(context);
    }

    private static AdminVerb<QuotaChange, UsageList> Change(bool hasLimits)
    {
        (Option<string> bucket, Option<string> account) = Whose();
        Option<long> bytes = SizeOption.Create("--bytes", "The maximum size of all versions and open multipart uploads, such as 500GB or 1.5TiB.");
        Option<long?> objects = new("--objects") { Description = "The maximum number of objects. Each version counts as one.", HelpName = "N" };
        return new(QuotaActions.Set)
        {
            Options = hasLimits ? [bucket, account, bytes, objects] : [bucket, account],
            Read = flags => hasLimits && (flags.GetValue(bytes), flags.GetValue(objects)) is (0, null) or (_, <= 0)
                ? throw new StartupException("give --bytes, --objects or both, each above 0; 's3d admin quota remove' removes a quota", ExitCode.Usage)
                : new QuotaChange(flags.GetValue(bucket), flags.GetValue(account), flags.GetValue(bytes), flags.GetValue(objects) ?? 0),
            Show = Show,
        };
    }

    private static (Option<string> Bucket, Option<string> Account) Whose() => (
        new("--bucket") { Description = "The bucket.", HelpName = "BUCKET" },
        new("--account") { Description = "The account, with all buckets that it owns.", HelpName = "ID" });

    private static void Show(IAnsiConsole console, UsageList usage)
    {
        Table table = Tables.New("Bucket", "Account", "Objects", "Size", "Delete markers", "Open uploads", "Quota", "Rewind");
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

    private static string[] Cells(UsedAmount used, QuotaLimits? quota, long rewindBytes)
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
