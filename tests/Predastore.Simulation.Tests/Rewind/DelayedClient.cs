using Predastore.Actors.Metadata;
using Predastore.Simulation.Tests.Replication;
using static Predastore.Simulation.Tests.Raft.InvariantException;

namespace Predastore.Simulation.Tests.Rewind;

/// <summary>
/// Sends a restore or a purge that arrives after its client has gone, and after newer changes. <see cref="RestoreChecker"/> and
/// <see cref="BucketModel"/> require that it spares those.
/// </summary>
internal sealed class DelayedClient(RewindWorld world, ObjectClient client, PointChecker points, RestoreClient restores)
{
    public void Restore(BucketRow bucket)
    {
        if (points.Pick(bucket) is not { } at)
            return;
        var request = new StartRestore { Point = at.Point, Mode = (RestoreMode)world.Random.Next(3) };
        Fence fence = Delay(bucket, new ChangeRewind { Restore = request });
        var delete = new Command
        {
            DeleteVersions = new() { Bucket = bucket.Name, Items = { new DeleteItem { Key = client.AnyKey } } },
            Fence = new Fence { Seen = world.Index },
        };
        if (restores.Start(request, at, fence) is null)
            return;
        Check(world.Apply(delete).Code == ResultCode.ResultFenced, $"{Brief.Of(delete)} was applied after a newer restore");
        world.Reached.Add("delayed restore");
    }

    public void Purge(BucketRow bucket, PurgeRewind purge)
    {
        purge.BucketId = bucket.Id;
        var change = new ChangeRewind { Purge = purge };
        Fence fence = Delay(bucket, change);
        while (world.Apply(new Command { ChangeRewind = change, Fence = fence }).Rewind?.Next is { IsEmpty: false } next)
            purge.After = next;
        world.Reached.Add("delayed purge");
    }

    // Gets the ticket, and lets other clients overtake the attempt that carries it.
    private Fence Delay(BucketRow bucket, ChangeRewind change)
    {
        CommandResult refusal = world.Apply(new Command { ChangeRewind = change, Fence = new Fence { Seen = world.Index } });
        Check(refusal.Code == ResultCode.ResultFenced, $"{Brief.Of(change)} got {Brief.Of(refusal)} instead of a ticket");
        for (int changes = 1 + world.Random.Next(5); changes > 0; changes--)
            client.Change(bucket, client.AnyKey);
        return new Fence { Seen = refusal.Index, Ticket = refusal.Index, Refusals = 1 };
    }
}
