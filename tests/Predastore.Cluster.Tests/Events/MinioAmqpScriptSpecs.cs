using System.Text.Json.Nodes;
using Predastore.Cluster.Tests.Harness;
using RabbitMQ.Client;
using static Predastore.Cluster.Tests.Events.MinioScriptSpecs;

namespace Predastore.Cluster.Tests.Events;

/// <summary>As <see cref="MinioScriptSpecs"/>, with a real RabbitMQ.</summary>
/// <remarks>Only one RabbitMQ can run at a time, so these tests take turns with <see cref="EventTargetSpecs"/>.</remarks>
[Collection(SharedCluster.Name)]
public sealed class MinioAmqpScriptSpecs
{
    [SkippableTheory]
    [InlineData(false)]
    [InlineData(true)]
    [Trait("Tier", "Long")]
    public async Task Script_for_RabbitMQ_should_work_unchanged(bool isMinio)
    {
        using var store = new ScriptedStore();
        await using var broker = (AmqpReceiver)await Receiver.StartAsync("amqp");
        string url = broker.Target.Address!.Replace("://", "://store:password@");
        await store.StartAsync(isMinio, new()
        {
            ["MINIO_NOTIFY_AMQP_ENABLE"] = "on",
            ["MINIO_NOTIFY_AMQP_URL"] = url,
            ["MINIO_NOTIFY_AMQP_EXCHANGE"] = "amq.headers",
            ["MINIO_NOTIFY_AMQP_EXCHANGE_TYPE"] = "headers",
            ["MINIO_NOTIFY_AMQP_DURABLE"] = "on",
        });
        await broker.UseAsync(async channel =>
        {
            await BindAsync(channel, "photos", "amq.headers", new()
            {
                ["x-match"] = "all",
                ["minio-bucket"] = "photos",
                ["minio-event"] = "s3:ObjectCreated:Put",
            });
            await store.RunAsync($"""
                mc admin config set store notify_amqp:new url='{url}/?heartbeat=30' exchange=new exchange_type=fanout \
                    durable=on internal=false
                """);
            await store.RestartAsync("_:amqp", "new:amqp");

            // No queue wants these events, which must not hold up the next one. MinIO declares an exchange for its first event.
            await store.RunAsync("""
                echo text > a
                for bucket in other photos; do
                    mc mb store/$bucket
                    mc event add store/$bucket arn:minio:sqs::_:amqp --event put
                    mc event add store/$bucket arn:minio:sqs::new:amqp --event put
                done
                mc cp a store/other/a
                """);
            await Wait.UntilAsync(() => HasExchangeAsync(broker, "new"), OneServer.Limit, "the exchange");
            await channel.ExchangeDeclareAsync("new", ExchangeType.Fanout, durable: true);
            await BindAsync(channel, "all", "new", []);
            await store.RunAsync("mc cp a store/photos/a");

            Assert.Equal([Put], await ReadUpToPutAsync(channel, "photos"));
            Assert.Empty((await ReadUpToPutAsync(channel, "all")).Except([Put, "s3:ObjectCreated:Put other/a"]));
        });
    }

    private static async Task BindAsync(IChannel channel, string queue, string exchange, Dictionary<string, object?> headers)
    {
        await channel.QueueDeclareAsync(queue, durable: true, exclusive: false, autoDelete: false);
        await channel.QueueBindAsync(queue, exchange, "", headers);
    }

    private static async Task<bool> HasExchangeAsync(AmqpReceiver broker, string name)
        => await Record.ExceptionAsync(() => broker.UseAsync(channel => channel.ExchangeDeclarePassiveAsync(name))) is null;

    private static async Task<List<string>> ReadUpToPutAsync(IChannel channel, string queue)
    {
        List<string> read = [];
        await Wait.UntilAsync(HasPutAsync, OneServer.Limit, $"the event in the queue {queue}");
        return read;

        async Task<bool> HasPutAsync()
        {
            while (await channel.BasicGetAsync(queue, autoAck: true) is { } message)
                read.Add(Describe(JsonNode.Parse(message.Body.Span)));
            return read.Contains(Put);
        }
    }
}
