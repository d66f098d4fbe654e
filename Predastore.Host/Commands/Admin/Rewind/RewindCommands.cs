using System.CommandLine;
using Predastore.Host.Client;
using Predastore.Host.Config;
using Predastore.Host.Terminal;
using Predastore.Http.Admin.Rewind;
using Predastore.Shards;

namespace Predastore.Host.Commands.Admin.Rewind;

/// <summary><c>s3d admin rewind</c>. The larger verbs have their own classes.</summary>
internal static class RewindCommands
{
    public static Command Create(CommandContext context)
        => new("rewind", "Undo deletions and overwrites: restore objects and buckets to a point in time.")
        {
            RewindRun.Command(context, RewindActions.Status, [], async (run, request, _) => run.Print(
                RewindActions.Status, await run.AllPagesAsync(await run.AskAsync(RewindActions.Status, request), request),
                RewindLines.Status)),
            RewindLogCommand.Create(context),
            RewindUndoCommand.Create(context),
            RewindRestoreCommand.Create(context),
            RewindRestoreCommand.Progress(context),
            context.Verb(RewindActions.Cancel, (_, restore) => RestoreLines.Result(context, restore), verb => verb with
            {
                Exit = restore => restore.State == RewindRestore.Done ? ExitCode.Refused : ExitCode.Ok,
            }),
            RewindSetCommand.Create(context),
            RewindLimitCommand.Create(context),
            Purge(context),
        };

    private static Command Purge(CommandContext context)
    {
        Option<bool> yes = CommonOptions.Yes();
        return RewindRun.Command(
            context, RewindActions.Purge, [yes], (run, request, flags) => PurgeAsync(run, request, flags.GetValue(yes)));
    }

    private static async Task PurgeAsync(RewindRun run, RewindPurgeRequest request, bool isConfirmed)
    {
        if (request is { Bucket: null, BucketId: null } or { Key: not null, Prefix: not null })
            throw new StartupException("give --bucket or --bucket-id, and at most one of --key and --prefix", ExitCode.Usage);
        RewindStatus status = await run.AskAsync(RewindActions.Status, new(request.Bucket, request.BucketId));
        if (status.Buckets is not [var bucket])
        {
            throw new StartupException($"{status.Buckets.Count} buckets have had this name; select one with --bucket-id, "
                + $"which 's3d admin rewind status --bucket {request.Bucket}' shows", ExitCode.Refused);
        }

        string what = request switch
        {
            { Key: { } key } => $"the history of the key {key} in bucket {bucket.Name}",
            { Prefix: { } prefix } => $"the history of all keys that begin with {prefix} in bucket {bucket.Name}",
            _ => $"{(bucket.Deleted is null ? "the whole history of" : "the deleted")} bucket {bucket.Name} "
                + $"({Plural.Count(bucket.Versions, "version")}, {StatusTable.Bytes(bucket.Bytes)})",
        };
        await run.ConfirmAsync(
            [
                $"This permanently erases {what}. Existing objects, clones and backups are not changed.",
                "If an object was copied or moved, its other keys have their own history. Purge those too.",
                "Keys, tags and user metadata stay readable in the Raft journal and the database files until later writes have "
                    + "caused their compaction. So do objects of up to 4 KiB, in encrypted form.",
                .. status.Notes,
            ],
            isConfirmed);
        var total = new RewindPurged(0, 0, null);
        do
        {
            request = request with { BucketId = bucket.Id, After = total.Next };
            RewindPurged page = await run.AskAsync(RewindActions.Purge, request);
            total = page with
            {
                Versions = total.Versions + page.Versions,
                Bytes = total.Bytes + page.Bytes,
                SharingKeys = total.SharingKeys is { } keys ? [.. keys.Union(page.SharingKeys ?? [])] : page.SharingKeys,
            };
        }
        while (total.Next is not null);

        // The first request expires the whole history, so the expiry job frees part of it, which no response counts.
        if (request is { Key: null, Prefix: null } && total.Versions < bucket.Versions)
            total = new RewindPurged(bucket.Versions, bucket.Bytes, null);
        run.Print(RewindActions.Purge, total, (context, erased)
            => context.Out.WriteLine($"Erased {Plural.Count(erased.Versions, "version")} ({StatusTable.Bytes(erased.Bytes)})."));
        foreach (string name in total.SharingKeys ?? [])
            run.Messages.Error.WriteLine($"Warning: The history of {name} still has the same data. Purge that key too.");
        if (total.HasVersionsLeft)
        {
            run.Messages.Error.WriteLine("Warning: The bucket still has objects or versions that match, and a purge does not "
                + "erase those. To erase them too, delete each version by its ID, and purge again.");
        }

        if (total.Versions == 0 && (request.Key ?? request.Prefix) is not null)
            throw new StartupException("no key in the history matched; see 's3d admin rewind log --changes'", ExitCode.Refused);
    }
}
