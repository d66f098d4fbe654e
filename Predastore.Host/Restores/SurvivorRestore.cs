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
        var input = new RestoreInput(rows, best.NewestMs, Describe(best))
        {
            IsCurrent = true,
            Founder = target.Node,
            OtherNodes = RestoreInput.MoveOthersAway,
        };
        return await restorer.RunAsync(target, input, cancel);
    }

    private static string Describe(ReplicaRemains best)
    {
        string newest = best.NewestMs == 0
            ? "is not known" : $"is of {DateTimeOffset.FromUnixTimeMilliseconds(best.NewestMs):yyyy-MM-dd HH:mm:ss} UTC";
        string voters = string.Join(", ", best.Members.Voters.Select(voter => voter.Node));
        return $"""
            Node {best.Id.Node} knows most of cluster {best.ClusterId:n}. Its newest change {newest}, entry {best.Last.Index}.
            The group had {best.Members.Voters.Length} voters, on nodes {voters}.
            What only the missing ones know is lost: later changes, even acknowledged ones, and perhaps some made shortly before.
            If one of the missing nodes may still be found, stop here and look for its disk.
            After this restore, the old metadata folders must not be started again.
            """;
    }
}
