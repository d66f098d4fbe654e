using NATS.Client.Core;
using NATS.Client.JetStream;
using NATS.Client.JetStream.Models;
using Predastore.Actors.Events;

namespace Predastore.Host.Features.Events;

/// <summary>Publishes events to JetStream. The stream confirms each one, and drops a repeat by its id.</summary>
/// <remarks>With core NATS, the server confirms only that it has received an event.</remarks>
internal sealed class NatsSink(NatsConnection connection, string subject, bool isCore, Task<string> refusal) : IEventSink
{
    private readonly NatsJSContext _streams = new(connection);

    public int MessagesMax => 256;

    public static async Task<IEventSink> OpenAsync(TargetAccess target)
    {
        string secret = target.Secrets.Secret;
        var refusals = new NatsRefusals(needsReplies: !target.Row.CoreNats);
        var connection = new NatsConnection(new NatsOpts
        {
            LoggerFactory = refusals,
            Name = TargetAccess.ClientName,
            Url = string.Join(',', target.Address.Servers.Select(server => server.GetLeftPart(UriPartial.Authority))),
            RequestTimeout = TargetAccess.Timeout,
            ConnectTimeout = TargetAccess.Timeout / target.Address.Servers.Count,
            AuthOpts = target.Row.User.Length > 0
                ? new NatsAuthOpts { Username = target.Row.User, Password = secret }
                : new NatsAuthOpts { Token = secret.Length > 0 ? secret : null },
            TlsOpts = !target.Address.UsesTls ? NatsTlsOpts.Default : new NatsTlsOpts
            {
                Mode = TlsMode.Require,
                ConfigureClientAuthentication = tls =>
                {
                    tls.CertificateChainPolicy = target.Trust();
                    return ValueTask.CompletedTask;
                },
            },
        });
        try
        {
            await connection.ConnectAsync();
            return new NatsSink(connection, target.Row.Topic, target.Row.CoreNats, refusals.First);
        }
        catch
        {
            await connection.DisposeAsync();
            throw;
        }
    }

    public async Task SendAsync(EventMessage message, CancellationToken cancel)
    {
        Task published = isCore ? PublishCoreAsync(message, cancel) : PublishAsync(message, cancel);
        if (await Task.WhenAny(refusal, published) == refusal || (isCore && refusal.IsCompleted))
        {
            throw new IOException($"the server reports: {await refusal}; "
                + $"the user must be allowed to publish to {subject}{(isCore ? "" : ", and to subscribe to _INBOX.>")}");
        }

        await published;
    }

    public ValueTask DisposeAsync() => connection.DisposeAsync();

    // The server works through a connection in order. So its PONG confirms the event, unless the library has reconnected.
    private async Task PublishCoreAsync(EventMessage message, CancellationToken cancel)
    {
        INatsServerInfo? server = connection.ServerInfo;
        NatsHeaders? headers = server is { HeadersSupported: true } ? new() { ["Nats-Msg-Id"] = message.Id } : null;
        await connection.PublishAsync(subject, message.Body, headers, cancellationToken: cancel);
        await connection.PingAsync(cancel);
        if ((connection.ServerInfo?.Id, connection.ServerInfo?.ClientId) != (server?.Id, server?.ClientId))
            throw new IOException("the connection to the server was interrupted");
    }

    private async Task PublishAsync(EventMessage message, CancellationToken cancel)
    {
        try
        {
            PubAckResponse answer = await _streams.PublishAsync(subject, message.Body, opts: new NatsJSPubOpts { MsgId = message.Id }, cancellationToken: cancel);
            if (answer.Error is not null || string.IsNullOrEmpty(answer.Stream))
                throw new IOException("JetStream did not store the event: "
                    + $"{answer.Error?.Description ?? "the response does not come from a stream"}");
        }
        catch (Exception error) when (error is NatsJSPublishNoResponseException or NatsNoRespondersException)
        {
            throw new IOException(
                $"no JetStream stream responded for the subject {subject}; check that a stream has this subject");
        }
    }
}
