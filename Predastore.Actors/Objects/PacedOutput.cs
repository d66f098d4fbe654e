using System.IO.Pipelines;

namespace Predastore.Actors.Objects;

/// <summary>
/// Writes pieces to a response in slices, each after the client has accepted the previous one. If the client does not accept a piece within <see
/// cref="PieceTime"/>, the rest of the piece is dropped, so that slow clients do not hold much memory. One writer at a time.
/// </summary>
/// <param name="output">The response.</param>
/// <param name="time">Clock of <see cref="PieceTime"/>.</param>
/// <param name="largeSlices">Bounds the responses that hold a large slice; null for small slices only.</param>
/// <param name="cancel">Ends what waits for the client.</param>
internal sealed class PacedOutput(PipeWriter output, TimeProvider time, Permits? largeSlices, CancellationToken cancel)
{
    /// <summary>Bytes of a slice without a permit.</summary>
    public const int SliceBytes = 32 << 10;

    /// <summary>Bytes of a slice with a permit. Each slice costs a system call and wakes the client, but a stalled client holds one.</summary>
    public const int LargeSliceBytes = 256 << 10;

    /// <summary>How long a piece is held for its client.</summary>
    public static readonly TimeSpan PieceTime = TimeSpan.FromSeconds(1);

    private Task<FlushResult>? _flush;
    private IDisposable? _large;

    /// <summary>Bytes written so far.</summary>
    public long Written { get; private set; }

    /// <summary>
    /// Writes a piece and disposes it. Returns true once the client has accepted it, except for what the response buffers. Returns false when <see
    /// cref="PieceTime"/> is over: then its end may not be written, and <see cref="SettleAsync"/> must be called before the next write.
    /// </summary>
    /// <exception cref="OperationCanceledException">Cancelled, or the client went away.</exception>
    public async Task<bool> WriteAsync(IPiece piece)
    {
        long started = time.GetTimestamp();
        int waiting = 0;
        using (piece)
        {
            for (int position = 0, length = piece.Length; position < length;)
            {
                if (waiting >= SliceBytes && (waiting >= LargeSliceBytes || (_large ??= largeSlices?.TryTake(1)) is null))
                {
                    if (!await FlushAsync(started).ConfigureAwait(false))
                        return false;
                    waiting = 0;
                }

                // The output advances only over bytes that were authenticated.
                int count = Math.Min(SliceBytes, length - position);
                Memory<byte> room = output.GetMemory(count);
                count = piece.CopyTo(position, room[..Math.Min(count, room.Length)]);
                output.Advance(count);
                position += count;
                Written += count;
                waiting += count;
            }
        }

        return await FlushAsync(started).ConfigureAwait(false);
    }

    /// <summary>Waits until the client has taken what was written but for what the response buffers.</summary>
    /// <exception cref="OperationCanceledException">Cancelled, or the client went away.</exception>
    public async Task SettleAsync()
    {
        if (_flush is not { } flush)
            return;
        FlushResult flushed = await flush.ConfigureAwait(false);
        _flush = null;
        Interlocked.Exchange(ref _large, null)?.Dispose();
        if (flushed.IsCompleted || flushed.IsCanceled)
            throw new OperationCanceledException("The client disconnected.");
    }

    /// <summary>Waits until the output is used no more, whatever became of it.</summary>
    public async Task EndAsync()
    {
        if (_flush is { } flush)
            await ((Task)flush).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Interlocked.Exchange(ref _large, null)?.Dispose();
    }

    private async Task<bool> FlushAsync(long started)
    {
        Task<FlushResult> flush = _flush = output.FlushAsync(cancel).AsTask();
        if (!flush.IsCompleted)
        {
            TimeSpan left = PieceTime - time.GetElapsedTime(started);
            await ((Task)flush).WaitAsync(left > TimeSpan.Zero ? left : TimeSpan.Zero, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (!flush.IsCompleted)
                return false;
        }

        await SettleAsync().ConfigureAwait(false);
        return true;
    }
}
