using System.Buffers.Binary;
using System.Threading.Channels;
using Google.Protobuf;
using Predastore.Shards;

namespace Predastore.Actors.Backups;

/// <summary>
/// Joins the chunks of one object version (see restore.proto) into a stream. Each chunk arrives in its own admin request, and at
/// most one is buffered: the sender gets its response only when the reader needs more data. One reader, one writer.
/// </summary>
internal sealed class RestoreStream(ReadOnlyMemory<byte> first, TimeProvider time) : ForwardStream
{
    public static readonly TimeSpan SilenceMax = TimeSpan.FromMinutes(2);

    private const int MessageBytesMax = 1 << 20;

    private readonly Channel<ReadOnlyMemory<byte>> _chunks = Channel.CreateBounded<ReadOnlyMemory<byte>>(1);
    private readonly Channel<bool> _demand = Channel.CreateBounded<bool>(1);
    private ReadOnlyMemory<byte> _left = first;
    private long _fed = first.Length;

    /// <summary>True if the sender understands <see cref="RestoreOutcome.Working"/> and polls for the result.</summary>
    public bool Polls { get; set; }

    /// <summary>The sender.</summary>
    public RestoreClient Client { get; } = new(time);

    /// <summary>Prefixes a message with its length.</summary>
    public static byte[] Frame(IMessage message)
    {
        byte[] bytes = [0, 0, 0, 0, .. message.ToByteArray()];
        BinaryPrimitives.WriteInt32BigEndian(bytes, bytes.Length - 4);
        return bytes;
    }

    /// <summary>Appends a chunk; false if it is not the next one. An empty chunk aborts the stream.</summary>
    public bool TryFeed(long offset, ReadOnlyMemory<byte> chunk)
        => Interlocked.CompareExchange(ref _fed, offset + chunk.Length, offset) == offset && _chunks.Writer.TryWrite(chunk);

    /// <summary>Completes when the reader has consumed all chunks and needs another.</summary>
    public Task DemandAsync(CancellationToken cancel) => _demand.Reader.WaitToReadAsync(cancel).AsTask();

    /// <summary>True once for each time that the reader needs another chunk.</summary>
    public bool TakeDemand() => _demand.Reader.TryRead(out _);

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        if (_left.IsEmpty)
        {
            _demand.Writer.TryWrite(true);
            _left = await _chunks.Reader.ReadAsync(cancellationToken).AsTask().WaitAsync(SilenceMax, time, cancellationToken)
                .ConfigureAwait(false);
            if (_left.IsEmpty)
                throw new InvalidDataException("its data ended prematurely");
        }

        return Take(ref _left, buffer);
    }

    public async Task<T> ReadAsync<T>(MessageParser<T> parser, CancellationToken cancel)
        where T : IMessage<T>
    {
        byte[] head = new byte[4];
        await ReadExactlyAsync(head, cancel).ConfigureAwait(false);
        byte[] bytes = BinaryPrimitives.ReadInt32BigEndian(head) is >= 0 and <= MessageBytesMax and var length
            ? new byte[length] : throw new InvalidDataException("the restore request is malformed");
        await ReadExactlyAsync(bytes, cancel).ConfigureAwait(false);
        return parser.ParseFrom(bytes);
    }
}
