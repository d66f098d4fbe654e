using Amazon.S3;
using Predastore.Cluster.Tests.Disks;
using Predastore.Cluster.Tests.Harness;
using Predastore.Cluster.Tests.Maintenance;
using Xunit.Abstractions;

namespace Predastore.Cluster.Tests.Sweep;

/// <summary>Another program takes the last block of every disk, again and again, and leaves stray files everywhere.</summary>
public sealed class NoSpaceSpecs(ITestOutputHelper output)
{
    private const int Kept = 10;

    private readonly ObjectSet _objects = new(40, 1 << 20);

    [SkippableFact]
    public Task Full_disk_should_serve_reads_restart_and_be_freed_by_deletes() => RunAsync(StoreLayout.OneDisk);

    [SkippableTheory]
    [InlineData(StoreLayout.FourDisks)]
    [InlineData(StoreLayout.ThreeNodes)]
    [Trait("Tier", "Long")]
    public Task Full_disks_should_serve_reads_restart_and_be_freed_by_deletes(string layout)
    {
        return RunAsync(layout);
    }

    private static void AddStrayFiles(string root)
    {
        foreach (string directory in Directory.GetDirectories(root, "*", SearchOption.AllDirectories).Append(root))
        {
            Directory.CreateDirectory(Path.Combine(directory, "@eaDir"));
            foreach (string name in (string[])[".DS_Store", "._000004.log", "Thumbs.db", "@eaDir/index"])
                File.WriteAllBytes(Path.Combine(directory, name), [5, 5, 5, 5, 5, 5, 5, 5]);
        }
    }

    private async Task RunAsync(string layout)
    {
        DiskCluster.RequireMounts();
        using StoreLayout store = await StoreLayout.CreateAsync(layout);
        List<SmallDisk> disks = [.. store.Directories.Select(directory => SmallDisk.Mount(directory, DiskCluster.DiskBytes))];
        try
        {
            await CheckAsync(store, () => disks.ForEach(disk => disk.FillUp()));
        }
        finally
        {
            disks.ForEach(disk => disk.Dispose());
            output.WriteLine(store.Hosts.Tails);
        }
    }

    private async Task CheckAsync(StoreLayout store, Action fill)
    {
        await store.StartAsync();
        using (AmazonS3Client first = store.Client())
        {
            await first.PutBucketAsync(ObjectSet.Bucket);
            await _objects.PutAllAsync([first], atOnce: 2);
            store.Directories.ToList().ForEach(AddStrayFiles);
            await WriteToFullJournalAsync(first);
        }

        await store.Hosts.KillAllAsync();
        fill();
        await store.StartAsync();
        using AmazonS3Client s3 = store.Client();
        await WriteToFullJournalAsync(s3);
        AmazonS3Exception refused = await Assert.ThrowsAnyAsync<AmazonS3Exception>(() => _objects.PutAsync(s3, _objects.Count));
        Assert.True((int)refused.StatusCode is 503 or 507, refused.Message);

        for (int number = Kept; number < _objects.Count; number++)
            await s3.DeleteObjectAsync(ObjectSet.Bucket, ObjectSet.Key(number));
        await Wait.UntilAsync(
            async () => await Record.ExceptionAsync(() => _objects.PutAsync(s3, Kept)) is null, StoreLayout.Limit, "a write");
        for (int number = 0; number <= Kept; number++)
            await _objects.ReadAsync(s3, number);

        // Long keys, so that the journal needs new blocks.
        async Task WriteToFullJournalAsync(AmazonS3Client client)
        {
            for (int key = 0; key < 40; key++)
            {
                fill();
                await client.DeleteObjectAsync(ObjectSet.Bucket, $"{key}".PadLeft(1000, 'x'));
            }

            await _objects.ReadAllAsync([client], atOnce: 2);
        }
    }
}
