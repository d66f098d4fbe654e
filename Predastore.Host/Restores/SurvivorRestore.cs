using Predastore.Actors.Metadata.Recovery;
using Predastore.Actors.Raft;
using Predastore.Host.Config;

namespace Predastore.Host.Restores;

/// <summary><c>s3d restore --from DIRECTORY</c>: restores from the metadata directories that are left.</summary>
internal static class SurvivorRestore
{
    public static async Task<ExitCode> RunAsync(
        Restorer restorer, RestoreTarget target, string[] sources, CancellationToken cancel)
    {
        string folder = target.MetadataFolder
            ?? throw new StartupException($"node {target.Node} has no [[db]] entry; name a node with one", ExitCode.Usage);
        using Survivors survivors = Survivors.Read(sources, folder);
        ReplicaRemains best = survivors.Best;
        using ISnapshotSource rows = best.TakeState();

        // Lost rows may be of any age, so every earlier backup may hold the last copy of an object.
        long untilMs = best.Losses.Count == 0 ? best.NewestMs : 0;
        var input = new RestoreInput(rows, untilMs, survivors.WithOwnPaths(string.Join('\n', Describe(best))))
        {
            IsCurrent = true,
            Founder = target.Node,
            OtherNodes = RestoreInput.MoveOthersAway,
        };
        ExitCode code = await restorer.RunAsync(target, input, cancel);
        if (best is { Losses.Count: 0, JournalDamage: null })
            return code;
        string loss = best.Losses.Count > 0
            ? "the metadata listed above could not be recovered. Check users, policies and bucket settings"
            : "its journal was damaged, so the newest acknowledged changes may be missing";
        throw new StartupException(
            $"the store can start, but {loss}. The damaged files were kept, and a restore with --from-disks or from a backup "
            + "is still possible", ExitCode.Failed);
    }

    private static IEnumerable<string> Describe(ReplicaRemains best)
    {
        string newest = best.NewestMs == 0
            ? "is not known" : $"is of {DateTimeOffset.FromUnixTimeMilliseconds(best.NewestMs):yyyy-MM-dd HH:mm:ss} UTC";
        yield return $"This is the metadata of cluster {best.ClusterId:n}. Its newest change {newest}, entry {best.Last.Index}.";
        if (best.Members.Voters is { Length: > 1 } voters)
        {
            yield return $"""
                The group had {voters.Length} voters, on nodes {string.Join(", ", voters.Select(voter => voter.Node))}.
                What only the missing ones know is lost: later changes, even acknowledged ones, and perhaps some shortly before.
                If one of the missing nodes may still be found, stop here and look for its disk.
                """;
        }
        else
        {
            yield return "Whatever was changed after that is lost.";
        }

        if (best.JournalDamage is { } damage)
            yield return $"The journal is damaged, so there may have been later changes: {damage}";
        if (best.Losses.Count > 0)
            yield return $"Part of the metadata cannot be read:\n  {string.Join("\n  ", best.Losses)}";
        yield return "After this restore, the old metadata folders must not be started again.";
    }
}
