using System.Buffers;
using System.Net;
using System.Runtime.ExceptionServices;

namespace Predastore.Http.Replication;

/// <summary>The content of a replication request: the frame, followed by the streamed body.</summary>
/// <param name="frame">From <see cref="ReplicationFrame.Of"/>.</param>
/// <param name="body">The caller disposes it.</param>
/// <param name="bodyBytes">The number of bytes to read from it.</param>
/// <param name="setIdleTimer">
/// Called with true to restart the idle timeout, and with false to suspend it while the body is read.
/// </param>
internal sealed class ReplicationContent(byte[] frame, Stream? body, long bodyBytes, Action<bool> setIdleTimer) : HttpContent
{
    private const int BufferBytes = 128 << 10;

    /// <summary>The exception that the body has thrown. The HTTP client would report it as a network error.</summary>
    public ExceptionDispatchInfo? BodyFault { get; private set; }

    protected override bool TryComputeLength(out long length)
    {
        length = frame.Length + bodyBytes;
        return true;
    }

    protected override Task SerializeToStreamAsync(Stream stream, TransportContext? context)
        => SerializeToStreamAsync(stream, context, CancellationToken.None);

    protected override async Task SerializeToStreamAsync(
        Stream stream, TransportContext? context, CancellationToken cancellationToken)
    {
        for (int offset = 0; offset < frame.Length; offset += BufferBytes)
            await WriteAsync(stream, frame.AsMemory(offset, Math.Min(BufferBytes, frame.Length - offset)), cancellationToken);
        byte[] buffer = ArrayPool<byte>.Shared.Rent(BufferBytes);
        try
        {
            for (long remaining = bodyBytes; remaining > 0;)
            {
                int count = await ReadAsync(buffer.AsMemory(0, (int)Math.Min(BufferBytes, remaining)), cancellationToken);
                await WriteAsync(stream, buffer.AsMemory(0, count), cancellationToken);
                remaining -= count;
            }
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }

        setIdleTimer(true);
    }

    // Without the flush, the target would receive nothing while a slow body is read.
    private async Task WriteAsync(Stream to, ReadOnlyMemory<byte> bytes, CancellationToken cancel)
    {
        setIdleTimer(true);
        await to.WriteAsync(bytes, cancel);
        await to.FlushAsync(cancel);
    }

    private async Task<int> ReadAsync(Memory<byte> buffer, CancellationToken cancel)
    {
        setIdleTimer(false);
        try
        {
            return await body!.ReadAtLeastAsync(buffer, 1, throwOnEndOfStream: true, cancel);
        }
        catch (Exception error) when (!cancel.IsCancellationRequested)
        {
            BodyFault = ExceptionDispatchInfo.Capture(error);
            throw;
        }
    }
}
