using Predastore.Shards;
using Predastore.Shards.Crypto;
using Predastore.Shards.Striping;

namespace Predastore.Actors.Objects;

/// <summary>
/// Consecutive fragments of one shard as they were read, to be decrypted straight into a response. Owns the pooled array and the
/// opener. One caller at a time; disposed once.
/// </summary>
internal sealed class EncryptedRun(FragmentOpener opener, int shard, long firstFragment, long shardBytes, byte[] array)
    : IDisposable
{
    /// <summary>True if a range of the shard's plaintext consists of whole fragments.</summary>
    public bool IsAligned(long offset, int length) => offset % FragmentLayout.BodyBytesMax == 0
        && (length % FragmentLayout.BodyBytesMax == 0 || offset + length == shardBytes);

    /// <summary>Fills the destination with the plaintext of an aligned range.</summary>
    /// <exception cref="DeferredDecryptionException">A fragment is damaged. The destination holds none of its bytes.</exception>
    public void Decrypt(long offset, Span<byte> destination)
    {
        IndexRange fragments = FragmentLayout.FragmentsOf(offset, destination.Length);
        ReadOnlySpan<byte> encrypted = array.AsSpan(
            (int)FragmentLayout.OffsetOf(fragments.First - firstFragment), (int)FragmentLayout.SealedBytes(destination.Length));
        if (!opener.OpenShardRun((uint)shard, fragments.First, (int)fragments.Count, shardBytes, encrypted, destination).Ok)
            throw new DeferredDecryptionException();
    }

    public void Dispose()
    {
        opener.Dispose();
        TransferArrays.Pool.Return(array);
    }
}

/// <summary>A fragment of an <see cref="EncryptedRun"/> is damaged. The download repeats the read without deferring.</summary>
internal sealed class DeferredDecryptionException() : Exception("A fragment failed authentication.");
