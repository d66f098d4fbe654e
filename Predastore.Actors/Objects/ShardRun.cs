using System.Buffers;
using Predastore.Shards;
using Predastore.Shards.Crypto;
using Predastore.Shards.Striping;

namespace Predastore.Actors.Objects;

/// <summary>
/// Plain body bytes of some consecutive fragments of one shard, every one of them authenticated. Pooled; disposed once.
/// A deferred run decrypts its bytes when they are asked for, and may then throw <see cref="DeferredDecryptionException"/>.
/// </summary>
internal sealed class ShardRun(int shard, IndexRange fragments, byte[]? array, int length) : IDisposable
{
    private byte[]? _array = array;
    private EncryptedRun? _encrypted;

    /// <summary>Index of the shard.</summary>
    public int Shard => shard;

    /// <summary>The fragments.</summary>
    public IndexRange Fragments => fragments;

    /// <summary>Their bodies, one after the other.</summary>
    public ReadOnlyMemory<byte> Bodies => _encrypted is null ? Room : DecryptAll(_encrypted);

    /// <summary>Shard offset of the first body byte.</summary>
    public long Start => fragments.First * FragmentLayout.BodyBytesMax;

    /// <summary>Rents room for a run.</summary>
    public static ShardRun Rent(int shard, IndexRange fragments, long shardBytes)
    {
        int length = BodyBytes(fragments, shardBytes);
        return new ShardRun(shard, fragments, TransferArrays.Pool.Rent(length), length);
    }

    /// <summary>A run that is still encrypted. It owns the opener and the pooled array.</summary>
    public static ShardRun Deferred(int shard, IndexRange fragments, long shardBytes, FragmentOpener opener, byte[] encrypted)
        => new(shard, fragments, null, BodyBytes(fragments, shardBytes))
        {
            _encrypted = new EncryptedRun(opener, shard, fragments.First, shardBytes, encrypted),
        };

    /// <summary>Body bytes of some fragments of a shard.</summary>
    public static int BodyBytes(IndexRange fragments, long shardBytes)
        => (int)(Math.Min(shardBytes, fragments.End * FragmentLayout.BodyBytesMax) - (fragments.First * FragmentLayout.BodyBytesMax));

    /// <summary>The room, to be filled.</summary>
    public Memory<byte> Room => (_array ?? throw new ObjectDisposedException(nameof(ShardRun))).AsMemory(0, length);

    /// <summary>True if this run holds all of those fragments.</summary>
    public bool Covers(IndexRange wanted) => fragments.First <= wanted.First && fragments.End >= wanted.End;

    /// <summary>The bodies of some of its fragments.</summary>
    public ReadOnlyMemory<byte> Slice(IndexRange wanted, long shardBytes)
        => Bodies.Slice((int)((wanted.First - fragments.First) * FragmentLayout.BodyBytesMax), BodyBytes(wanted, shardBytes));

    /// <summary>Writes a range of the shard. The output advances only after all of the range was authenticated.</summary>
    public void WriteTo(IBufferWriter<byte> output, long offset, int count)
    {
        Span<byte> room = _encrypted?.IsAligned(offset, count) == true ? output.GetSpan(count) : default;
        if (room.Length < count)
        {
            output.Write(Bodies.Span.Slice((int)(offset - Start), count));
            return;
        }

        _encrypted!.Decrypt(offset, room[..count]);
        output.Advance(count);
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        Interlocked.Exchange(ref _encrypted, null)?.Dispose();
        if (Interlocked.Exchange(ref _array, null) is { } rented)
            TransferArrays.Pool.Return(rented);
    }

    private Memory<byte> DecryptAll(EncryptedRun encrypted)
    {
        _array ??= TransferArrays.Pool.Rent(length);
        encrypted.Decrypt(Start, Room.Span);
        _encrypted = null;
        encrypted.Dispose();
        return Room;
    }
}
