using System.Buffers;
using System.Net;
using System.Runtime.ExceptionServices;

namespace Predastore.Http.Replication;

/// <summary>What is sent to a link door: the frame, and then the body as it is read.</summary>
/// <param name="frame">From <see cref="ReplicationFrame.Of"/>.</param>
/// <param name="body">It stays the caller's.</param>
/// <param name="bodyBytes">So many are read.</param>
/// <param name="waitForTarget">Is told true whenever a new wait for the target begins, and false while the body is read.</param>
internal sealed class ReplicationContent(byte[] frame, Stream? body, long bodyBytes, Action<bool> waitForTarget) : HttpContent
{
    private const int PieceBytes = 128 << 10;

    /// <summary>What the body has thrown. The HTTP client would report it as a fault of the line.</summary>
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
        for (int at = 0; at < frame.Length; at += PieceBytes)
            await WriteAsync(stream, frame.AsMemory(at, Math.Min(PieceBytes, frame.Length - at)), cancellationToken);
        byte[] piece = ArrayPool<byte>.Shared.Rent(PieceBytes);
        try
        {
            for (long left = bodyBytes; left > 0;)
            {
                int count = await ReadAsync(piece.AsMemory(0, (int)Math.Min(PieceBytes, left)), cancellationToken);
                await WriteAsync(stream, piece.AsMemory(0, count), cancellationToken);
                left -= count;
            }
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(piece);
        }

        waitForTarget(true);
    }

    // Without the flush, the target would hear nothing while a slow body is read.
    private async Task WriteAsync(Stream to, ReadOnlyMemory<byte> bytes, CancellationToken cancel)
    {
        waitForTarget(true);
        await to.WriteAsync(bytes, cancel);
        await to.FlushAsync(cancel);
    }

    private async Task<int> ReadAsync(Memory<byte> piece, CancellationToken cancel)
    {
        waitForTarget(false);
        try
        {
            return await body!.ReadAtLeastAsync(piece, 1, throwOnEndOfStream: true, cancel);
        }
        catch (Exception error) when (!cancel.IsCancellationRequested)
        {
            BodyFault = ExceptionDispatchInfo.Capture(error);
            throw;
        }
    }
}
