using Amazon.S3;
using Predastore.Cluster.Tests.Chaos;
using Predastore.Cluster.Tests.Harness;
using Predastore.Http.Admin;
using Xunit.Abstractions;

namespace Predastore.Cluster.Tests.Compression;

/// <summary>A conversion on three nodes that are killed in turn. <see cref="ServerConversionSpecs"/> is the short form.</summary>
public sealed class ClusterConversionSpecs(ITestOutputHelper output)
{
    private const int Ranges = 10_000, Batch = 50;

    [SkippableFact]
    public async Task Ranges_should_be_right_before_during_and_after_a_conversion_with_kills()
    {
        ChaosOptions.RequireLong();
        ClusterShape shape = ClusterShape.Three with
        {
            Hocon = "predastore.maintenance { bytes-per-second-idle = 1MiB, bytes-per-second-busy = 1MiB }",
            Environment = new Dictionary<string, string> { ["MINIO_COMPRESSION_ENABLE"] = "off" },
        };
        await ServerHosts.RunAsync(shape, output, async cluster =>
        {
            (var admin, var objects) = (cluster.Admin, new RangedObjects());
            AmazonS3Client[] clients = [.. cluster.Nodes.Select(cluster.KeepAliveClient)];
            await objects.PutAsync(clients[0], 96);
            await objects.CheckAsync(clients[1], Ranges);
            foreach (string bucket in (string[])[RangedObjects.Bucket, RangedObjects.CopyBucket])
                await admin.AdminAsync("compression", "set", "--mode", "on", "--bucket", bucket);
            output.WriteLine(await admin.AdminAsync("compression", "convert", "--yes", "--no-wait"));

            int during = 0;
            foreach (int node in cluster.Nodes)
            {
                int other = (node % 3) + 1;
                await ReadUntilAsync(other, now => now.Objects >= node * objects.DataRows / 5);
                Assert.Equal(ConversionStatus.Running, (await cluster.StatusAsync(other)).Conversion!.State);
                await cluster.KillAsync(node);
                await ReadUntilAsync(other, now => now.PausedBecause is not null && during >= node * Ranges / 3);
                await cluster.RestartAsync(node);
            }

            await ReadUntilAsync(1, now => now.State == ConversionStatus.Done);
            Assert.Equal(objects.DataRows, (await cluster.StatusAsync()).Conversion!.Objects);
            await objects.CheckAsync(clients[2], Ranges);
            output.WriteLine($"{during} ranges during the conversion. {await admin.AdminAsync("compression", "status")}");
            await Holds.DivergedReplicaSpecs.RequireAgreementAsync(cluster);

            Task ReadUntilAsync(int node, Func<ConversionStatus, bool> isReached) => Wait.UntilAsync(
                async () =>
                {
                    await objects.CheckAsync(clients[node - 1], Batch);
                    during += Batch;
                    return (await cluster.TryStatusAsync(node))?.Conversion is { } now && isReached(now);
                },
                Administrator.Limit, "progress of the conversion");
        });
    }
}
