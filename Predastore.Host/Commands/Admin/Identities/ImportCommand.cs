using System.CommandLine;
using System.Text.Json;
using Predastore.Host.Client;
using Predastore.Host.Config;
using Predastore.Host.Terminal;
using Predastore.Http.Admin.Users;
using Predastore.Http.Minio;

namespace Predastore.Host.Commands.Admin.Identities;

/// <summary><c>s3d admin import minio</c>: takes over users, keys, groups, policies and buckets of MinIO.</summary>
internal static class ImportCommand
{
    // The door takes bodies of 256 KiB, and there is more in one than the items.
    private const int BatchBytesMax = 96 << 10;
    private const int BatchItemsMax = 100;

    public static Command Create(CommandContext context) => new("import", "Import users, policies and bucket settings from another store.") { Minio(context) };

    private static Command Minio(CommandContext context)
    {
        Option<string?> iam = IdentityVerb.Optional("--iam", "The archive from 'mc admin cluster iam export ALIAS'.", "FILE.zip");
        Option<string?> buckets = IdentityVerb.Optional("--buckets", "The archive from 'mc admin cluster bucket export ALIAS'.", "FILE.zip");
        Option<bool> dryRun = new("--dry-run") { Description = "Change nothing. Show what would be created and what cannot be imported." };
        Option<bool> replace = new("--replace") { Description = "Overwrite existing entries that differ from MinIO's. By default they are kept." };
        Option<bool> noQuotas =
            new("--no-quotas") { Description = "Do not import quotas, so that buckets above their quota can be copied." };
        Option<string?> root = IdentityVerb.Optional("--root-user", "MinIO's root user. Its service accounts become keys with full access to the account.");
        Option<string?> account = IdentityVerb.Account();
        Option<bool> json = CommonOptions.Json();
        var command = new Command(
            "minio", "Import users, access keys, groups, policies and buckets from MinIO. Safe to repeat.")
        {
            iam, buckets, dryRun, replace, noQuotas, root, account, json,
        };
        var target = new TargetOptions(command);
        command.SetAction((result, cancel) => CommandLine.GuardAsync(context, async () =>
        {
            StatusTarget whom = target.Read(result, context);
            MinioImport import = Read(result.GetValue(iam), result.GetValue(buckets), result.GetValue(root), context.Time.GetUtcNow());
            var request = new ImportRequest { Account = result.GetValue(account), DryRun = result.GetValue(dryRun), Replace = result.GetValue(replace) };
            IReadOnlyList<ImportedItem> items = !result.GetValue(noQuotas) ? import.Items
                : [.. import.Items.Select(item => item is ImportedBucket bucket ? bucket with { QuotaBytes = 0 } : item)];
            (List<ImportResult> results, StartupException? stopped) = await SendAsync(context, whom, request, items, cancel);
            var all = new ImportAnswer([.. results, .. import.Losses]);
            if (result.GetValue(json))
                context.Out.WriteLine(JsonSerializer.Serialize(all, IdentityActions.Import.Answer));
            else
                ImportReport.Write(context.Out, all.Results, [.. items.OfType<ImportedBucket>()], request.DryRun);
            return stopped is null ? ExitCode.Ok : throw stopped;
        }));
        return command;
    }

    private static MinioImport Read(string? iam, string? buckets, string? root, DateTimeOffset now)
    {
        if (iam is null && buckets is null)
            throw new StartupException("there is nothing to import; give the archive of 'mc admin cluster iam export' with --iam, the archive of 'mc admin cluster bucket export' with --buckets, or both", ExitCode.Usage);
        try
        {
            return MinioImport.Read(iam, buckets, root, now);
        }
        catch (MinioArchiveException error)
        {
            throw new StartupException(error.Message, ExitCode.Usage);
        }
    }

    private static async Task<(List<ImportResult> Results, StartupException? Stopped)> SendAsync(
        CommandContext context, StatusTarget whom, ImportRequest request, IReadOnlyList<ImportedItem> items, CancellationToken cancel)
    {
        var client = new AdminClient(context.Time);
        var results = new List<ImportResult>();
        int done = 0;
        try
        {
            foreach (ImportedItem[] batch in Batches(items))
            {
                ImportAnswer answer = await client.RunAsync(
                    whom, IdentityActions.Import, request with { Items = batch }, AdminClient.ActionTimeout, cancel);
                results.AddRange(answer.Results);
                done += batch.Length;
            }

            return (results, null);
        }
        catch (StartupException error) when (done > 0)
        {
            return (results, new StartupException(
                $"the import stopped after {done} of {items.Count} entries: {error.Message}. Run the same command again to import the rest", error.ExitCode));
        }
    }

    private static IEnumerable<ImportedItem[]> Batches(IEnumerable<ImportedItem> items)
    {
        var batch = new List<ImportedItem>();
        int bytes = 0;
        foreach (ImportedItem item in items)
        {
            int more = JsonSerializer.SerializeToUtf8Bytes(item, IdentityAdminJson.Default.ImportedItem).Length;
            if (batch.Count > 0 && (batch.Count == BatchItemsMax || bytes + more > BatchBytesMax))
            {
                yield return [.. batch];
                batch.Clear();
                bytes = 0;
            }

            batch.Add(item);
            bytes += more;
        }

        if (batch.Count > 0)
            yield return [.. batch];
    }
}
