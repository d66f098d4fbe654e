using Amazon.S3.Model;
using Predastore.Cluster.Tests.Harness;
using Predastore.Http.Admin.Events;

namespace Predastore.Cluster.Tests.Events;

/// <summary>Real nodes, and each kind of target.</summary>
[Collection(SharedCluster.Name)]
public sealed class EventTargetSpecs(SharedCluster shared)
{
    [SkippableFact]
    [Trait("Tier", "Long")]
    public Task RabbitMQ_should_get_what_was_written_while_it_failed()
        => Target_should_get_what_was_written_while_it_failed("amqp");

    [SkippableTheory]
    [InlineData("webhook")]
    [InlineData("nats")]
    [InlineData("kafka")]
    public async Task Target_should_get_what_was_written_while_it_failed(string kind)
    {
        await using Receiver receiver = await Receiver.StartAsync(kind);
        ServerHosts cluster = shared.Cluster;
        var admin = new ClusterAdmin(cluster);
        string bucket = "events-" + kind;
        await cluster.RunAsync(async () =>
        {
            await cluster.Client().PutBucketAsync(bucket);
            await admin.UsageAsync();
            await admin.SetAsync(new TargetChange(receiver.Target));
            await admin.NotifyAsync(bucket, kind);
            await admin.WaitForAsync(kind, status => status.Waiting == 0);
            await receiver.FailDuringAsync(async () =>
            {
                foreach (int node in cluster.Nodes)
                    await cluster.Client(node).PutObjectAsync(new PutObjectRequest { BucketName = bucket, Key = "a b", ContentBody = new string('x', node) });

                // The clients of NATS and Kafka try for ten seconds before they fail.
                await admin.WaitForAsync(kind, status => status.Waiting == 3 && (status.LastError is not null || kind is "nats" or "kafka"));
            });
            await admin.WaitForAsync(kind, status => status.Waiting == 0);

            Assert.Equal([("a+b", 1), ("a+b", 2), ("a+b", 3)], (await receiver.ReadAsync()).Distinct().Select(arrival => (arrival.Key, arrival.Size)));
            await admin.RemoveAsync(new EventRequest(kind, Force: true));
        });
    }
}
