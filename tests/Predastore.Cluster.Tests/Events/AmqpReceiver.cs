using System.Diagnostics;
using Predastore.Http.Admin.Events;
using RabbitMQ.Client;

namespace Predastore.Cluster.Tests.Events;

/// <summary>A real RabbitMQ with one queue. It fails by having no queue for the routing key.</summary>
internal sealed class AmqpReceiver : Receiver
{
    private const string Queue = "events";

    private readonly BrokerProcess _broker = new();
    private readonly BrokerProcess _names = new();

    public override EventTarget Target => new("amqp", "amqp", $"amqp://{_broker.Host}:15673") { Exchange = "amq.direct", Topic = "s3", User = "store", Secret = "password" };

    private string Config => Path.Combine(_broker.Folder, "rabbitmq.conf");

    /// <summary>Sets the part of the memory above which the broker raises its alarm.</summary>
    public async Task LimitMemoryAsync(string fraction)
    {
        using Process control = Process.Start(Program("rabbitmqctl", "-q", "set_vm_memory_high_watermark", fraction))!;
        await control.WaitForExitAsync().WaitAsync(TimeSpan.FromMinutes(2));
        Assert.Equal(0, control.ExitCode);
    }

    public override Task FailDuringAsync(Func<Task> during) => UseAsync(async channel =>
    {
        await channel.QueueUnbindAsync(Queue, Target.Exchange!, Target.Topic!);
        await during();
        await channel.QueueBindAsync(Queue, Target.Exchange!, Target.Topic!);
    });

    public override async ValueTask DisposeAsync()
    {
        await _broker.DisposeAsync();
        await _names.DisposeAsync();
    }

    public async Task UseAsync(Func<IChannel, Task> use)
    {
        var factory = new ConnectionFactory { Uri = new(Target.Address!), UserName = Target.User!, Password = Target.Secret! };
        await using IConnection connection = await factory.CreateConnectionAsync();
        await using IChannel channel = await connection.CreateChannelAsync();
        await use(channel);
    }

    protected override async Task OpenAsync()
    {
        // Erlang would start a name server that outlives the test.
        await _names.StartAsync(
            new ProcessStartInfo(BrokerProcess.Find("/usr/bin/epmd"), ["-d", "-address", "127.0.0.1", "-port", "14369"]),
                "epmd running");
        await File.WriteAllLinesAsync(Config,
            [$"listeners.tcp.1 = {_broker.Host}:15673", $"default_user = {Target.User}", $"default_pass = {Target.Secret}"]);
        await _broker.StartAsync(Program("rabbitmq-server"), "completed with");
        await UseAsync(async channel =>
        {
            await channel.QueueDeclareAsync(Queue, durable: true, exclusive: false, autoDelete: false);
            await channel.QueueBindAsync(Queue, Target.Exchange!, Target.Topic!);
        });
    }

    protected override Task CatchUpAsync() => UseAsync(async channel =>
    {
        while (await channel.BasicGetAsync(Queue, autoAck: true) is { } message)
            Take(message.Body.Span);
    });

    private ProcessStartInfo Program(string name, params string[] args)
        => new(BrokerProcess.Find("/usr/lib/rabbitmq/bin/" + name), args)
    {
        Environment =
        {
            ["HOME"] = _broker.Folder, ["RABBITMQ_MNESIA_BASE"] = _broker.Folder, ["RABBITMQ_LOG_BASE"] = _broker.Folder,
            ["RABBITMQ_CONFIG_FILE"] = Config, ["RABBITMQ_NODENAME"] = "events@localhost", ["RABBITMQ_DIST_PORT"] = "25673",
            ["ERL_EPMD_PORT"] = "14369", ["RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS"] = "-kernel inet_dist_use_interface {127,0,0,1}",
        },
    };
}
