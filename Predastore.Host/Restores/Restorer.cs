using Predastore.Actors.Backups;
using Predastore.Actors.Metadata;
using Predastore.Actors.Metadata.Recovery;
using Predastore.Actors.Raft;
using Predastore.Host.Backups;
using Predastore.Host.Config;
using Predastore.Host.Files;
using Predastore.Host.Setup;
using Predastore.Host.Standalone;
using Predastore.Host.Terminal;
using Predastore.Shards.Disk;

namespace Predastore.Host.Restores;

/// <summary>The ways of <c>s3d restore</c>. Each says what is lost, and asks before it writes.</summary>
internal sealed class Restorer(CommandContext context, uint node, bool accepted)
{
    private const string Consent = "restore";

    /// <summary>Fills a node on an empty machine.</summary>
    public Task<ExitCode> FillAsync(RestoreSource backup, EmptyNode empty, CancellationToken cancel) => FillAsync(
        backup, empty, _ => () => TellNext(
            $"Run this command with the same backup{(backup.Snapshot is { } number ? $" and --at {number}" : "")} for every other node, on its machine.", empty.Founder),
        cancel);

    /// <summary>Fills the empty folders of <c>s3d server</c>, or makes the metadata for those that have objects.</summary>
    public async Task<ExitCode> FillServerAsync(RestoreSource backup, string[] words, NodeFlags flags, CancellationToken cancel)
    {
        StoreFolders found = StoreFolders.Look(ServerWords.Folders(words));
        if (found is { Note: not null, LacksMetadata: false })
        {
            throw new StartupException("these folders have a store with its metadata, and a restore overwrites nothing; "
                + "start 's3d server' on them, or name empty folders", ExitCode.Usage);
        }

        StoreNote store = found.Note ?? StoreNote.For(found.Disks.Count, null);
        if (found.LacksMetadata)
            return await SeedAsync(backup, found.Db, Check, cancel);

        using var empty = new EmptyNode(store.ToCluster(found.NoteFile, found.Disks), node, flags with { BasePath = found.Home }, context.Environment);
        return await FillAsync(backup, empty, Check, cancel);

        Action Check(BackupRows rows)
        {
            StorageRow[] disks = [.. rows.Storages()];
            if (disks.Any(disk => disk.Node != node))
                throw new StartupException("this is the backup of several nodes; restore it with --config and --node", ExitCode.Usage);
            return disks.Length == store.Disks ? Finish : throw new StartupException(
                $"the store of this backup had {disks.Length} disks; name as many folders with --server", ExitCode.Usage);

            void Finish()
            {
                if (!File.Exists(found.NoteFile))
                    (store with { Region = rows.Region() }).Write(found.NoteFile);
                context.Out.WriteLine($"Next: s3d server {string.Join(' ', words)} --encryption-key-file FILE, with the same master key.");
            }
        }
    }

    // "check" may refuse the backup, and returns what to do after the folders are filled.
    private async Task<ExitCode> FillAsync(RestoreSource backup, EmptyNode empty, Func<BackupRows, Action> check, CancellationToken cancel)
    {
        BackupNote note = backup.Note;
        await using FileStream file = PrivateFile.CreateTemporary();
        using SnapshotFile snapshot = await backup.FetchAsync(file, cancel);
        var rows = new BackupRows(snapshot);
        Action finish = check(rows);
        empty.Check(note, rows, context.Out);
        await AskAsync(Describe(backup), cancel);
        bool isWhole;
        try
        {
            await using IBackupData data = backup.Data(cancel);
            isWhole = await empty.FillAsync(rows, data, context.Out, cancel);
            if (node == empty.Founder)
                Seed(snapshot, empty.MetadataFolder!, note.Began.ToUnixTimeMilliseconds());
        }
        catch (Exception error) when (error is IOException or InvalidDataException or StoreException or StartupException)
        {
            throw Unfinished(error, empty.Folders);
        }

        finish();
        return isWhole ? ExitCode.Ok : ExitCode.Failed;
    }

    /// <summary>Makes a metadata folder from a backup, for a cluster that still has its disks.</summary>
    public Task<ExitCode> SeedAsync(RestoreSource backup, string folder, CancellationToken cancel)
        => SeedAsync(backup, folder, _ => TellOthersToBeginAnew, cancel);

    private async Task<ExitCode> SeedAsync(
        RestoreSource backup, string folder, Func<BackupRows, Action> check, CancellationToken cancel)
    {
        BackupNote note = backup.Note;
        await using FileStream file = PrivateFile.CreateTemporary();
        using SnapshotFile snapshot = await backup.FetchAsync(file, cancel);
        Action finish = check(new BackupRows(snapshot));
        await AskAsync($"""
            {Describe(backup)}
            Only the metadata is restored. Objects that were deleted or overwritten since are listed again, and most of them cannot be read.
            The nodes need the master key {string.Join(" and ", note.MasterKeys)}.
            """, cancel);
        return SeedAlone(snapshot, folder, note.Began.ToUnixTimeMilliseconds(), finish);
    }

    /// <summary>Makes a metadata folder from those that are left.</summary>
    public async Task<ExitCode> SeedAsync(string[] sources, string folder, CancellationToken cancel)
    {
        using Survivors survivors = Survivors.Read(sources, folder);
        ReplicaRemains best = survivors.Best;
        string newest = best.NewestMs == 0 ? "is not known" : $"is of {DateTimeOffset.FromUnixTimeMilliseconds(best.NewestMs):yyyy-MM-dd HH:mm:ss} UTC";
        await AskAsync($"""
            Node {best.Id.Node} knows most of cluster {best.ClusterId:n}. Its newest change {newest}, entry {best.Last.Index}.
            The group had {best.Members.Voters.Length} voters, on nodes {string.Join(", ", best.Members.Voters.Select(voter => voter.Node))}.
            What only the missing ones know is lost: changes after this one, even if they were acknowledged, and perhaps some that were made shortly before.
            If one of the missing nodes may still be found, stop here and look for its disk. Once the group has begun anew, the old metadata folders must not be started again.
            """, cancel);
        using ISnapshotSource rows = best.TakeState();
        return SeedAlone(rows, folder, best.NewestMs, TellOthersToBeginAnew);
    }

    private static string Describe(RestoreSource backup) => $"""
        This is {(backup.Snapshot is { } number ? $"snapshot {number}" : "a backup")} of cluster {backup.Note.Cluster} ({backup.Note.ClusterId}) as of {backup.Note.Began:yyyy-MM-dd HH:mm:ss} UTC.
        Whatever was changed since then is lost: new objects, buckets and users are gone.
        """ + (backup.Note.Unreadable == 0 ? "" : $" The backup also lacks the data of {backup.Note.Unreadable} objects or parts.")
        + (backup.Note.Remote == 0 ? "" : $" The bytes of {backup.Note.Remote} versions must still come from the store that the cluster moved from.");

    private static StartupException Unfinished(Exception error, IEnumerable<string> folders)
        => new($"the restore was not finished: {error.Message.TrimEnd('.')}. Empty {string.Join(" and ", folders)} before you try again");

    private async Task AskAsync(string loss, CancellationToken cancel)
    {
        context.Out.WriteLine(loss);
        if (accepted)
            return;
        await new Questions(context.In, context.Out).AskAsync($"Type '{Consent}' to go on", "--accept-loss", answer => answer.Trim() == Consent
            ? answer : throw new StartupException($"Nothing was changed. Type '{Consent}', or end this command with Ctrl+C."), cancel);
    }

    private ExitCode SeedAlone(ISnapshotSource rows, string folder, long untilMs, Action finish)
    {
        try
        {
            Seed(rows, folder, untilMs);
        }
        catch (Exception error) when (error is IOException or InvalidDataException)
        {
            throw Unfinished(error, [folder]);
        }

        finish();
        return ExitCode.Ok;
    }

    private void TellOthersToBeginAnew()
        => TellNext("Stop all nodes. On every other node with a [[db]] entry, move the old metadata folder away.", node);

    private void Seed(ISnapshotSource rows, string folder, long untilMs)
    {
        ReplicaSeed.Make(new FileDisk(), new RocksKvFactory(), folder, node, rows, context.Time.GetUtcNow().ToUnixTimeMilliseconds(), untilMs);
        context.Out.WriteLine($"{folder} is the metadata folder of node {node} now.");
        context.Out.WriteLine("Event targets and scheduled backups start paused. 's3d admin events resume' and 's3d admin backup resume' end that.");
        context.Out.WriteLine(
            "Replication starts paused too. 's3d admin replication resume' ends that for buckets, "
            + "and 's3d admin site status' says what to do about a second site.");
    }

    private void TellNext(string first, uint founder) => context.Out.WriteLine($"""
        Next:
        1. {first}
        2. Start node {founder}. Start the others with --new-replica.
        3. Run 's3d admin node replace --node N' for each of the others, and for node {founder} if it has a new address.
        4. Run 's3d admin storage scrub', and then 's3d admin census': they find what is missing.
        """);
}
