using Predastore.Host.Client;
using Predastore.Host.Terminal;
using Predastore.Http.Admin.Rewind;
using Predastore.Http.Protocol;
using Predastore.Shards;
using Spectre.Console;

namespace Predastore.Host.Commands.Admin.Rewind;

/// <summary>Prints the rewind status and the log.</summary>
internal static class RewindLines
{
    private const int EndedRestoresShown = 3;

    public static void Status(CommandContext context, RewindStatus status)
    {
        string totals = status.Limited
            ? "This shows only the buckets that you may restore, and your own restores."
            : $"History of all buckets: {Plural.Count(status.Versions, "version")}, {StatusTable.Bytes(status.Bytes)}.";
        context.Out.WriteLine($"Default window: {status.Default}. {totals}"
            + (status.LimitBytes is { } limit ? $" Size limit: {StatusTable.Bytes(limit)}." : ""));
        if (status is { Default.KeepSeconds: 0, Buckets.Count: 0 })
            context.Out.WriteLine("To turn rewind on, run: s3d admin rewind set --default --keep 24h");
        Table table = Tables.New("Bucket", "ID", "Window", "Earliest time", "Versions", "Size");
        RewindBucketStatus[] buckets = [.. status.Buckets.OrderBy(bucket => bucket.Name, StringComparer.Ordinal)];
        foreach (RewindBucketStatus bucket in buckets)
        {
            Tables.Row(
                table, bucket.Name + (bucket.Deleted is null ? "" : " (deleted)"), bucket.Id,
                bucket.Window + (bucket.Inherited ? ", default" : ""),
                bucket.Earliest is { } earliest ? TimeText.Format(earliest) : "-",
                status.Limited ? "-" : $"{bucket.Versions:N0}", status.Limited ? "-" : StatusTable.Bytes(bucket.Bytes));
        }

        // Aliases and commands stay outside the table, which a narrow terminal would wrap.
        Write(context, table,
        [
            .. buckets.Where(bucket => bucket.Alias is not null).Select(bucket => $"Alias of {bucket.Name}: {bucket.Alias}"),
            .. buckets.SelectMany(Remarks),
            .. status.Restores
                .Where((restore, at) => restore.Ended is null || at >= status.Restores.Count - EndedRestoresShown)
                .Select(restore => $"{TimeText.Format(restore.Started)}: {RestoreLines.Summary(restore)}"
                    + (restore.StartedBy is { Length: > 0 } who ? $" Started by {SafeText.Line(who)}." : "")),
            .. status.Notes,
        ]);
    }

    public static void Log(CommandContext context, RewindLog log)
    {
        Table table = Tables.New("Change", "Time", "Cause", "Key", "Size", "By");
        foreach (RewindLogEntry entry in log.Changes)
        {
            Tables.Row(
                table, $"{entry.Change}", TimeText.Format(entry.Time), entry.Cause, entry.Key,
                StatusTable.Bytes(entry.Size) + (entry.Evicted ? " (evicted)" : ""),
                entry.Principal + (entry.Address.Length == 0 ? "" : $" from {entry.Address}"));
        }

        Write(context, table, log.Notes);
        if (log.Next is not null)
            context.Out.WriteLine("To see older changes, raise --limit.");
        context.Out.WriteLine(log.Changes.Count == 0
            ? $"The history of bucket {log.Bucket} has no matching change."
            : $"To undo a change, run: s3d admin rewind restore --bucket {log.Bucket} --before-change NUMBER --key KEY");
    }

    private static void Write(CommandContext context, Table table, IEnumerable<string> lines)
    {
        if (table.Rows.Count > 0)
            Tables.ConsoleFor(context).Write(table);
        foreach (string line in lines)
            context.Out.WriteLine(line);
    }

    private static IEnumerable<string> Remarks(RewindBucketStatus bucket)
    {
        if (bucket is { Deleted: { } deleted, Window.KeepSeconds: > 0 })
        {
            yield return $"{bucket.Name} was deleted at {TimeText.Format(deleted)}. To restore it, run: "
                + new RewindRestoreRequest(BucketId: bucket.Id, Deleted: true).ToCommand();
        }

        if (bucket is { Pending: { } pending, PendingAt: { } due })
        {
            yield return $"The locked window of {bucket.Name} changes to {pending} after {TimeText.Format(due)}. "
                + $"To cancel the change, run: s3d admin rewind set --bucket-id {bucket.Id} --lock";
        }

        if (bucket.Evicted is { } evicted)
            yield return $"History of {bucket.Name} was last evicted for space at {TimeText.Format(evicted)}.";
        if (bucket.Migrating)
            yield return $"{bucket.Name} is being migrated, and records no history until the upgrade is finished.";
    }
}
