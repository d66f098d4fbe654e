using System.Security.Cryptography;
using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Actors.Replication;
using Predastore.Http.Remotes;
using Predastore.Shards.Crypto;

namespace Predastore.Http.Replication;

/// <summary>Calls the link door of another Predastore. A call may take any time, as long as bytes move. Thread-safe.</summary>
internal sealed class ReplicationClient(RemoteRow row, Func<RemoteSecrets, HttpMessageInvoker> pool, MasterKeys masters, TimeProvider time)
    : IReplicationPeer
{
    /// <summary>The longest time in which the target may neither take nor send a byte.</summary>
    public static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    private const int ErrorBytesMax = 64 << 10;

    // A longer request waits for 100 Continue. Otherwise a refusal would break the line before the sender could read it.
    private const int UnaskedBytesMax = 8 << 20;

    private RemoteSecrets Secrets => field ??= ReplicationSecrets.Of(masters, row);

    private RemoteSigner Signer => field ??= new(row, Secrets, time);

    private HttpMessageInvoker Http => field ??= pool(Secrets);

    public async Task<ReplicationResponse> CallAsync(ReplicationRequest request, Stream? body, CancellationToken cancel)
    {
        byte[] frame = ReplicationFrame.Of(request);
        using var idle = new CancellationTokenSource(Patience, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancel, idle.Token);
        using var content = new ReplicationContent(
            frame, body, (long)request.BodyBytes, waits => idle.CancelAfter(waits ? Patience : Timeout.InfiniteTimeSpan));
        string sha256 = Convert.ToHexStringLower(SHA256.HashData(frame.AsSpan(ReplicationFrame.LengthBytes)));
        using HttpRequestMessage message = Signer.Sign(HttpMethod.Post, ReplicationEndpoint.Path, "", [], sha256, content);
        message.Headers.ExpectContinue = content.Headers.ContentLength > UnaskedBytesMax;
        try
        {
            using HttpResponseMessage response = await Http.SendAsync(message, either.Token);
            bool isAnswer = response.IsSuccessStatusCode && response.Headers.Contains(ReplicationEndpoint.Mark);
            byte[]? bytes = await ReadAsync(response, isAnswer ? ReplicationLimits.RequestBytesMax : ErrorBytesMax, idle, either.Token);
            return isAnswer ? AnswerOf(bytes) : throw Refusal(new RemoteResponse(response, bytes));
        }
        catch (Exception) when (content.BodyFault is { } fault)
        {
            fault.Throw();
            throw;
        }
        catch (Exception error) when (error is HttpRequestException or IOException or OperationCanceledException)
        {
            cancel.ThrowIfCancellationRequested();
            throw Fault(ReplicationFaultKind.Unreachable, idle.IsCancellationRequested
                ? $"has been silent for {Patience.TotalSeconds:0} s. Check its load and the network"
                : error is OperationCanceledException ? "takes no connection. Check the store and the network"
                : $"cannot be reached: {RemoteSockets.Explain(error)}", error);
        }
    }

    // Null if there are too many.
    private static async Task<byte[]?> ReadAsync(
        HttpResponseMessage response, int bytesMax, CancellationTokenSource idle, CancellationToken cancel)
    {
        await using Stream from = await response.Content.ReadAsStreamAsync(cancel);
        using var all = new MemoryStream();
        byte[] piece = new byte[4 << 10];
        while (all.Length <= bytesMax)
        {
            idle.CancelAfter(Patience);
            if (await from.ReadAsync(piece, cancel) is not (> 0 and int count))
                return all.ToArray();
            all.Write(piece, 0, count);
        }

        return null;
    }

    private ReplicationResponse AnswerOf(byte[]? bytes)
    {
        try
        {
            ReplicationResponse answer = ReplicationResponse.Parser.ParseFrom(
                bytes ?? throw Fault(ReplicationFaultKind.Unreachable, "sends an answer that is too long. Check the address"));

            // Rows will hold these texts.
            foreach (ReplicationError error in answer.Outcomes.Select(one => one.Error).Append(answer.Error).OfType<ReplicationError>())
                error.Text = ReplicationError.Of(error.Fault, error.Text).Text;
            return answer;
        }
        catch (InvalidProtocolBufferException error)
        {
            throw Fault(ReplicationFaultKind.Unreachable, "sends an answer that cannot be decoded. Check what stands before it", error);
        }
    }

    private ReplicationException Refusal(RemoteResponse answer) => (answer[ReplicationEndpoint.Mark] is not null, answer) switch
    {
        (true, { Code: "RequestTimeTooSkewed" })
            => Fault(ReplicationFaultKind.Clock, "has a clock that differs from this node's by more than 15 minutes. Set both clocks"),
        (true, { Status: 403 }) => Fault(
            ReplicationFaultKind.Denied,
            $"refuses the key {row.KeyId}: it is unknown or revoked there, or the secret is wrong. "
            + "Issue a key there with 's3d admin remote accept', and enter it here with 's3d admin remote set'"),
        (true, _) or (_, { Status: 408 or 429 or (>= 500 and not 501) })
            => Fault(ReplicationFaultKind.Unreachable, $"answers {answer.Words}. Look at its status and its log"),
        (_, { Status: 407 })
            => Fault(ReplicationFaultKind.Unreachable, $"is behind a proxy that responds with 407. {ProxyRoute.CredentialsAdvice}"),
        (_, { Status: >= 300 and < 400 }) => Fault(
            ReplicationFaultKind.Unreachable,
            $"answers {answer.Words}, and nodes follow no redirect. Give the final address with 's3d admin remote set'"),
        _ when answer["Server"] == "Predastore" => Fault(
            ReplicationFaultKind.Unsupported,
            "is a Predastore that takes no replication there. Upgrade it, and give the address of its S3 port without a bucket"),
        _ => Fault(
            ReplicationFaultKind.Unsupported,
            $"answers {answer.Words}, so it is no Predastore that takes replication. Correct the address, "
            + "or give an S3 key of it"),
    };

    private ReplicationException Fault(ReplicationFaultKind fault, string words, Exception? inner = null)
        => new(fault, $"The remote {row.Name} at {row.Address} {words}.", inner);
}
