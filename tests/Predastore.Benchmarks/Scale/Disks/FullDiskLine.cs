using Predastore.Actors.Client;
using Predastore.Shards.Disk;
using Predastore.Testing.Disk;

namespace Predastore.Benchmarks.Scale.Disks;

internal sealed class FullDiskLine : IScaleLine
{
    private const uint Full = 1;
    private const int Objects = 40, Bytes = 200_000, PutsPerSecond = 20;

    public int Number => 5;

    public string Title => "A full disk stays in the cluster";

    public string Basis => "a real node with four disks at 2+1; one of them says that it has 4 % free";

    public async Task RunAsync(ScaleRun run)
    {
        long relocateSeconds = Math.Max(2, run.Sized(6));
        var disk = new FillingDisk(LoneNode.FolderOf(run.Folder, Full));
        await using LoneNode lone = await LoneNode.StartAsync(
            run.Folder, disk, 2, 1, 4, $"predastore.maintenance.relocate-after = {relocateSeconds}s");
        await lone.ReadyAsync();
        await lone.TurnRewindOffAsync();
        for (int i = 0; i < Objects; i++)
            await lone.PutAsync($"old-{i}", Bytes);
        disk.IsFull = true;
        long held = lone.ShardsOn(Full);

        using var pace = new PeriodicTimer(TimeSpan.FromSeconds(1.0 / PutsPerSecond));
        for (int i = 0; i < 5 * relocateSeconds * PutsPerSecond && await pace.WaitForNextTickAsync(); i++)
            await lone.PutAsync($"new-{i}", Bytes);
        MaintenanceReport work = lone.Node.Reports.Own().Maintenance;
        run.AtMost("shards rebuilt or moved in five times relocate-after", work.HealedShards + work.MovedShards, 0);
        run.AtMost("shards that the full disk lost or got", Math.Abs(lone.ShardsOn(Full) - held), 0);

        // Without another disk, most objects need their shard on the full one.
        Directory.Move(LoneNode.FolderOf(run.Folder, 2), Path.Combine(run.Folder, "away"));
        await lone.UntilAsync(() => lone.Node.Disks.HasFailed(2), "the other disk has failed");
        int read = 0;
        for (int i = 0; i < Objects; i++)
        {
            read += await lone.GetAsync($"old-{i}") == Bytes ? 1 : 0;
            await lone.DeleteAsync($"old-{i}");
        }

        run.AtLeast("objects read while another disk is away", read, Objects);
        await lone.UntilAsync(() => lone.ShardsOn(Full) < held, "the full disk deletes shards");
        run.AtLeast("shards that the full disk has deleted", held - lone.ShardsOn(Full), 1);
    }

    private sealed class FillingDisk(string folder) : DiskWrapper(new FileDisk())
    {
        private const long TotalBytes = 100L << 30;

        public bool IsFull { get; set; }

        public override DiskSpace Space(string path) => new(TotalBytes, TotalBytes / (IsFull && path == folder ? 25 : 2));
    }
}
