using System.Diagnostics.CodeAnalysis;
using System.Net.NetworkInformation;
using System.Text;
using Predastore.Actors.Events;
using Predastore.Actors.Metadata;
using Predastore.Cluster.Tests.Harness;
using Predastore.Host.Features.Events;
using Predastore.Http.Admin.Events;
using Predastore.Shards.Crypto;

namespace Predastore.Cluster.Tests.Events;

/// <summary>Brokers that are there and do not take events. The operator must learn why, and the broker must not suffer.</summary>
/// <remarks>Only one RabbitMQ can run at a time, so these tests take turns with <see cref="EventTargetSpecs"/>.</remarks>
[SuppressMessage("Design", "CA1001", Justification = "xunit calls DisposeAsync.")]
[Collection(SharedCluster.Name)]
public sealed class BrokerTroubleSpecs : IAsyncLifetime
{
    private const short Produce = 0, InitProducerId = 22;
    private const int NotEnoughReplicas = 19, ClusterAuthorizationFailed = 31;

    private static readonly MasterKeys Masters = new(new MasterKey(new byte[MasterKey.SizeBytes]));
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(1);

    private readonly TargetLink _link = new(TargetAccess.Opener(Masters), TimeProvider.System);

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync() => await _link.DisposeAsync();

    [SkippableFact]
    [Trait("Tier", "Long")]
    public async Task Alarm_of_RabbitMQ_should_cost_one_connection_and_no_copy()
    {
        await using var broker = (AmqpReceiver)await Receiver.StartAsync("amqp");
        await broker.LimitMemoryAsync("0");
        for (int attempt = 0; attempt < 3; attempt++)
            Assert.Contains("low on memory", await SendAsync(broker.Target, "a"));
        Assert.Contains("low on memory", await SendAsync(broker.Target, "b"));
        Assert.Equal(1, Connections());

        await broker.LimitMemoryAsync("0.9");
        await Wait.UntilAsync(async () => await SendAsync(broker.Target, "a") is null, Limit, "the end of the alarm");
        Assert.Null(await SendAsync(broker.Target, "b"));
        Assert.Equal(["a", "b"], (await broker.ReadAsync()).Select(arrival => arrival.Key));

        await broker.LimitMemoryAsync("0");
        Assert.Contains("low on memory", await SendAsync(broker.Target, "c"));
        await _link.DisconnectAsync();
        await Wait.UntilAsync(() => Connections() == 0, TimeSpan.FromSeconds(10), "a closed socket");

        int Connections() => IPGlobalProperties.GetIPGlobalProperties().GetActiveTcpConnections().Count(
            one => one.State == TcpState.Established && $"{one.RemoteEndPoint}" == new Uri(broker.Target.Address!).Authority);
    }

    [SkippableTheory]
    [InlineData("mute", "Permissions Violation for Publish to \"s3.events\"")]
    [InlineData("deaf", "Permissions Violation for Subscription to \"_INBOX.")]
    public async Task User_of_NATS_without_a_right_should_be_told_which(string user, string reason)
    {
        await using Receiver broker = await Receiver.StartAsync("nats");
        Assert.Contains(reason, await SendAsync(broker.Target with { User = user }, "a"));
        Assert.Null(await SendAsync(broker.Target, "a"));
    }

    // Core NATS ignores such a message, and then answers the ping that would confirm it.
    [SkippableFact]
    public async Task Event_that_core_NATS_denies_should_never_count_as_delivered()
    {
        await using Receiver broker = await Receiver.StartAsync("nats");
        EventTarget core = broker.Target with { CoreNats = true };
        for (int attempt = 0; attempt < 20; attempt++)
            Assert.Contains("Permissions Violation for Publish", await SendAsync(core with { User = "mute" }, "denied"));
        Assert.Null(await SendAsync(core with { User = "deaf" }, "a"));
        await Wait.UntilAsync(async () => await broker.ReadAsync() is [{ Key: "a" }], Limit, "the event in the stream");
    }

    [SkippableTheory]
    [InlineData("webhook")]
    [InlineData("nats")]
    [InlineData("kafka")]
    public async Task Check_should_pass_while_the_target_runs(string kind)
    {
        TargetRow row;
        await using (Receiver broker = await Receiver.StartAsync(kind))
        {
            row = TargetRows.Read(broker.Target, Masters);
            Assert.Null(await _link.CheckAsync(row, default));
            await _link.DisconnectAsync();
        }

        Assert.Matches("(?i)refused|can not connect", await _link.CheckAsync(row, default));
    }

    [SkippableFact]
    [Trait("Tier", "Long")]
    public async Task Exchange_should_be_declared_only_if_it_is_missing_and_has_a_type()
    {
        await using Receiver broker = await Receiver.StartAsync("amqp");
        TargetRow missing = TargetRows.Read(broker.Target with { Exchange = "missing" }, Masters);
        Assert.Contains("no exchange missing", await _link.CheckAsync(missing, default));
        await _link.DisconnectAsync();

        // The exchange exists with another type, and has a reserved name.
        Assert.Null(await SendAsync(broker.Target with { Declare = new("fanout") }, "a"));
        await _link.DisconnectAsync();
        EventTarget fresh = broker.Target with { Exchange = "fresh", Topic = null, Declare = new("fanout") };
        Assert.Contains("no queue for the exchange fresh", await SendAsync(fresh, "b"));
        Assert.Contains("no queue for the exchange fresh", await SendAsync(fresh with { Declare = new("topic") }, "b"));
        Assert.Null(await SendAsync(fresh with { DropUnrouted = true }, "b"));
        Assert.Equal("a", Assert.Single(await broker.ReadAsync()).Key);
    }

    [SkippableFact]
    [Trait("Tier", "Long")]
    public async Task Kafka_with_too_few_replicas_should_be_named()
    {
        await using var broker = (KafkaReceiver)await Receiver.StartAsync("kafka");
        broker.Refuse(Produce, NotEnoughReplicas, times: 1000);
        Assert.Contains("min.insync.replicas", await SendAsync(broker.Target, "a"));
    }

    [Fact]
    public async Task Kafka_should_be_asked_to_drop_repeats_and_get_the_event_if_it_refuses_that()
    {
        await using var broker = (KafkaReceiver)await Receiver.StartAsync("kafka");
        broker.Refuse(InitProducerId, ClusterAuthorizationFailed, times: 1);
        Assert.Null(await SendAsync(broker.Target, "a"));
        Assert.Equal("a", Assert.Single(await broker.ReadAsync()).Key);
        Assert.Contains(InitProducerId, broker.Requests());
    }

    private async Task<string?> SendAsync(EventTarget target, string key)
    {
        TargetRow row = TargetRows.Read(target, Masters);
        byte[] body = Encoding.UTF8.GetBytes($$"""{"Records": [{"s3": {"bucket": {}, "object": {"key": "{{key}}"} } }]}""");
        return (await _link.SendAsync(row, [new EventMessage(key, key, body)], default))[0];
    }
}
