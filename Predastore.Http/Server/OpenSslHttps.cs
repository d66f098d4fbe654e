using System.Buffers;
using System.Diagnostics;
using System.Diagnostics.Metrics;
using System.IO.Pipelines;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Runtime.CompilerServices;
using System.Security.Authentication;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;
using Microsoft.Extensions.Logging;
using Predastore.Http.Requests;
using Predastore.Shards.Transport;

namespace Predastore.Http.Server;

/// <summary>
/// The step of a connection that runs TLS on an <see cref="OpenSslSession"/>. Records stay in the receive buffers until a
/// request reads, so the plaintext is still in the CPU cache when the request uses it.
/// </summary>
internal sealed partial class OpenSslHttps(
    Func<ConnectionContext, string, SslStreamCertificateContext> certificateFor, S3Limits limits, Meter kestrel, ILogger log)
{
    private const int DecryptBytesMax = 128 << 10;

    // Kestrel counts only the handshakes of SslStream. With the same names and descriptions, these are the same metrics.
    private readonly UpDownCounter<long> _active = kestrel.CreateUpDownCounter<long>(
        "kestrel.active_tls_handshakes", "{handshake}", "Number of TLS handshakes that are currently in progress on the server.");

    private readonly Histogram<double> _duration = kestrel.CreateHistogram<double>(
        "kestrel.tls_handshake.duration", "s", "The duration of TLS handshakes on the server.");

    public async Task ServeAsync(ConnectionContext connection, ConnectionDelegate next)
    {
        IDuplexPipe raw = connection.Transport;
        var input = new PipeBuffer(raw.Input);
        var output = new SocketGatherer(connection.Features.GetRequiredFeature<IConnectionSocketFeature>().Socket);
        using var session = OpenSslSession.ForClient(TlsFeatures.Protocols, name => certificateFor(connection, name));
        var stream = new OpenSslStream(session, input, output);
        if (await HandshakeAsync(connection, stream, input) is not { } agreed)
            return;
        var features = new TlsFeatures(agreed);
        connection.Features.Set<ITlsConnectionFeature>(features);
        connection.Features.Set<ITlsHandshakeFeature>(features);
        connection.Features.Set<ITlsApplicationProtocolFeature>(features);

        MemoryPool<byte> blocks = connection.Features.GetRequiredFeature<IMemoryPoolFeature>().MemoryPool;
        int largeBytes = Math.Min(DecryptBytesMax, limits.Machine.BodyBufferBytes / 4);
        var buffers = new BurstPool(blocks, largeBytes, () => input.Received.Length > BlockPool.BlockBytes);
        var plain = new Duplex(
            PipeReader.Create(stream, new StreamPipeReaderOptions(buffers, leaveOpen: true, useZeroByteReads: true)),
            new OpenSslWriter(connection, session, output, blocks));
        connection.Transport = plain;
        try
        {
            await next(connection);
        }
        finally
        {
            // End the session first, so that a pending read cannot decrypt into a buffer that is back in its pool.
            await stream.DisposeAsync();
            await plain.Input.CompleteAsync();
            connection.Transport = raw;
        }
    }

    private static TagList TagsOf(IPEndPoint local) => new()
    {
        { "server.address", local.Address.ToString() },
        { "server.port", local.Port },
        { "network.type", local.AddressFamily == AddressFamily.InterNetwork ? "ipv4" : "ipv6" },
        { "network.transport", "tcp" },
    };

    [LoggerMessage(Level = LogLevel.Debug, Message = "The TLS handshake with {Client} failed: {Reason}")]
    private static partial void LogRefused(ILogger log, EndPoint? client, string reason);

    private async Task<TlsAgreement?> HandshakeAsync(ConnectionContext connection, OpenSslStream stream, PipeBuffer input)
    {
        using var limit = new CancellationTokenSource(limits.Handshake);
        TagList tags = TagsOf((IPEndPoint)connection.LocalEndPoint!), outcome = tags;
        long started = Stopwatch.GetTimestamp();
        _active.Add(1, tags);
        try
        {
            // OpenSSL allocates its buffers in the first step, so a silent client must not get that far.
            await input.ReceiveAsync(limit.Token);
            TlsAgreement agreed = await stream.HandshakeAsync(limit.Token);
            outcome.Add("tls.protocol.version", $"{agreed.Version}" is [.., '1', var minor] ? $"1.{minor}" : "1.0");
            return agreed;
        }
        catch (Exception error) when (error is AuthenticationException or IOException or SocketException
            or OperationCanceledException or ObjectDisposedException)
        {
            outcome.Add("error.type", error.GetType().FullName);
            connection.Features.Get<IConnectionMetricsTagsFeature>()?.Tags.Add(new("error.type", "tls_handshake_failed"));
            LogRefused(log, connection.RemoteEndPoint, error.Message);
            return null;
        }
        finally
        {
            _active.Add(-1, tags);
            _duration.Record(Stopwatch.GetElapsedTime(started).TotalSeconds, outcome);
        }
    }

    private sealed record Duplex(PipeReader Input, PipeWriter Output) : IDuplexPipe;

    /// <summary>Lends the buffers of a pipe one by one.</summary>
    private sealed class PipeBuffer(PipeReader pipe) : IReceiveBuffer
    {
        private SequencePosition _end;

        public ReadOnlyMemory<byte> Received { get; private set; }

        public void Consume(int bytes)
        {
            Received = bytes < Received.Length ? Received[bytes..] : default;
            if (bytes > 0 && Received.IsEmpty)
                pipe.AdvanceTo(_end);
        }

        [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
        public async ValueTask<bool> ReceiveAsync(CancellationToken cancel)
        {
            while (Received.IsEmpty)
            {
                ReadResult read = await pipe.ReadAsync(cancel);
                foreach (ReadOnlyMemory<byte> buffer in read.Buffer)
                {
                    if (buffer.IsEmpty)
                        continue;
                    (Received, _end) = (buffer, read.Buffer.GetPosition(buffer.Length));
                    return true;
                }

                pipe.AdvanceTo(read.Buffer.End);
                if (read.IsCompleted)
                    return false;
            }

            return true;
        }
    }
}
