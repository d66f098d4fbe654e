using Amazon.S3.Model;
using Predastore.Cluster.Tests.Harness;
using Xunit.Abstractions;

namespace Predastore.Cluster.Tests.Native;

/// <summary>Real nodes that may use only QUIC between them.</summary>
public sealed class QuicSpecs(ITestOutputHelper output)
{
    [SkippableFact]
    public async Task Object_should_travel_over_quic_and_survive_the_loss_of_a_node()
    {
        await using S3Cluster cluster = await S3Cluster.StartAsync(QuicOnly.Of(ClusterShape.Three), output);
        await cluster.RunAsync(async () =>
        {
            string text = string.Join(' ', Enumerable.Range(0, 1_000_000));
            await cluster.Client().PutBucketAsync("quic");
            await cluster.Client().PutObjectAsync(new() { BucketName = "quic", Key = "key", ContentBody = text });
            Assert.Equal(["QUIC", "QUIC"], (await cluster.StatusAsync()).Transports.Select(peer => peer.Kind.ToUpperInvariant()));

            await cluster.KillAsync(1);

            using GetObjectResponse read = await cluster.Client(2).GetObjectAsync("quic", "key");
            using var body = new StreamReader(read.ResponseStream);
            Assert.Equal(text, await body.ReadToEndAsync());
        });
    }
}
