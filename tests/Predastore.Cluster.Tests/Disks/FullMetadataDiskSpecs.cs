using System.Net;
using Amazon.S3;
using Predastore.Cluster.Tests.Harness;

namespace Predastore.Cluster.Tests.Disks;

/// <summary>A single server whose data disk has room, and whose <c>--metadata-dir</c> has none.</summary>
public sealed class FullMetadataDiskSpecs
{
    [SkippableFact]
    public async Task Server_should_be_down_while_its_metadata_disk_refuses_uploads()
    {
        DiskCluster.RequireMounts();
        using var server = new OneServer();
        SmallDisk ssd = server.Mount("ssd", DiskCluster.DiskBytes);
        await server.StartAsync(server["data"], "--metadata-dir", server["ssd"]);
        await server.Hosts.ConfirmKeyAsync();
        using AmazonS3Client s3 = server.Client();
        await s3.PutBucketAsync("data");

        ssd.FillUp(leftBytes: 1 << 20);
        await server.WaitForAsync("status --json", "The metadata disk of node 1 is full");

        Assert.Contains("health: down", await server.TypeAsync("status", exit: null));
        Assert.Equal(HttpStatusCode.InsufficientStorage, (await Assert.ThrowsAnyAsync<AmazonS3Exception>(PutAsync)).StatusCode);
        ssd.Free();
        await server.WaitForAsync("status", "health: ok");
        await PutAsync();

        Task PutAsync() => s3.PutObjectAsync(new() { BucketName = "data", Key = "key", ContentBody = "text" });
    }
}
