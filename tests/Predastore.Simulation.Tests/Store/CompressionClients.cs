using Predastore.Actors.Metadata;
using Predastore.Simulation.Tests.Raft;

namespace Predastore.Simulation.Tests.Store;

/// <summary>
/// An administrator who changes the compression settings, and starts and cancels conversions. No conversion may compress the data
/// of a bucket that has opted out, or replace anything after its cancellation.
/// </summary>
internal sealed class CompressionClients(SimWorld world, string[] buckets)
{
    private readonly SimRandom _random = new(world.Settings.Seed + 79);
    private readonly HashSet<ulong> _optedOut = [];
    private ulong _cancelledAt;

    public int Converted { get; private set; }

    /// <summary>Commands that have staged the keys of shared data.</summary>
    public int Staged { get; private set; }

    public async Task RunAsync(Func<bool> isWorking, Func<Task, Task> guard)
    {
        for (; isWorking(); await world.Clock.DelayAsync(1 + _random.Next(world.Settings.TroubledMs / 15)))
        {
            if (world.Hosts[_random.Next(world.Hosts.Count)].Process is { Store.FeatureLevel: >= Feature.Compression } gate)
                _ = guard(gate.Store.ExecuteAsync(Draw(_random.Pick(buckets)), CancellationToken.None));
        }
    }

    /// <summary>Call it once for each command that has succeeded.</summary>
    public void Observe(Command command, CommandResult result)
    {
        if (command.UpdateBucket is { Compression: BucketCompression.CompressionOff })
            _optedOut.Add(result.Bucket.Id);
        else if (command.UpdateBucket is { HasCompression: true })
            _optedOut.Remove(result.Bucket.Id);
        else if (command.ChangeCompression is { HasCancel: true })
            _cancelledAt = result.Index;
        if (command.StageKeys is not null)
            Staged++;
        if (command.ReplaceData is not { Conversion: > 0 } replace)
            return;
        Converted++;
        InvariantException.Check(replace.Conversion > _cancelledAt, "a cancelled conversion has replaced data");
        InvariantException.Check(
            !replace.Data.IsCompressed || !result.Data.Keys.Any(key => _optedOut.Contains(key.BucketId)),
            "a conversion has compressed data of a bucket with compression off");
    }

    public void CheckEnded()
    {
        Conversion? last = world.Newest()!.Machine.Peek(new Query { GetCluster = new() }).Counters.Conversion;
        InvariantException.Check(last is not { IsRunning: true }, $"the conversion has not ended: {last}");
    }

    private Command Draw(string bucket) => _random.Next(10) switch
    {
        0 => new() { ChangeCompression = new() { Cancel = true } },
        < 3 => new() { ChangeCompression = new() { Default = _random.Chance(700) } },
        < 5 => new() { UpdateBucket = new() { Name = bucket, Compression = (BucketCompression)_random.Next(3) } },
        _ => new() { ChangeCompression = new() { Convert = _random.Chance(500) ? bucket : "" } },
    };
}
