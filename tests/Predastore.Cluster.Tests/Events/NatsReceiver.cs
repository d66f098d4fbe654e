using System.Diagnostics;
using NATS.Client.Core;
using NATS.Client.JetStream;
using NATS.Client.JetStream.Models;
using Predastore.Http.Admin.Events;

namespace Predastore.Cluster.Tests.Events;

/// <summary>A real nats-server with one stream in files. It fails by kill -9.</summary>
internal sealed class NatsReceiver : Receiver
{
    private readonly BrokerProcess _broker = new();
    private ulong _read;

    public override EventTarget Target => new("nats", "nats", $"nats://{_broker.Host}:14222") { Topic = "s3.events", User = "store", Secret = "a password" };

    public override async Task FailDuringAsync(Func<Task> during)
    {
        await _broker.KillAsync();
        await during();
        await RunAsync();
    }

    public override ValueTask DisposeAsync() => _broker.DisposeAsync();

    public NatsConnection Connect() => new(new NatsOpts
    {
        Url = Target.Address!, AuthOpts = new NatsAuthOpts { Username = Target.User, Password = Target.Secret },
        ConnectTimeout = TimeSpan.FromMinutes(1), RequestTimeout = TimeSpan.FromMinutes(1),
    });

    protected override async Task OpenAsync()
    {
        await File.WriteAllTextAsync(Path.Combine(_broker.Folder, "users.conf"), $$"""
            authorization { users = [
              {user: {{Target.User}}, password: "{{Target.Secret}}"}
              {user: mute, password: "{{Target.Secret}}", permissions: {publish: other} }
              {user: deaf, password: "{{Target.Secret}}", permissions: {subscribe: other} }
            ] }
            """);
        await RunAsync();
        await using NatsConnection connection = Connect();
        await new NatsJSContext(connection).CreateStreamAsync(new StreamConfig("events", [Target.Topic!]));
    }

    protected override async Task CatchUpAsync()
    {
        await using NatsConnection connection = Connect();
        INatsJSStream stream = await new NatsJSContext(connection).GetStreamAsync("events");
        while (_read < stream.Info.State.LastSeq)
            Take((await stream.GetAsync(new StreamMsgGetRequest { Seq = ++_read })).Message.Data.Span);
    }

    private Task RunAsync() => _broker.StartAsync(
        new ProcessStartInfo(
            BrokerProcess.Find("/usr/sbin/nats-server"),
                ["-js", "-sd", _broker.Folder, "-a", _broker.Host, "-p", "14222", "-c", "users.conf"]),
        "Server is ready");
}
