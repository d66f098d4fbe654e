using Predastore.Actors.Backups;
using Predastore.Actors.Backups.Repositories;
using Predastore.Host.Config;
using Predastore.Http.Protocol;
using Predastore.Shards;

namespace Predastore.Host.Restores;

/// <summary>Prints what a restore will do, what it has and has not verified, and what the operator must do next.</summary>
internal sealed class RestoreReport(TextWriter output, RestoreTarget target, RestoreInput input, BackupRows rows)
{
    private const string Check = "'s3d admin disk scrub' and then 's3d admin fsck'";
    private const int HistoryListedMax = 100;

    /// <summary>Prints a line for each version, and returns their number.</summary>
    public static long List(TextWriter output, IEnumerable<LostVersion> versions)
    {
        long count = 0;
        foreach (LostVersion lost in versions)
        {
            string why = lost.Kind switch
            {
                LossKind.NotMigrated => "Only in the migration source",
                LossKind.Unconfirmed => "Shards missing on this node",
                _ => "Unreadable",
            };
            string version = lost.Version is null ? "unfinished multipart upload" : $"version {lost.Version}";
            output.WriteLine(SafeText.Line($"{why}: bucket {lost.Bucket}, {version}, key {lost.Key}"));
            count++;
        }

        return count;
    }

    /// <summary>The same for the first versions of the rewind history. Older metadata may have lost all of them.</summary>
    public static long ListHistory(TextWriter output, IEnumerable<LostVersion> versions)
    {
        long count = 0;
        foreach (LostVersion lost in versions)
        {
            string why = lost.Kind == LossKind.Unconfirmed ? "with shards missing on this node" : "without data";
            if (++count > HistoryListedMax)
                continue;
            output.WriteLine(
                SafeText.Line($"Rewind history {why}: bucket {lost.Bucket}, version {lost.Version}, key {lost.Key}"));
        }

        if (count > HistoryListedMax)
            output.WriteLine($"These are the first {HistoryListedMax} of {Plural.Count(count, "version")}.");
        return count;
    }

    public void PrintPlan(List<FoundDisk> disks)
    {
        output.WriteLine(input.Loss);
        if (input is { Data: null, IsCurrent: false })
        {
            output.WriteLine("Only the metadata is restored. Objects that were deleted, overwritten or re-encoded "
                + "('s3d admin erasure set') after the backup will be listed, but most of them cannot be read. "
                + "Those that were still in the rewind history can.");
        }

        if (input is { IsCurrent: false, OnlyFills: false } && rows.MasterKeys().Distinct().ToArray() is [_, ..] keys)
        {
            output.WriteLine($"The nodes need the master key {string.Join(" and ", keys)}. If a rotation has retired it since, "
                + "it is in use again: start every host with a key file that has the old and the new key, and rotate again.");
        }

        if (target is { Cluster: { } file, Server: null } && !input.IsCurrent
            && DiskRestore.StorageIdsOf(rows).Except(file.Storages.Select(storage => storage.Id)).ToArray() is [_, ..] absent)
        {
            output.WriteLine($"{file.Source} lacks disk {string.Join(", ", absent)} of the backup, "
                + "so no node gets those shards."
                + (target.Member is FileMember ? " Keep all disk IDs in the cluster file." : ""));
        }

        foreach (FoundDisk empty in disks.Where(disk => disk.Identity is null && disks.Exists(one => one.Identity is not null)))
            output.WriteLine($"{empty.Directory} has no data. If disk {empty.StorageId} still exists, mount it first.");
        foreach (string directory in target.Swap.Occupied)
            output.WriteLine($"The metadata in {directory} will be set aside. It may be newer than what is restored.");
    }

    public void PrintSetAside(string directory) => output.WriteLine($"The previous metadata is kept in {directory}.");

    /// <exception cref="StartupException">Some objects were not recovered.</exception>
    public ExitCode PrintResult(DiskRestore shards, bool hasHistoryData)
    {
        // If the metadata is current, its migrations still have their sources. The source of a backup may be long gone.
        long count = List(output, shards.Lost.Versions(rows).Where(one => one.Kind > LossKind.NotMigrated || !input.IsCurrent));

        // History that has expired since the backup is no failure of the restore.
        ListHistory(output, shards.Lost.History(rows));
        PrintShards(shards);
        if (!hasHistoryData && target.Node == input.Founder && rows.HasHistory())
        {
            output.WriteLine("The rewind history is kept, but some of its data may be gone. "
                + "To restore from it, 's3d admin rewind restore' needs --allow-unverified.");
        }

        if (target.Node == input.Founder)
            output.WriteLine($"{target.MetadataDirectory} is now the metadata directory of node {target.Node}.");
        PrintNext();
        if (count == 0 && input is { IsCurrent: false, OnlyFills: false } && rows.UnlistedBuckets() is [_, ..] unlisted)
        {
            throw new StartupException($"the backup lacks {SnapshotManifest.UnlistedText(unlisted)}; let the migration continue "
                + "from its source, or run 's3d recover' with a later backup", ExitCode.Failed);
        }

        return count == 0 ? ExitCode.Ok : throw new StartupException(
            $"{Plural.Count(count, "object version")}, listed above, could not be recovered; start the cluster without them, "
            + "or run 's3d recover' with another backup or more disks", ExitCode.Failed);
    }

    private void PrintShards(DiskRestore shards)
    {
        if (target.Disks.Count == 0)
        {
            output.WriteLine($"The object data was NOT checked, because no data disks were specified. Run {Check}.");
            return;
        }

        string? whyUnverified = WhyUnverified(shards);
        output.WriteLine($"The disks of this node now have {shards.Intact + shards.Moved + shards.Restored} shards: "
            + $"{shards.Intact + shards.Moved} {(whyUnverified is null ? "verified" : "found")}, "
            + $"{shards.Restored} written from a backup.");
        if (shards.Missing > 0)
        {
            output.WriteLine($"{shards.Missing} more are missing or damaged. "
                + "After the start, 's3d admin disk scrub' repairs those whose objects have enough other shards.");
        }

        if (shards.Moved > 0)
            output.WriteLine($"{shards.Moved} shards have moved to other disks. The node locates them after the start.");
        if (whyUnverified is not null)
            output.WriteLine($"Their content was NOT checked, because {whyUnverified}. Run {Check}.");
        if (shards.Elsewhere.Count > 0)
        {
            output.WriteLine("The disks of other nodes were NOT checked by this command. "
                + (target.OthersFollow(rows, input.IsCurrent)
                    ? "Each node scrubs its disks after the start, and 's3d admin fsck' then lists what is missing."
                    : $"When all nodes are up, run {Check}."));
        }
    }

    private string? WhyUnverified(DiskRestore shards)
    {
        if (shards.SkipsContent)
            return "of --skip-verify";
        return target.Masters is null ? "--encryption-key-file is missing" : null;
    }

    private void PrintNext()
    {
        string[] steps =
        [
            .. new RestoreSteps(target, input, rows).UntilStarted(),
            "Run 's3d admin recovery status'. Garbage collection, rebalancing, lifecycle rules, migrations, events, "
                + "replication and scheduled backups start paused.",
            "Unless this is a test copy, run 's3d admin recovery resume'. With a second site, see 's3d admin site status' first.",
            "Once you are sure that you will not restore newer metadata, run 's3d admin recovery release-shards'. "
                + "It lets the cluster delete the shards that this metadata does not refer to.",
        ];
        output.WriteLine("Next steps:");
        foreach ((int at, string step) in steps.Index())
            output.WriteLine($"{at + 1}. {step}");
    }
}
