using Google.Protobuf;
using Microsoft.Extensions.Logging.Abstractions;
using Predastore.Actors.Client;
using Predastore.Actors.Hosting;
using Predastore.Actors.Lifecycle;
using Predastore.Actors.Metadata;
using Predastore.Benchmarks.Scale.Rack;

namespace Predastore.Benchmarks.Scale;

internal sealed class LifecycleLine : IScaleLine
{
    private const double VersionsOfRack = 1e9;
    private const int Kills = 10;

    public int Number => 15;

    public string Title => "A walk of lifecycle rules whose node is killed";

    public string Basis => "real classes, synthetic rows, on a clock that lets the walk take as long as in the rack";

    public async Task RunAsync(ScaleRun run)
    {
        using var rack = new SimulatedRack(run.Folder, hosts: 11);
        long versions = run.Sized(300_000), read = 0;
        Fill(rack, versions);
        await WalkAsync(rack, CancellationToken.None);
        TimeSpan before = ScaleRun.Cpu;
        await WalkAsync(rack, CancellationToken.None);
        TimeSpan each = (ScaleRun.Cpu - before) / versions;
        ScaleRun.Note("CPU for each version", each.TotalMicroseconds, "us");

        // The last process is not killed, so a walk that always began anew would end too.
        TimeSpan whole = (ScaleRun.Cpu - before) * (VersionsOfRack / versions);
        for (int process = 0; process <= Kills; process++)
        {
            using var kill = new CancellationTokenSource();
            long killAt = process < Kills ? read + (versions / (Kills + 1)) : long.MaxValue;
            rack.Metadata.Answered = answer =>
            {
                read += answer.Entries.Count;
                rack.Time.Run(whole * answer.Entries.Count / versions);
                if (read >= killAt)
                    kill.Cancel();
                kill.Token.ThrowIfCancellationRequested();
            };
            await WalkAsync(rack, kill.Token);
        }

        run.AtLeast("versions read", read, versions);
        run.AtMost($"versions read again after each of {Kills} kills", 100.0 * (read - versions) / versions / Kills, 5, "%");
    }

    // The rule spares all versions, so a walk that begins anew has to read them again.
    private static void Fill(SimulatedRack rack, long versions)
    {
        var rules = new LifecycleRules { Rules = { new LifecycleRule { Enabled = true, ExpireDays = 100_000 } } };
        var update = new UpdateBucket { Name = rack.Bucket.Name };
        update.PutDocuments[LifecycleOf.RulesDocument] = rules.ToByteString();
        rack.Metadata.Require(new Command { UpdateBucket = update });
        foreach (int[] keys in Enumerable.Range(0, (int)versions).Chunk(1000))
        {
            rack.Metadata.Apply(keys.Select(key => new Command
            {
                PutVersion = new() { Bucket = rack.Bucket.Name, BucketId = rack.Bucket.Id, Version = new() { Key = $"{key}" } },
            }));
        }
    }

    private static async Task WalkAsync(SimulatedRack rack, CancellationToken kill)
    {
        var work = new LifecycleWork(rack.PartsOf(1), LifecycleClock.Real, NullLogger.Instance);
        var cursors = new JobCursors(rack.Metadata, () => FeatureLevels.Max, rack.Time);
        try
        {
            await new JobWalk("lifecycle", cursors, rack.Time).RunAsync(work.RunAsync, new JobRound(kill));
        }
        catch (OperationCanceledException) when (kill.IsCancellationRequested)
        {
            // The next process goes on.
        }
    }
}
