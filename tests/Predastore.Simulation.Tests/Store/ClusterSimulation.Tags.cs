using Predastore.Actors.Metadata;
using Predastore.Simulation.Tests.Raft;

namespace Predastore.Simulation.Tests.Store;

/// <content>Clients that race to add tags to one bucket. Each writes all tags back, unless the bucket has changed.</content>
internal sealed partial class ClusterSimulation
{
    private const int Taggers = 2;

    private readonly List<string> _tags = [];
    private readonly HashSet<ulong> _tagWrites = [];
    private ulong _bucketGeneration = 1;
    private int _tagsTried;

    private async Task TaggerAsync()
    {
        while (_working)
        {
            await Clock.DelayAsync(1 + _workRandom.Next(Settings.TroubledMs / 10));
            SimProcess[] gates = [.. Hosts.Select(h => h.Process).OfType<SimProcess>()];
            if (gates.Length == 0 || !_working)
                continue;
            SimProcess gate = _workRandom.Pick(gates);
            await Task.WhenAny(GuardAsync(AddTagAsync(gate)), gate.Died.Task, Clock.DelayAsync(ClientMsMax));
        }
    }

    private async Task AddTagAsync(SimProcess gate)
    {
        string[] acknowledged = [.. _tags];
        BucketRow bucket = await BucketAsync(gate, Buckets[0]);
        if (acknowledged.Except(bucket.Tags.Select(tag => tag.Name)).FirstOrDefault() is { } lost)
            throw new InvariantException($"the tag {lost} was acknowledged, and a later change undid it");

        // The pause lets the other client come first.
        await Task.Delay(TimeSpan.FromMilliseconds(_workRandom.Next(Settings.TroubledMs / 20)), gate.Time);
        var added = new Pair { Name = $"t{++_tagsTried}" };
        var update = new UpdateBucket
        {
            Name = bucket.Name,
            BucketId = bucket.Id,
            IfGeneration = bucket.Generation,
            SetTags = true,
            Tags = { bucket.Tags, added },
        };
        CommandResult result = await gate.Store.ExecuteAsync(new Command { UpdateBucket = update }, CancellationToken.None);
        if (gate.Acts && result.Code == ResultCode.ResultOk)
            _tags.Add(added.Name);
    }

    // Of all changes that have read one generation, exactly the first in the log is applied, and none below its feature level.
    private void CheckBucketGeneration(Command command, CommandResult result)
    {
        if (result.Code is ResultCode.ResultSessionClosed or ResultCode.ResultBelowLow || !_tagWrites.Add(command.WriteId))
            return;
        ulong read = command.UpdateBucket.IfGeneration;
        ResultCode expected = _level < Feature.BucketGeneration ? ResultCode.ResultUnsupported
            : read == _bucketGeneration ? ResultCode.ResultOk
            : ResultCode.ResultConflict;
        InvariantException.Check(
            result.Code == expected,
            $"a change of generation {read} of a bucket got {result.Code} at generation {_bucketGeneration} and level {_level}");
        if (result.Code == ResultCode.ResultOk)
            _bucketGeneration++;
    }
}
