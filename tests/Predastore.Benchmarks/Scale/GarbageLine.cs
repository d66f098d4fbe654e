using Predastore.Actors.Metadata;
using Predastore.Benchmarks.Scale.Rack;

namespace Predastore.Benchmarks.Scale;

internal sealed class GarbageLine : IScaleLine
{
    public int Number => 11;

    public string Title => "Deleting the shards of many objects";

    public string Basis => SimulatedRack.Basis;

    public Task RunAsync(ScaleRun run)
    {
        using var rack = new SimulatedRack(run.Folder);
        int objects = rack.Fill(run.Sized(100_000), 5_000, []).Count;
        foreach (int[] keys in Enumerable.Range(0, objects).Chunk(1000))
        {
            var delete = new DeleteVersions
            {
                Bucket = rack.Bucket.Name,
                Items = { keys.Select(key => new DeleteItem { Key = $"{key}" }) }
            };
            rack.Metadata.Require(new Command { DeleteVersions = delete });
        }

        rack.Report();
        rack.StartKeepers();
        rack.Time.Run(TimeSpan.FromHours(1), () => !rack.Metadata.News!.HasGarbage);

        ScaleRun.Note("objects", objects);
        run.AtMost("shards left", rack.View.Storages.Keys.Sum(disk => rack.Disks[disk].Count), 0);
        run.AtLeast("shards for each sync", (double)objects * SimulatedRack.Code.Total / rack.Disks.Syncs, 100);
        return Task.CompletedTask;
    }
}
