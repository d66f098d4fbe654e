using Predastore.Actors.Backups;
using Predastore.Actors.Metadata.Recovery;
using Predastore.Actors.Raft;
using Predastore.Host.Config;
using Predastore.Shards;
using Predastore.Shards.Disk;

namespace Predastore.Host.Restores;

/// <summary>
/// Restores from the surviving metadata directories, after the Raft group has lost its quorum or its only replica is damaged.
/// Unlike a backup, they have nearly all changes.
/// </summary>
internal static class SurvivorRestore
{
    /// <summary>Reads the directories, and changes nothing.</summary>
    public static RecoverySource Examine(string name, RestoreTarget target, string[] sources)
    {
        DirectoryInfo scratch = Directory.CreateTempSubdirectory("s3d-restore-");
        try
        {
            using Survivors survivors = Survivors.Read(sources, Path.Combine(scratch.FullName, "replica"));
            ReplicaRemains best = survivors.Best;
            string[] journal = best.JournalDamage is null ? [] : ["Its journal is damaged."];
            IEnumerable<string> forgotten = target.Disks.Values.Where(disk => best.Losses.Count == 0 && IsOlder(best, disk))
                .Take(1).Select(disk => $"It lacks changes that {disk} records. After a rollback, they may predate that time.");
            return new RecoverySource(
                name, string.Join(", ", sources), best.Last, best.NewestMs,
                (restorer, cancel) => RunAsync(restorer, target, sources, cancel))
            {
                Losses = [.. journal, .. forgotten, .. best.Losses.Select(survivors.WithOwnPaths)],
                IsPartial = best.Losses.Count > 0,
                SoundIncarnation = best.SoundVoters.Contains(target.Node) ? best.Id.Incarnation : 0,
            };
        }
        finally
        {
            scratch.Delete(recursive: true);
        }
    }

    public static async Task<ExitCode> RunAsync(
        Restorer restorer, RestoreTarget target, string[] sources, CancellationToken cancel)
    {
        string directory = target.MetadataDirectory
            ?? throw new StartupException($"node {target.Node} has no [[db]] entry; choose a node that has one", ExitCode.Usage);
        using Survivors survivors = Survivors.Read(sources, directory);
        ReplicaRemains best = survivors.Best;
        using ISnapshotSource rows = best.TakeState();

        // Lost rows may be of any age, so every earlier backup may hold the last copy of an object.
        long untilMs = best.Losses.Count == 0 ? best.NewestMs : 0;
        var input = new RestoreInput(rows, untilMs, survivors.WithOwnPaths(string.Join('\n', Describe(best))))
        {
            IsCurrent = true,
            Founder = target.Node,
        };
        ExitCode code = await restorer.RunAsync(target, input, cancel);
        if (best is { Losses.Count: 0, JournalDamage: null })
            return code;
        string loss = best.Losses.Count > 0
            ? "the metadata listed above could not be recovered. Check users, policies and bucket settings"
            : "its journal was damaged, so the newest acknowledged changes may be missing";
        throw new StartupException(
            $"the cluster can start, but {loss}. The damaged files were kept, and 's3d recover' can still "
            + "use another source", ExitCode.Failed);
    }

    private static bool IsOlder(ReplicaRemains replica, string disk)
    {
        try
        {
            return FoundDisk.IsAheadOf(new FileDisk(), disk, replica.ClusterRows());
        }
        catch (IOException)
        {
            // A disk that cannot be read is no evidence.
            return false;
        }
    }

    private static IEnumerable<string> Describe(ReplicaRemains best)
    {
        string time = best.NewestMs == 0 ? "an unknown time" : TimeText.Format(best.NewestMs);
        yield return $"This is the metadata of cluster {best.ClusterId:n}. Its last change is entry {best.Last.Index}, "
            + $"from {time}.";
        if (best.Members.Voters is { Length: > 1 } voters)
        {
            yield return $"""
                The Raft group had {voters.Length} voters, on nodes {string.Join(", ", voters.Select(voter => voter.Node))}.
                Any change that only the missing voters have is lost, even if it was acknowledged or is slightly older.
                If the disk of a missing node can still be recovered, cancel and add its metadata directory to --from.
                """;
        }
        else
        {
            yield return "Any later change is lost.";
        }

        if (best.JournalDamage is { } damage)
            yield return $"The journal is damaged, so there may have been later changes: {damage}";
        if (best.Losses.Count > 0)
            yield return $"Part of the metadata cannot be read:\n  {string.Join("\n  ", best.Losses)}";
    }
}
