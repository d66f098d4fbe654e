using System.Text.Json;
using Microsoft.Extensions.Logging;
using NATS.Client.Core;
using Predastore.Actors.Hosting;
using Predastore.Actors.Metadata;
using Predastore.Host.Config;
using Predastore.Http.Protocol;
using Predastore.Http.Server;
using Predastore.Shards;

namespace Predastore.Host.Nats;

/// <summary>Answers the requests of <c>[nats]</c>. A node is in the queue group only while it is ready.</summary>
/// <param name="table">The broker and the key.</param>
/// <param name="door">The gate.</param>
/// <param name="endpoint">Where links lead.</param>
/// <param name="log">Hears of each connection.</param>
internal sealed partial class NatsDoor(NatsTable table, InnerDoor door, Uri endpoint, ILogger log)
{
    // For each subject. What waits beyond that is dropped, and its client runs into his timeout.
    private const int AtOnce = 8, WaitingMax = 128;

    // A broker may allow 64 MiB, and each request holds its answer in memory.
    private const int PayloadBytesMax = 8 << 20;

    private static readonly TimeSpan Look = TimeSpan.FromSeconds(1), Patience = TimeSpan.FromSeconds(10);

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
            catch (Exception error) when (error is NatsException or IOException or TimeoutException)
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
            refusal = said.Error;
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
                    $"{table.Prefix}.{subject}", table.Queue, cancellationToken: CancellationToken.None);
                subscriptions.Add(one);
                serving.Add(Parallel.ForEachAsync(
                    one.Msgs.ReadAllAsync(CancellationToken.None), new ParallelOptions { MaxDegreeOfParallelism = AtOnce },
                    (message, _) => ReplyAsync(connection, subject, message)));
            }

            LogConnected(log, table.Prefix);
            while (door.IsReady)
            {
                await Task.Delay(Look, cancel);
                if (refusal is not null || connection.ConnectionState != NatsConnectionState.Open)
                    throw new IOException(
                        refusal is null ? "the connection to the broker is lost" : $"the broker says: {refusal}");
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

    private async ValueTask ReplyAsync(NatsConnection connection, string subject, NatsMsg<byte[]> message)
    {
        using var limit = new CancellationTokenSource(Patience);
        int payloadMax = Math.Min(connection.ServerInfo?.MaxPayload ?? 1 << 20, PayloadBytesMax);
        byte[] answer = Bytes(await AnswerAsync(subject, message.Data ?? [], payloadMax, limit.Token));
        if (answer.Length > payloadMax)
            answer = Bytes(NatsAnswer.Refusal(413, "EntityTooLarge", "The answer does not fit into max_payload of the broker."));
        using var sending = new CancellationTokenSource(Patience);
        if (message.ReplyTo is { Length: > 0 })
            await message.ReplyAsync(answer, cancellationToken: sending.Token);

        static byte[] Bytes(NatsAnswer answer) => JsonSerializer.SerializeToUtf8Bytes(answer, NatsJson.Default.NatsAnswer);
    }

    private async Task<NatsAnswer> AnswerAsync(string subject, byte[] payload, int payloadMax, CancellationToken cancel)
    {
        try
        {
            NatsRequest request = NatsRequests.Read(subject, payload);
            return await door.FindKeyAsync(table.KeyId, cancel) is { } key
                ? await new NatsOperations(door, key, endpoint, table.UsesTls, payloadMax).RunAsync(subject, request, cancel)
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
                503, "ServiceUnavailable", $"The request did not end, and may have been carried out: {error.Message}");
        }
    }

    // Reads the secret anew for each connection, so that it can change while the node runs.
    private NatsOpts Options()
    {
        string? secret = table.SecretFile is { } path ? TextFile.Read(path).Trim() : null;
        return new NatsOpts
        {
            Name = Events.TargetAccess.ClientName,
            Url = string.Join(',', table.Servers.Select(server => server.GetLeftPart(UriPartial.Authority))),
            AuthOpts = table.User is null
                ? new NatsAuthOpts { Token = secret }
                : new NatsAuthOpts { Username = table.User, Password = secret },
            TlsOpts = table.UsesTls ? new NatsTlsOpts { Mode = TlsMode.Require, CaFile = table.Ca } : NatsTlsOpts.Default,
            SubPendingChannelCapacity = WaitingMax,
            SubPendingChannelFullMode = System.Threading.Channels.BoundedChannelFullMode.DropWrite,
        };
    }

    [LoggerMessage(Level = LogLevel.Information, Message = "This node answers requests from NATS on the subjects {Prefix}.*")]
    private static partial void LogConnected(ILogger log, string prefix);
}
