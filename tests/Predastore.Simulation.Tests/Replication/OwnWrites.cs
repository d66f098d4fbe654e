using Predastore.Actors.Metadata;
using Predastore.Simulation.Tests.Raft;

namespace Predastore.Simulation.Tests.Replication;

/// <summary>A cluster reads its own write, whatever stamps it has taken from the other one.</summary>
internal static class OwnWrites
{
    public static void Check(Applied applied)
    {
        // A restore also puts noncurrent versions back.
        if (applied.Command.ChangeRewind is not null)
            return;
        foreach ((Slot slot, SlotState? before, SlotState after) in applied.Changes)
        {
            if (applied.Cause == Cause.Link || !after.IsLive || after.Row.Position.Equals(before?.Row.Position))
                continue;
            QueryResult read = applied.Cluster.Answer(
                new Query { GetVersion = new GetVersion { Bucket = slot.Bucket, Key = slot.Key } });
            InvariantException.Check(
                after.Row.Position.Equals(read.Version?.Position),
                $"{applied.Cluster.Name} has written {slot}, and reads {Brief.Of(read.Version)}");
        }
    }
}
