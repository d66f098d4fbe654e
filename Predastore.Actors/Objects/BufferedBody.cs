using Predastore.Shards.Crypto;
using Predastore.Shards.Striping;

namespace Predastore.Actors.Objects;

/// <summary>Takes the plain bytes of an object back out of its first batch.</summary>
internal static class BufferedBody
{
    /// <summary>Opens the data shards of an object's first batch where they lie.</summary>
    /// <exception cref="InvalidOperationException">The batch has changed since it was sealed.</exception>
    public static void Open(ShardBatch batch, FragmentOpener opener)
    {
        // The opener derives the end flag from the length of the shard.
        long shardBytes = batch.IsLast ? batch.ShardBodyBytes : batch.ShardBodyBytes + 1;
        for (int shard = 0; shard < batch.Shape.Geometry.K; shard++)
        {
            for (int f = 0; f < FragmentLayout.FragmentCount(batch.ShardBodyBytes); f++)
            {
                Span<byte> fragment = batch.Shard(shard).Span.Slice(
                    (int)FragmentLayout.OffsetOf(f), FragmentLayout.BodySize(batch.ShardBodyBytes, f) + FragmentLayout.OverheadBytes);
                if (opener.TryOpen((uint)shard, f, shardBytes, fragment, fragment[FragmentLayout.HeaderBytes..]) != FragmentFault.None)
                    throw new InvalidOperationException($"Fragment {f} of shard {shard} has changed in memory.");
            }
        }
    }

    /// <summary>A copy of all plain bytes of a batch that is not sealed.</summary>
    public static byte[] Copy(ShardBatch batch)
    {
        byte[] body = new byte[batch.PlainBytes];
        var layout = new StripeLayout(batch.PlainBytes, batch.Shape.Geometry);
        foreach (CellSlice slice in layout.Cut(0, batch.PlainBytes))
        {
            ReadOnlySpan<byte> region = batch.Shard(slice.Cell).Span;
            for (int n = 0; n < slice.Length;)
            {
                int at = (int)slice.ShardOffset + n;
                int run = Math.Min(slice.Length - n, FragmentLayout.BodyBytesMax - (at % FragmentLayout.BodyBytesMax));
                region.Slice(BatchShape.SealedOffset(at), run).CopyTo(body.AsSpan((int)slice.ObjectOffset + n));
                n += run;
            }
        }

        return body;
    }
}
