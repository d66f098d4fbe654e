using System.Collections.Concurrent;
using System.Net.Mime;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Predastore.Actors.Events;
using Predastore.Actors.Metadata;
using RabbitMQ.Client;
using RabbitMQ.Client.Exceptions;

namespace Predastore.Host.Features.Events;

/// <summary>
/// Publishes persistent messages by AMQP 0.9.1. The broker confirms each one. A message that reaches no queue counts as failed,
/// unless the target drops those.
/// </summary>
/// <remarks>
/// During an alarm the broker stops reading, and takes what was published when the alarm ends. So the sink keeps its
/// connection, publishes nothing meanwhile, and answers the next attempt for a message with the fate of the first.
/// </remarks>
internal sealed class AmqpSink(IConnection connection, IChannel channel, Socket socket, TargetRow target) : IEventSink
{
    private static readonly TimeSpan CloseTimeout = TimeSpan.FromSeconds(1);

    private readonly ConcurrentDictionary<string, Task> _published = new(StringComparer.Ordinal);
    private readonly CancellationTokenSource _closing = new();

    // Has the broker's reason while it blocks the connection.
    private volatile TaskCompletionSource<string> _blocked = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public int MessagesMax => 128;

    public static async Task<IEventSink> OpenAsync(TargetAccess target, CancellationToken cancel)
    {
        var factory = new ConnectionFactory { AutomaticRecoveryEnabled = false, RequestedConnectionTimeout = TargetAccess.Timeout / target.Address.Servers.Count };
        if (target.Address.Servers[0].AbsolutePath is { Length: > 1 } path)
            factory.VirtualHost = Uri.UnescapeDataString(path[1..]);
        if (target.Row.User.Length > 0)
            (factory.UserName, factory.Password) = (target.Row.User, target.Secrets.Secret);
        SetOptions(factory, target.Address.AmqpOptions);

        // The library tries the servers in turn, so the last socket is that of the connection.
        Socket? socket = null;
        factory.SocketFactory = family =>
        {
            ITcpClient client = ConnectionFactoryBase.DefaultSocketFactory(family);
            socket = client.Client;
            return client;
        };
        IConnection connection = await factory.CreateConnectionAsync(
            target.Address.Servers.Select(server => new AmqpTcpEndpoint(server.IdnHost, server.Port, TlsOf(target, server))), TargetAccess.ClientName, cancel);
        try
        {
            if (target.Row is { Declare: { } declare, Exchange: var name })
            {
                // The exchange may exist with other attributes, or the user may only publish to it. Both do no harm.
                await AskAsync(
                    connection, own => own.ExchangeDeclareAsync(
                        name, declare.Type, declare.Durable, declare.AutoDelete, cancellationToken: cancel),
                    cancel);
            }

            var confirmed = new CreateChannelOptions(publisherConfirmationsEnabled: true, publisherConfirmationTrackingEnabled: true);
            var sink = new AmqpSink(connection, await connection.CreateChannelAsync(confirmed, cancel), socket!, target.Row);
            connection.ConnectionBlockedAsync += (_, alarm) => Task.FromResult(sink._blocked.TrySetResult(alarm.Reason));
            connection.ConnectionUnblockedAsync += (_, _) => sink.UnblockAsync();
            connection.ConnectionShutdownAsync += (_, _) => sink.UnblockAsync();
            return sink;
        }
        catch
        {
            await connection.DisposeAsync();
            throw;
        }
    }

    public async Task SendAsync(EventMessage message, CancellationToken cancel)
    {
        Task<string> blocked = _blocked.Task;
        if (!_published.TryGetValue(message.Id, out Task? published) && !blocked.IsCompleted)
        {
            // Nobody asks again for an event that the outbox has dropped meanwhile.
            if (_published.Count > 2 * MessagesMax)
                _published.Clear();
            _published[message.Id] = published = PublishAsync(message, _closing.Token);
        }

        if (published is null || await Task.WhenAny(published, blocked).WaitAsync(cancel) != published)
            throw new TargetBusyException($"the broker blocks publishing until its resource alarm clears: {await blocked}");
        _published.TryRemove(message.Id, out _);
        await published;
    }

    public async Task CheckAsync(CancellationToken cancel)
    {
        string name = target.Exchange;
        if (name.Length > 0
            && await AskAsync(connection, own => own.ExchangeDeclarePassiveAsync(name, cancel), cancel) == Constants.NotFound)
        {
            throw new IOException($"the broker has no exchange {name}; " + (target.Declare is null
                ? "create it, or give its exchange_type"
                : "it refuses to create one of this type for this user"));
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _closing.CancelAsync();

        // A blocked broker never answers the goodbye, and the library then leaves its socket open.
        await connection.AbortAsync().WaitAsync(CloseTimeout).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        socket.Close(timeout: 0);
        await using (channel)
            await connection.DisposeAsync();
        _closing.Dispose();
    }

    private static void SetOptions(ConnectionFactory factory, IReadOnlyDictionary<string, ushort> options)
    {
        if (options.TryGetValue("heartbeat", out ushort seconds))
            factory.RequestedHeartbeat = TimeSpan.FromSeconds(seconds);
        if (options.TryGetValue("connection_timeout", out ushort ms) && ms > 0)
            factory.RequestedConnectionTimeout = TimeSpan.FromMilliseconds(ms);
        if (options.TryGetValue("channel_max", out ushort channels))
            factory.RequestedChannelMax = channels;
    }

    // A refusal closes the channel, so the request gets its own. Returns the broker's reply code.
    private static async Task<ushort> AskAsync(IConnection connection, Func<IChannel, Task> ask, CancellationToken cancel)
    {
        await using IChannel own = await connection.CreateChannelAsync(cancellationToken: cancel);
        try
        {
            await ask(own);
            return Constants.ReplySuccess;
        }
        catch (OperationInterruptedException error) when (error.ShutdownReason?.ReplyCode
            is Constants.NotFound or Constants.AccessRefused or Constants.PreconditionFailed)
        {
            return error.ShutdownReason.ReplyCode;
        }
    }

    private Task UnblockAsync()
    {
        if (_blocked.Task.IsCompleted)
            _blocked = new(TaskCreationOptions.RunContinuationsAsynchronously);
        return Task.CompletedTask;
    }

    private async Task PublishAsync(EventMessage message, CancellationToken cancel)
    {
        var properties = new BasicProperties { Persistent = true, MessageId = message.Id, ContentType = MediaTypeNames.Application.Json };
        if (message.Route is (string bucket, string name))
            properties.Headers = new Dictionary<string, object?> { ["minio-bucket"] = bucket, ["minio-event"] = name };
        try
        {
            await channel.BasicPublishAsync(
                target.Exchange, target.Topic, mandatory: !target.DropUnrouted, properties, message.Body, cancel);
        }
        catch (PublishException error) when (error.IsReturn)
        {
            string wanted = target.Topic.Length > 0 ? $"the routing key {target.Topic}" : $"the exchange {target.Exchange}";
            throw new IOException($"the broker has no queue for {wanted}; declare the queue, or bind one to the exchange");
        }
        catch (OperationInterruptedException error) when (error.ShutdownReason is { } reason)
        {
            throw new IOException($"the channel to the broker was closed: {reason.ReplyText}");
        }
    }

    private static SslOption TlsOf(TargetAccess target, Uri server) => new(server.IdnHost, enabled: target.Address.UsesTls)
    {
        CertificateValidationCallback = (_, certificate, presented, errors) => Check(target, certificate, presented, errors) is var left and not SslPolicyErrors.None
            ? throw new AuthenticationException($"the certificate of {server.Host} is not trusted ({left}); check the address and --target-ca")
            : true,
    };

    // The library takes no chain policy. So the system checks the name, and the chain is built again with the target's authorities.
    private static SslPolicyErrors Check(TargetAccess target, X509Certificate? certificate, X509Chain? presented, SslPolicyErrors errors)
    {
        if (target.Trust() is not { } trust || presented is null || certificate is not X509Certificate2 leaf)
            return errors;
        trust.ExtraStore.AddRange(presented.ChainPolicy.ExtraStore);
        foreach (Oid purpose in presented.ChainPolicy.ApplicationPolicy)
            trust.ApplicationPolicy.Add(purpose);
        using var chain = new X509Chain { ChainPolicy = trust };
        return chain.Build(leaf) ? errors & ~SslPolicyErrors.RemoteCertificateChainErrors : errors | SslPolicyErrors.RemoteCertificateChainErrors;
    }
}
