using NATS.Client.Core;
using NATS.Client.JetStream;
using NATS.Client.JetStream.Models;
using Predastore.Actors.Events;

namespace Predastore.Host.Features.Events;

/// <summary>Publishes events to JetStream. The stream confirms each one, and drops a repeat by its id.</summary>
internal sealed class NatsSink(NatsConnection connection, string subject, Task<string> refusal) : IEventSink
{
    private readonly NatsJSContext _streams = new(connection);

    public int MessagesMax => 256;

    public static async Task<IEventSink> OpenAsync(TargetAccess target)
    {
        string secret = target.Secrets.Secret;
        var connection = new NatsConnection(new NatsOpts
        {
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

        // The server tells of a missing right on the side, and the request would only time out.
        var refusal = new TaskCompletionSource<string>(TaskCreationOptions.RunContinuationsAsynchronously);
        connection.ServerError += (_, said) =>
        {
            if (said.Kind == NatsServerErrorKind.PermissionsViolation)
                refusal.TrySetResult(said.Error);
            return ValueTask.CompletedTask;
        };
        try
        {
            await connection.ConnectAsync();
            return new NatsSink(connection, target.Row.Topic, refusal.Task);
        }
        catch
        {
            await connection.DisposeAsync();
            throw;
        }
    }

    public async Task SendAsync(EventMessage message, CancellationToken cancel)
    {
        Task published = PublishAsync(message, cancel);
        if (await Task.WhenAny(published, refusal) != published)
        {
            throw new IOException($"the server reports: {await refusal}; "
                + $"the user must be allowed to publish to {subject}, and to subscribe to _INBOX.>");
        }

        await published;
    }

    public ValueTask DisposeAsync() => connection.DisposeAsync();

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
