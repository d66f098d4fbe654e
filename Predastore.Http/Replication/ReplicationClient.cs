using System.Security.Cryptography;
using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Actors.Replication;
using Predastore.Http.Remotes;
using Predastore.Shards.Crypto;

namespace Predastore.Http.Replication;

/// <summary>
/// Calls the replication endpoint of another Predastore. A call has no total time limit, only an idle timeout. Thread-safe.
/// </summary>
internal sealed class ReplicationClient(
    RemoteRow row, Func<RemoteSecrets, HttpMessageInvoker> pool, MasterKeys masters, TimeProvider time)
    : IReplicationPeer
{
    /// <summary>The longest time in which the target may neither accept nor send a byte.</summary>
    public static readonly TimeSpan IdleTimeout = TimeSpan.FromSeconds(30);

    private const int ErrorBytesMax = 64 << 10;

    // A longer request waits for 100 Continue. Otherwise a refusal would close the connection before the sender could read it.
    private const int ExpectContinueBytes = 8 << 20;

    private RemoteSecrets Secrets => field ??= ReplicationSecrets.Of(masters, row);

    private RemoteSigner Signer => field ??= new(row, Secrets, time);

    private HttpMessageInvoker Http => field ??= pool(Secrets);

    public async Task<ReplicationResponse> CallAsync(ReplicationRequest request, Stream? body, CancellationToken cancel)
    {
        byte[] frame = ReplicationFrame.Of(request);
        using var idle = new CancellationTokenSource(IdleTimeout, time);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(cancel, idle.Token);
        using var content = new ReplicationContent(
            frame, body, (long)request.BodyBytes, waits => idle.CancelAfter(waits ? IdleTimeout : Timeout.InfiniteTimeSpan));
        string sha256 = Convert.ToHexStringLower(SHA256.HashData(frame.AsSpan(ReplicationFrame.LengthBytes)));
        using HttpRequestMessage message = Signer.Sign(HttpMethod.Post, ReplicationEndpoint.Path, "", [], sha256, content);
        message.Headers.ExpectContinue = content.Headers.ContentLength > ExpectContinueBytes;
        try
        {
            using HttpResponseMessage response = await Http.SendAsync(message, linked.Token);
            bool isReplicationResponse = response.IsSuccessStatusCode
                && response.Headers.Contains(ReplicationEndpoint.MarkerHeader);
            byte[]? bytes = await ReadAsync(
                response, isReplicationResponse ? ReplicationLimits.RequestBytesMax : ErrorBytesMax, idle, linked.Token);
            return isReplicationResponse ? Parse(bytes) : throw Refusal(new RemoteResponse(response, bytes));
        }
        catch (Exception) when (content.BodyFault is { } fault)
        {
            fault.Throw();
            throw;
        }
        catch (Exception error) when (error is HttpRequestException or IOException or OperationCanceledException)
        {
            cancel.ThrowIfCancellationRequested();
            string problem = error switch
            {
                _ when idle.IsCancellationRequested
                    => $"has not responded for {IdleTimeout.TotalSeconds:0} s. Check its load and the network",
                OperationCanceledException => "does not accept connections. Check the remote and the network",
                _ => $"cannot be reached: {RemoteSockets.Explain(error)}",
            };
            throw Fault(ReplicationFaultKind.Unreachable, problem, error);
        }
    }

    // Null if the body is too long.
    private static async Task<byte[]?> ReadAsync(
        HttpResponseMessage response, int bytesMax, CancellationTokenSource idle, CancellationToken cancel)
    {
        await using Stream from = await response.Content.ReadAsStreamAsync(cancel);
        using var all = new MemoryStream();
        byte[] buffer = new byte[4 << 10];
        while (all.Length <= bytesMax)
        {
            idle.CancelAfter(IdleTimeout);
            if (await from.ReadAsync(buffer, cancel) is not (> 0 and int count))
                return all.ToArray();
            all.Write(buffer, 0, count);
        }

        return null;
    }

    private ReplicationResponse Parse(byte[]? bytes)
    {
        try
        {
            ReplicationResponse parsed = ReplicationResponse.Parser.ParseFrom(
                bytes ?? throw Fault(ReplicationFaultKind.Unreachable, "sends a response that is too long. Check the address"));

            // These texts will be stored in the metadata, so their length is limited.
            foreach (ReplicationError error in parsed.Outcomes.Select(one => one.Error)
                .Append(parsed.Error).OfType<ReplicationError>())
                error.Text = ReplicationError.Of(error.Fault, error.Text).Text;
            return parsed;
        }
        catch (InvalidProtocolBufferException error)
        {
            throw Fault(
                ReplicationFaultKind.Unreachable, "sends a response that cannot be decoded. Check any proxy in front of it",
                error);
        }
    }

    private ReplicationException Refusal(RemoteResponse response)
        => (response[ReplicationEndpoint.MarkerHeader] is not null, response) switch
        {
            (true, { Code: "RequestTimeTooSkewed" })
                => Fault(
                    ReplicationFaultKind.Clock,
                    "has a clock that differs from this node's by more than 15 minutes. Synchronize both clocks"),
            (true, { Status: 403 }) => Fault(
                ReplicationFaultKind.Denied,
                $"refuses the key {row.KeyId}: it is unknown or revoked, or the secret is wrong. "
                + "Issue a key at the remote with 's3d admin remote accept', and register it with 's3d admin remote set'"),
            (true, _) or (_, { Status: 408 or 429 or (>= 500 and not 501) })
                => Fault(ReplicationFaultKind.Unreachable, $"responds with {response.Summary}. Check its status and its log"),
            (_, { Status: 407 })
                => Fault(
                    ReplicationFaultKind.Unreachable,
                    $"is behind a proxy that responds with 407. {ProxyRoute.CredentialsAdvice}"),
            (_, { Status: >= 300 and < 400 }) => Fault(
                ReplicationFaultKind.Unreachable,
                $"responds with {response.Summary}, and redirects are not followed. "
                + "Give the final address with 's3d admin remote set'"),
            _ when response["Server"] == "Predastore" => Fault(
                ReplicationFaultKind.Unsupported,
                "is a Predastore without a replication endpoint at this address. "
                + "Upgrade it, and give the address of its S3 port without a bucket"),
            _ => Fault(
                ReplicationFaultKind.Unsupported,
                $"responds with {response.Summary}, so it is not a Predastore that accepts replication. Correct the address, "
                + "or use an S3 access key"),
        };

    private ReplicationException Fault(ReplicationFaultKind fault, string problem, Exception? inner = null)
        => new(fault, $"The remote {row.Name} at {row.Address} {problem}.", inner);
}
