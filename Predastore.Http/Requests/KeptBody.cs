using System.Runtime.InteropServices;
using Predastore.Shards;
using Predastore.Shards.Codec;

namespace Predastore.Http.Requests;

/// <summary>
/// A request body that keeps what was read, so that the request can start again. It borrows a <see cref="SharedBuffer"/> that the
/// body will fill, and serves other reads from small buffers of its own. One caller at a time.
/// </summary>
internal sealed class KeptBody(Stream inner, int length) : ForwardStream
{
    private const int OwnBytesMax = 32 << 10;

    private readonly List<(SharedBuffer Buffer, int Start, int End)> _runs = [];
    private ReadOnlyMemory<byte> _unread;
    private int _kept;

    /// <summary>True while a read from the client runs, and after one has failed.</summary>
    public bool IsReading { get; private set; }

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        if (_unread.IsEmpty && _kept < length && !buffer.IsEmpty)
        {
            if (buffer.Length <= length - _kept
                && MemoryMarshal.TryGetMemoryManager<byte, SharedBuffer>(buffer, out SharedBuffer? shared, out int start, out _))
            {
                shared.Retain();
                await KeepAsync(shared, start, buffer.Length, cancellationToken);
                return buffer.Length;
            }

            var own = new SharedBuffer(Math.Min(OwnBytesMax, length - _kept));
            await KeepAsync(own, 0, own.Memory.Length, cancellationToken);
            _unread = own.Memory;
        }

        return Take(ref _unread, buffer);
    }

    /// <summary>Reads the rest, and returns a copy of the whole body.</summary>
    public async Task<Stream> ReopenAsync(CancellationToken cancel)
    {
        await CopyToAsync(Null, cancel);
        var copy = new MemoryStream(length);
        foreach ((SharedBuffer buffer, int start, int end) in _runs)
            await copy.WriteAsync(buffer.Memory[start..end], cancel);
        copy.Position = 0;
        return copy;
    }

    protected override void Dispose(bool disposing)
    {
        // After a failed read a buffer may still be in use.
        if (!IsReading)
        {
            _runs.ForEach(run => run.Buffer.Release());
            _runs.Clear();
        }

        base.Dispose(disposing);
    }

    private async ValueTask KeepAsync(SharedBuffer buffer, int start, int count, CancellationToken cancel)
    {
        IsReading = true;
        await inner.ReadExactlyAsync(buffer.Memory.Slice(start, count), cancel);
        _runs.Add((buffer, start, start + count));
        _kept += count;
        IsReading = false;
    }
}
