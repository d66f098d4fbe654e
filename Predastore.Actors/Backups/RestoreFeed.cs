using System.Buffers.Binary;
using System.Threading.Channels;
using Google.Protobuf;
using Predastore.Shards;

namespace Predastore.Actors.Backups;

/// <summary>
/// The stream of one version (see restore.proto), which comes in a request for each chunk. One reader, one feeder.
/// </summary>
internal sealed class RestoreFeed(ReadOnlyMemory<byte> first, TimeProvider time) : ForwardStream
{
    private const int MessageBytesMax = 1 << 20;
    private static readonly TimeSpan SilenceMax = TimeSpan.FromMinutes(2);

    private readonly Channel<ReadOnlyMemory<byte>> _chunks = Channel.CreateBounded<ReadOnlyMemory<byte>>(1);
    private readonly Channel<bool> _hunger = Channel.CreateBounded<bool>(1);
    private ReadOnlyMemory<byte> _left = first;
    private long _fed = first.Length;

    /// <summary>True if the sender asks again when it is told that the node still works.</summary>
    public bool Polls { get; set; }

    public static byte[] Frame(IMessage message)
    {
        byte[] bytes = [0, 0, 0, 0, .. message.ToByteArray()];
        BinaryPrimitives.WriteInt32BigEndian(bytes, bytes.Length - 4);
        return bytes;
    }

    /// <summary>False unless it is the next chunk. An empty one ends the stream.</summary>
    public bool TryFeed(long offset, ReadOnlyMemory<byte> chunk)
        => Interlocked.CompareExchange(ref _fed, offset + chunk.Length, offset) == offset && _chunks.Writer.TryWrite(chunk);

    /// <summary>Ends when the reader has taken all that was fed, and wants more.</summary>
    public Task HungerAsync(CancellationToken cancel) => _hunger.Reader.WaitToReadAsync(cancel).AsTask();

    /// <summary>True once for each time that the reader wants more.</summary>
    public bool TakeHunger() => _hunger.Reader.TryRead(out _);

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        if (_left.IsEmpty)
        {
            _hunger.Writer.TryWrite(true);
            _left = await _chunks.Reader.ReadAsync(cancellationToken).AsTask().WaitAsync(SilenceMax, time, cancellationToken)
                .ConfigureAwait(false);
            if (_left.IsEmpty)
                throw new InvalidDataException("its bytes end too early");
        }

        int count = Math.Min(buffer.Length, _left.Length);
        _left[..count].CopyTo(buffer);
        _left = _left[count..];
        return count;
    }

    public async Task<T> ReadAsync<T>(MessageParser<T> parser, CancellationToken cancel)
        where T : IMessage<T>
    {
        byte[] head = new byte[4];
        await ReadExactlyAsync(head, cancel).ConfigureAwait(false);
        byte[] bytes = BinaryPrimitives.ReadInt32BigEndian(head) is >= 0 and <= MessageBytesMax and var length
            ? new byte[length] : throw new InvalidDataException("the request is not that of a restore");
        await ReadExactlyAsync(bytes, cancel).ConfigureAwait(false);
        return parser.ParseFrom(bytes);
    }
}
