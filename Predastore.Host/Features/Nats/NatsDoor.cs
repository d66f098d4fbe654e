using System.Text.Json;
using System.Threading.Channels;
using Microsoft.Extensions.Logging;
using NATS.Client.Core;
using Predastore.Actors.Hosting;
using Predastore.Actors.Metadata;
using Predastore.Host.Config;
using Predastore.Http.Protocol;
using Predastore.Http.Server;

namespace Predastore.Host.Features.Nats;

/// <summary>Answers the requests of <c>[nats]</c>. A node is in the queue group only while it is ready.</summary>
/// <param name="settings">The broker and the key.</param>
/// <param name="door">The gate.</param>
/// <param name="endpoint">Where links lead.</param>
/// <param name="log">Hears of each connection.</param>
internal sealed partial class NatsDoor(SettingValues settings, InnerDoor door, Uri endpoint, ILogger log)
{
    // For each subject. Further requests are refused at once.
    private const int AtOnce = 8, WaitingMax = 128;

    private const int LinesInMinuteMax = 10;

    // A broker may allow 64 MiB, and each request holds its answer in memory.
    private const int PayloadBytesMax = 8 << 20;

    private static readonly TimeSpan Look = TimeSpan.FromSeconds(1), Patience = TimeSpan.FromSeconds(10);

    private static readonly NatsAnswer Busy = NatsAnswer.Refusal(
        503, "SlowDown", "This node is overloaded and did not execute the request. Retry in a second.");

    // Clients can cause these lines.
    private readonly LineBudget _lines = new(TimeProvider.System, LinesInMinuteMax);

    public Job Job => Job.Loop("connection to NATS", JobEffects.ContactsOthers, RunAsync);

    private async Task RunAsync(CancellationToken cancel)
    {
        while (true)
        {
            while (!door.IsReady)
                await Task.Delay(Look / 10, cancel);
            try
            {
                await using var connection = new NatsConnection(Options());
                await ServeAsync(connection, cancel);
            }
            catch (Exception error) when (error is NatsException or IOException or TimeoutException or InvalidDataException)
            {
                throw new ExpectedFault(error.GetBaseException().Message);
            }
        }
    }

    // Returns when the node is not ready, and throws when the broker is away or refuses. Either way the requests under way end
    // first.
    private async Task ServeAsync(NatsConnection connection, CancellationToken cancel)
    {
        string? refusal = null;
        connection.ServerError += (_, said) =>
        {
            // The broker stays connected after a permissions violation, and the other subjects still work.
            if (said.Kind != NatsServerErrorKind.PermissionsViolation)
                refusal = said.Error;
            else if (MayLog())
                LogDenied(log, SafeText.Line(said.Error), settings.Of(NodeSetting.NatsPrefix));
            return ValueTask.CompletedTask;
        };
        await connection.ConnectAsync().AsTask().WaitAsync(Patience, cancel);
        List<INatsSub<byte[]>> subscriptions = [];
        List<Task> serving = [];
        try
        {
            foreach (string subject in NatsRequests.Subjects.Keys)
            {
                INatsSub<byte[]> one = await connection.SubscribeCoreAsync<byte[]>(
                    $"{settings.Of(NodeSetting.NatsPrefix)}.{subject}", settings.Of(NodeSetting.NatsQueue),
                    cancellationToken: CancellationToken.None);
                subscriptions.Add(one);
                serving.Add(ServeSubjectAsync(connection, subject, one));
            }

            LogConnected(log, settings.Of(NodeSetting.NatsPrefix));
            while (door.IsReady)
            {
                await Task.Delay(Look, cancel);
                if (connection.ConnectionState != NatsConnectionState.Open)
                    throw new IOException(
                        refusal is null ? "the connection to the broker is lost" : $"the broker reports: {refusal}");
                if (Interlocked.Exchange(ref refusal, null) is { } said && MayLog())
                    LogSaid(log, SafeText.Line(said));
                if (serving.Find(task => task.IsCompleted) is { } ended)
                    await ended;
            }
        }
        finally
        {
            foreach (INatsSub<byte[]> one in subscriptions)
                await one.DisposeAsync();
            await Task.WhenAll(serving).WaitAsync(Patience, CancellationToken.None)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task ServeSubjectAsync(NatsConnection connection, string subject, INatsSub<byte[]> subscription)
    {
        var waiting = Channel.CreateBounded<NatsMsg<byte[]>>(WaitingMax);
        Task working = Parallel.ForEachAsync(
            waiting.Reader.ReadAllAsync(), new ParallelOptions { MaxDegreeOfParallelism = AtOnce }, async (message, _) =>
            {
                using var limit = new CancellationTokenSource(Patience);
                NatsAnswer answer = await AnswerAsync(subject, message.Data ?? [], PayloadMax(connection), limit.Token);
                await ReplyAsync(connection, subject, message, answer);
            });
        try
        {
            await foreach (NatsMsg<byte[]> message in subscription.Msgs.ReadAllAsync())
            {
                if (!waiting.Writer.TryWrite(message))
                    await ReplyAsync(connection, subject, message, Busy);
            }
        }
        finally
        {
            waiting.Writer.Complete();
            await working;
        }
    }

    private static int PayloadMax(NatsConnection connection)
        => Math.Min(connection.ServerInfo?.MaxPayload ?? 1 << 20, PayloadBytesMax);

    // Never throws: one request must not end the connection that all share.
    private async Task ReplyAsync(NatsConnection connection, string subject, NatsMsg<byte[]> message, NatsAnswer answer)
    {
        try
        {
            byte[] bytes = Bytes(answer);
            if (bytes.Length > PayloadMax(connection))
                bytes = Bytes(
                    NatsAnswer.Refusal(413, "EntityTooLarge", "The response exceeds the broker's max_payload."));
            using var sending = new CancellationTokenSource(Patience);
            if (message.ReplyTo is { Length: > 0 })
                await message.ReplyAsync(bytes, cancellationToken: sending.Token);
        }
        catch (Exception error)
        {
            if (MayLog())
                LogFailed(log, subject, error);
        }

        static byte[] Bytes(NatsAnswer answer) => JsonSerializer.SerializeToUtf8Bytes(answer, NatsJson.Default.NatsAnswer);
    }

    private async Task<NatsAnswer> AnswerAsync(string subject, byte[] payload, int payloadMax, CancellationToken cancel)
    {
        try
        {
            NatsRequest request = NatsRequests.Read(subject, payload);
            return await door.FindKeyAsync(settings.Of(NodeSetting.NatsKeyId), cancel) is { } key
                ? await new NatsOperations(door, key, endpoint, ServiceTables.NatsUsesTls(settings), payloadMax)
                    .RunAsync(subject, request, cancel)
                : NatsAnswer.Refusal(403, "InvalidAccessKeyId", "The access_key_id of [nats] is unknown, disabled or expired.");
        }
        catch (FormatException error)
        {
            return NatsAnswer.Refusal(400, "InvalidRequest", error.Message);
        }
        catch (S3Exception error)
        {
            return NatsAnswer.Refusal(error.Error.Status, error.Error.Code, error.Error.Message);
        }
        catch (Exception error) when (error is StoreException or IOException or OperationCanceledException)
        {
            return NatsAnswer.Refusal(
                503, "ServiceUnavailable", $"The request did not complete, but may have taken effect: {error.Message}");
        }
        catch (Exception error)
        {
            if (MayLog())
                LogFailed(log, subject, error);
            return NatsAnswer.Refusal(
                500, "InternalError", "The request failed, but may have taken effect. See the node's log.");
        }
    }

    private bool MayLog()
    {
        bool taken = _lines.TryTake(out int left);
        if (taken && left > 0)
            LogLeftOut(log, left);
        return taken;
    }

    private NatsOpts Options() => new()
    {
        Name = Events.TargetAccess.ClientName,
        Url = string.Join(',', settings.Of(NodeSetting.NatsBrokers).Select(server => server.GetLeftPart(UriPartial.Authority))),
        AuthOpts = NatsLogin.Auth(settings),
        TlsOpts = NatsLogin.Tls(settings),

        // In this mode the library subscribes to an inbox only for its first request, and the node sends none.
        RequestReplyMode = NatsRequestReplyMode.SharedInbox,

        // The library drops nothing. Its queue is emptied at once, into that of the subject or with a refusal.
        SubPendingChannelCapacity = AtOnce,
        SubPendingChannelFullMode = BoundedChannelFullMode.Wait,
    };

    [LoggerMessage(Level = LogLevel.Warning, Message = "The NATS broker reports: {Said}. The node stays connected. "
        + "Its user needs permission to subscribe to {Prefix}.* and to publish to the reply subjects of the clients")]
    private static partial void LogDenied(ILogger log, string said, string prefix);

    [LoggerMessage(Level = LogLevel.Warning, Message = "The NATS broker reports: {Said}")]
    private static partial void LogSaid(ILogger log, string said);

    [LoggerMessage(Level = LogLevel.Warning, Message = "A request from NATS to {Subject} failed")]
    private static partial void LogFailed(ILogger log, string subject, Exception error);

    [LoggerMessage(Level = LogLevel.Warning, Message = "{Count} more warnings about NATS were suppressed")]
    private static partial void LogLeftOut(ILogger log, int count);

    [LoggerMessage(Level = LogLevel.Information, Message = "This node serves NATS requests on the subjects {Prefix}.*")]
    private static partial void LogConnected(ILogger log, string prefix);
}
