using Predastore.Cluster.Tests.Harness;
using Predastore.Http.Admin;
using Xunit.Abstractions;

namespace Predastore.Cluster.Tests.Disks;

/// <summary>A cluster file puts the replica of node 3 on a drive of its own.</summary>
public sealed class MetadataMountSpecs(ITestOutputHelper output)
{
    private const long DriveBytes = 1L << 30;

    [SkippableFact]
    [Trait("Tier", "Long")]
    public async Task Node_should_serve_without_its_metadata_drive_and_fill_only_a_mounted_one()
    {
        Skip.If(SmallDisk.WhyNot() is not null, "it needs the right to mount");
        using ServerHosts cluster = await ServerHosts.CreateAsync(ClusterShape.ThreeOfFile, output);
        cluster.Logs.ExpectDiskErrors();
        string db = cluster.Files.DbFolder(3);
        await cluster.RunAsync(async () =>
        {
            using (SmallDisk.Mount(db, DriveBytes))
            {
                Array.ForEach([1, 2, 3], node => cluster.StartNode(node));
                await UntilAsync(_ => File.Exists(Path.Combine(cluster.Files.StorageFolder(3), "metadata.place")));
            }

            await UntilAsync(status => status.Warns("until this drive or a new one works"));
            await cluster.KillAsync(3);
            await cluster.StartAllAsync();
            await cluster.Client(3).PutBucketAsync("without-a-replica");
            await UntilAsync(status => status.Warns($"mount it at {db}"));
            Assert.Empty(Directory.GetFileSystemEntries(db));

            using (SmallDisk.Mount(db, DriveBytes))
            {
                await UntilAsync(status => status.Raft.VotersReachable == 3);
                await cluster.KillAsync(3);
            }
        });

        Task UntilAsync(Func<ClusterStatus, bool> holds) => cluster.StatusAsync(1, holds, TimeSpan.FromMinutes(2));
    }
}
