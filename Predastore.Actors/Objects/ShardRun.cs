using Predastore.Shards;
using Predastore.Shards.Crypto;
using Predastore.Shards.Striping;

namespace Predastore.Actors.Objects;

/// <summary>
/// Some consecutive fragments of one shard, in one pooled array. Their encrypted bytes begin one body into the array, so each
/// fragment is decrypted over the one before it, which is still in the CPU cache. One caller at a time; disposed once.
/// </summary>
internal sealed class ShardRun(int shard, IndexRange fragments, long shardSize, bool isEncrypted) : IDisposable
{
    private readonly int _length = BodyBytes(fragments, shardSize);
    private byte[]? _array = TransferArrays.Pool.Rent(ArrayBytes(BodyBytes(fragments, shardSize)));

    /// <summary>True until <see cref="Decrypt"/> has authenticated every fragment.</summary>
    public bool IsEncrypted { get; private set; } = isEncrypted;

    /// <summary>The room for the fragments as they are stored.</summary>
    public Memory<byte> Encrypted => Bytes.AsMemory(Math.Min(_length, FragmentLayout.BodyBytesMax)..ArrayBytes(_length));

    /// <summary>Their bodies, one after the other.</summary>
    public Memory<byte> Bodies
        => IsEncrypted ? throw new InvalidOperationException("The run is not authenticated.") : Bytes.AsMemory(0, _length);

    private byte[] Bytes => _array ?? throw new ObjectDisposedException(nameof(ShardRun));

    /// <summary>Body bytes of some fragments of a shard.</summary>
    public static int BodyBytes(IndexRange fragments, long shardBytes)
        => (int)(Math.Min(shardBytes, fragments.End * FragmentLayout.BodyBytesMax) - (fragments.First * FragmentLayout.BodyBytesMax));

    /// <summary>True if this run holds all of those fragments.</summary>
    public bool Covers(IndexRange wanted) => fragments.First <= wanted.First && fragments.End >= wanted.End;

    /// <summary>The bodies of some of its fragments.</summary>
    public ReadOnlyMemory<byte> Slice(IndexRange wanted, long shardBytes)
        => Slice(wanted.First * FragmentLayout.BodyBytesMax, BodyBytes(wanted, shardBytes));

    /// <summary>A range of the shard's plaintext.</summary>
    public ReadOnlyMemory<byte> Slice(long offset, int count)
        => Bodies.Slice((int)(offset - (fragments.First * FragmentLayout.BodyBytesMax)), count);

    /// <summary>Decrypts the whole run. After a fault it can only be disposed.</summary>
    public FragmentRunResult Decrypt(FragmentOpener opener)
    {
        FragmentRunResult result = opener.OpenShardRun(
            (uint)shard, fragments.First, (int)fragments.Count, shardSize, Encrypted.Span, Bytes);
        IsEncrypted = !result.Ok && !Planted.Has(PlantedBug.DamageServed);
        return result;
    }

    /// <summary>True if a range of the shard's plaintext consists of whole fragments.</summary>
    public bool IsAligned(long offset, int count) => offset % FragmentLayout.BodyBytesMax == 0
        && (count % FragmentLayout.BodyBytesMax == 0 || offset + count == shardSize);

    /// <summary>Fills the destination with an aligned range, and leaves the run encrypted. False if it is damaged.</summary>
    public bool TryDecryptTo(FragmentOpener opener, long offset, Span<byte> destination)
    {
        IndexRange range = FragmentLayout.FragmentsOf(offset, destination.Length);
        ReadOnlySpan<byte> encrypted = Encrypted.Span.Slice(
            (int)FragmentLayout.OffsetOf(range.First - fragments.First), (int)FragmentLayout.SealedBytes(destination.Length));
        return opener.OpenShardRun((uint)shard, range.First, (int)range.Count, shardSize, encrypted, destination).Ok;
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        if (Interlocked.Exchange(ref _array, null) is { } rented)
            TransferArrays.Pool.Return(rented);
    }

    private static int ArrayBytes(int bodyBytes)
        => Math.Min(bodyBytes, FragmentLayout.BodyBytesMax) + (int)FragmentLayout.SealedBytes(bodyBytes);
}
