using Predastore.Actors.Backups;
using Predastore.Actors.Metadata;
using Predastore.Actors.Metadata.Recovery;
using Predastore.Actors.Raft;
using Predastore.Actors.Raft.Core;
using Predastore.Host.Config;
using Predastore.Host.Deployment.Directories;
using Predastore.Host.Deployment.Keys;
using Predastore.Host.Features.Backups;
using Predastore.Host.Files;
using Predastore.Host.Setup;
using Predastore.Host.Terminal;
using Predastore.Shards;
using Predastore.Shards.Disk;

namespace Predastore.Host.Restores;

/// <summary>
/// Every recovery and restore: says what is lost, asks, verifies and refills the shards, and then replaces the metadata.
/// </summary>
internal sealed class Restorer(CommandContext context, bool accepted)
{
    private const string Consent = "restore";

    /// <inheritdoc cref="DiskRestore.SkipsContent"/>
    public bool SkipsContent { get; init; }

    /// <summary>True to copy the named master keys into the directories of the server.</summary>
    public bool InstallsKey { get; init; }

    /// <summary>True if the keys come from the backup. The operator has no key file then, so a server gets its own.</summary>
    public bool UsesPassphrase { get; init; }

    /// <summary>The refusal to replace the metadata of a cluster that has a quorum.</summary>
    public static StartupException Unneeded(string quorum) => new(
        $"{quorum}, so nothing was changed. Start this host with its usual command, and the cluster repairs it. "
        + "To replace the cluster's metadata anyway, stop all hosts first; for a test copy, use other addresses",
        ExitCode.Refused);

    /// <summary>Restores a backup. Without a founder, the operator does so on every node.</summary>
    public Task<ExitCode> RunAsync(
        RestoreTarget target, RestoreSource backup, SnapshotFile snapshot, uint? founder, CancellationToken cancel)
    {
        const string Effect = "Every later change is lost, including new objects, buckets and users.";
        return RestoreAsync(target, InputOf(target, backup, snapshot, founder, Effect), snapshot, cancel);
    }

    /// <summary>Writes the shards of a backup to an empty host of a cluster whose metadata another host has recovered.</summary>
    public Task<ExitCode> FillAsync(
        RestoreTarget target, RestoreSource backup, SnapshotFile snapshot, uint leader, CancellationToken cancel)
    {
        string effect = "The cluster keeps the metadata that it has recovered, and this host gets only its shards. An object "
            + "that was written after the backup stays readable if enough of its shards have survived on other hosts.";
        return RestoreAsync(target, InputOf(target, backup, snapshot, leader, effect) with { OnlyFills = true }, snapshot, cancel);
    }

    /// <summary>Restores metadata from any source.</summary>
    public async Task<ExitCode> RunAsync(RestoreTarget target, RestoreInput input, CancellationToken cancel)
    {
        await using FileStream file = PrivateFile.CreateTemporary();
        SnapshotFile snapshot = input.Rows as SnapshotFile ?? Spool(input.Rows, file);
        snapshot.Check();
        return await RestoreAsync(target, input, snapshot, cancel);
    }

    private static RestoreInput InputOf(
        RestoreTarget target, RestoreSource backup, SnapshotFile snapshot, uint? founder, string effect)
    {
        string at = backup.Snapshot is { } number ? $" and --at {number}" : "";
        string others = founder is null ? "node" : "empty node";
        return new RestoreInput(snapshot, backup.Manifest.Began.ToUnixTimeMilliseconds(), Describe(backup, effect))
        {
            Data = backup.Manifest.Data is null ? null : backup.Data,
            LacksData = backup.Manifest.Unreadable > 0,
            Founder = founder,
            OtherNodes = founder == target.Node
                ? null
                : $"Run this command with the same backup{at} for every other {others}, on its host.",
        };
    }

    // The disks of other nodes are out of sight, but a complete backup gives each of them its shards.
    private static bool CoversAllShards(RestoreTarget target, RestoreInput input, DiskRestore shards)
        => target is { Disks.Count: > 0, Masters: not null } && !shards.SkipsContent
            && (shards.Elsewhere.Count == 0 || input is { Data: not null, LacksData: false });

    private static SnapshotFile Spool(ISnapshotSource rows, FileStream file)
    {
        byte[] buffer = new byte[1 << 20];
        for (int count; (count = rows.Read(buffer)) > 0;)
            file.Write(buffer, 0, count);
        return new SnapshotFile(file);
    }

    private static string Describe(RestoreSource backup, string effect) => $"""
        This is {(backup.Snapshot is { } number ? $"snapshot {number}" : "a backup")} of cluster {backup.Manifest.Cluster} ({backup.Manifest.ClusterId}) as of {TimeText.Format(backup.Manifest.Began)}.
        {effect}
        """ + (backup.Manifest.Unreadable == 0 ? "" : $" The backup also lacks the data of {backup.Manifest.Unreadable} objects or parts.")
        + (backup.Manifest.Remote == 0 ? "" : $" The data of {backup.Manifest.Remote} versions was still in the migration "
            + "source, and must be fetched from it. If 's3d admin migrate reclaim' has run since this backup, the source no "
            + "longer has them: use newer metadata.");

    // New directories get their shares first, so that no drive ever has the key in plain.
    private void InstallKey(RestoreTarget target, BackupRows rows)
    {
        if (target.Cluster is { } cluster && rows.FeatureLevel() >= Feature.SplitKeys)
        {
            string[] data = [.. target.Disks.Values.Select(DirectoryOf)];
            new KeySplitter(new HostState(context.Environment).Directory).Begin(
                data.Prepend(DirectoryOf(target.KeyFile!)).Distinct(), data,
                new(cluster.Rs.Parity, cluster.Storages.CountBy(disk => disk.Node).Count()));
        }

        SavedKeyFiles.Install(target.KeyFile!, target.SavedKeys);

        static string DirectoryOf(string entry) => Path.GetDirectoryName(Path.GetDirectoryName(entry))!;
    }

    private async Task<ExitCode> RestoreAsync(
        RestoreTarget target, RestoreInput input, SnapshotFile snapshot, CancellationToken cancel)
    {
        var rows = new BackupRows(snapshot);
        List<FoundDisk> disks = target.Check(input, rows);
        input = input with { Data = target.Masters is null ? null : input.Data, Founder = input.Founder ?? target.Founder };
        var report = new RestoreReport(context.Out, target, input with { UsesPassphrase = UsesPassphrase }, rows);
        bool installsKey = InstallsKey || (UsesPassphrase && target.KeyFile is not null);
        if (installsKey)
            SavedKeyFiles.RequireInstallable(target.KeyFile!, target.SavedKeys);
        report.PrintPlan(disks);
        await AskAsync(cancel);
        if (target.Node == input.Founder && target.OthersFollow(rows, input.IsCurrent))
            await RequireNoLeaderAsync(target, cancel);

        using var locks = new FolderLocks();
        target.Lock(locks);
        using var shards = new DiskRestore(new FileDisk(), new RocksKvFactory(), target.Masters)
        {
            SkipsContent = SkipsContent,
            Reached = input.Data is null ? new Progress(context.Out, context.Time, "checked").Tell : null,
            Elsewhere = target.Cluster?.Storages.Select(storage => storage.Id).Except(target.Disks.Keys).ToHashSet() ?? [],
        };
        bool hasHistoryData;
        ReplicaId? voter = null;
        try
        {
            await using (IBackupData? data = input.Data?.Invoke(cancel))
                await shards.RunAsync(rows, data, disks, cancel);
            hasHistoryData = CoversAllShards(target, input, shards) && !shards.Lost.History(rows).Any();
            foreach (string former in target.FormerReplicas)
                new MetadataSwap(former, []).Run(null, context.Time.GetUtcNow(), report.PrintSetAside);

            // A new group that could start without its RecoveryMark would serve beside the old one.
            target.Swap.Run(
                target.Node == input.Founder ? Seed : null, context.Time.GetUtcNow(), report.PrintSetAside,
                () => target.Finish(rows, input.IsCurrent, voter, context.Time.GetUtcNow()));
            if (installsKey)
                InstallKey(target, rows);
        }
        catch (Exception error) when (error is IOException or InvalidDataException or StoreException or StartupException)
        {
            throw new StartupException($"the restore did not finish: {error.Message.TrimEnd('.')}. "
                + "Leave the directories as they are, fix the cause, and run the command again");
        }

        return report.PrintResult(shards, hasHistoryData);

        void Seed(string folder) => voter = ReplicaSeed.Make(
            new FileDisk(), new RocksKvFactory(), folder, target.Node, snapshot,
            context.Time.GetUtcNow().ToUnixTimeMilliseconds(), input.UntilMs, hasHistoryData).Id;
    }

    // The other hosts would give up their replicas, and they may have started while the operator read the plan.
    private async Task RequireNoLeaderAsync(RestoreTarget target, CancellationToken cancel)
    {
        string? quorum = null;
        try
        {
            quorum = RecoveryChoice.Quorum(await target.AskOthersAsync(context.Time, cancel), ReplicaId.None);
        }
        catch (StartupException)
        {
            // The restore commands have never needed a certificate.
            context.Out.WriteLine("The other nodes were NOT asked whether they still have a quorum. 's3d recover' does that.");
        }

        if (quorum is not null)
            throw Unneeded(quorum);
    }

    private async Task AskAsync(CancellationToken cancel)
    {
        if (accepted)
            return;
        await new Questions(context.In, context.Out).AskAsync($"Type '{Consent}' to continue", "--yes", Check, cancel);

        static string Check(string answer) => answer.Trim() == Consent
            ? answer : throw new StartupException($"Nothing was changed. Type '{Consent}', or cancel with Ctrl+C.");
    }
}
