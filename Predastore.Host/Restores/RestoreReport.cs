using Predastore.Actors.Backups;
using Predastore.Host.Config;
using Predastore.Http.Protocol;

namespace Predastore.Host.Restores;

/// <summary>Tells the operator what a restore will do, what it has and has not verified, and what to do next.</summary>
internal sealed class RestoreReport(TextWriter output, RestoreTarget target, RestoreInput input, BackupRows rows)
{
    private const string Check = "'s3d admin storage scrub', and then 's3d admin census'";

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

    public void TellPlan(List<FoundDisk> disks)
    {
        output.WriteLine(input.Loss);
        if (input is { Data: null, IsCurrent: false })
        {
            output.WriteLine("Only the metadata is restored. Objects that were deleted, overwritten or re-encoded "
                + "('s3d admin code set') since are listed, but most of them cannot be read.");
            output.WriteLine($"The nodes need the master key {string.Join(" and ", rows.MasterKeys().Distinct())}.");
        }

        if (target.Cluster is { } file
            && DiskRestore.StorageIdsOf(rows).Except(file.Storages.Select(storage => storage.Id)).ToArray() is [_, ..] absent)
        {
            output.WriteLine($"{file.Source} lacks storage {string.Join(", ", absent)} of the backup, "
                + "so no node gets those shards. Keep all storage ids in the file.");
        }

        foreach (FoundDisk empty in disks.Where(disk => disk.Identity is null && disks.Exists(one => one.Identity is not null)))
            output.WriteLine($"{empty.Folder} has no data. If disk {empty.StorageId} still exists, mount it first.");
        foreach (string folder in target.Swap.Occupied)
            output.WriteLine($"The metadata in {folder} will be set aside. It may be newer than what is restored.");
    }

    public void TellSetAside(string folder) => output.WriteLine($"The previous metadata is kept in {folder}.");

    /// <exception cref="StartupException">Some objects were not recovered.</exception>
    public ExitCode TellResult(DiskRestore shards)
    {
        // A migration that was running a moment ago still has its source. That of a backup may be long gone.
        long count = List(output, shards.Lost.Versions(rows).Where(one => one.Kind > LossKind.NotMigrated || !input.IsCurrent));
        TellShards(shards);
        if (target.Node == input.Founder)
            output.WriteLine($"{target.MetadataFolder} is the metadata folder of node {target.Node} now.");
        TellNext();
        return count == 0 ? ExitCode.Ok : throw new StartupException(
            $"{count} object versions, listed above, were not recovered; the store can start without them, or run the restore "
            + $"again with another backup or more disks, and {RestoreTarget.ReplaceFlag}", ExitCode.Failed);
    }

    private void TellShards(DiskRestore shards)
    {
        if (target.Disks.Count == 0)
        {
            output.WriteLine($"The object data was NOT checked, because this command sees no data disks. Run {Check}.");
            return;
        }

        string? unread = shards.SkipsContent ? "of --skip-verify"
            : target.Masters is null ? "--encryption-key-file is missing" : null;
        output.WriteLine($"The disks of this node have {shards.Intact + shards.Moved + shards.Restored} shards now: "
            + $"{shards.Intact + shards.Moved} {(unread is null ? "verified" : "found")}, "
            + $"{shards.Restored} written from a backup.");
        if (shards.Missing > 0)
        {
            output.WriteLine($"{shards.Missing} more are missing or damaged. "
                + "After the start, 's3d admin storage scrub' repairs those whose objects have enough other shards.");
        }

        if (shards.Moved > 0)
            output.WriteLine($"{shards.Moved} shards have moved to other disks. The node locates them after the start.");
        if (unread is not null)
            output.WriteLine($"Their content was NOT checked, because {unread}. Run {Check}.");
        if (shards.Elsewhere.Count > 0)
            output.WriteLine($"The disks of other nodes were NOT checked by this command. When all nodes are up, run {Check}.");
    }

    private void TellNext()
    {
        string[] start = target.ServerLine is { } line
            ? [$"Start 's3d server {line}' with your usual options."]
            :
            [
                target.Cluster is null ? RestoreInput.MoveOthersAway : input.OtherNodes,
                $"Start node {input.Founder}. Start the others with --new-replica.",
                "Run 's3d admin node replace --node N' for each of the others, "
                    + $"and for node {input.Founder} if it has a new address.",
                $"Run {Check}: they find what is missing.",
            ];
        string[] steps =
        [
            .. start,
            "Run 's3d admin recovery status'. Garbage collection, rebalancing, lifecycle rules, migrations, events, "
                + "replication and scheduled backups start paused.",
            "Unless this is a test copy, run 's3d admin recovery resume'. With a second site, see 's3d admin site status' first.",
            "Once you will try no newer metadata, run 's3d admin recovery release-shards'. "
                + "It lets the store delete the shards that this metadata does not know.",
        ];
        output.WriteLine("Next:");
        foreach ((int at, string step) in steps.Index())
            output.WriteLine($"{at + 1}. {step}");
    }
}
