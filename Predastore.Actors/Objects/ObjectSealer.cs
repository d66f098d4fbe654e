using Predastore.Shards.Crypto;
using Predastore.Shards.Striping;

namespace Predastore.Actors.Objects;

/// <summary>
/// Codes and seals the batches of one write where they lie. Up to <see cref="Parallel"/> batches at once: batch n goes to cipher
/// n mod Parallel, so that no cipher is shared by two threads and every cipher sees ascending fragments.
/// </summary>
internal sealed class ObjectSealer : IDisposable
{
    /// <summary>Batches sealed at once; measured, two double the speed of one upload.</summary>
    public const int Parallel = 2;

    private readonly FragmentSealer?[] _sealers = new FragmentSealer?[Parallel];
    private readonly Func<FragmentSealer> _make;
    private readonly Geometry _geometry;

    public ObjectSealer(DataKey key, ObjectHash objectHash, ulong writeId, Geometry geometry)
    {
        _geometry = geometry;
        _make = () => new FragmentSealer(key, objectHash, writeId);
    }

    /// <summary>Computes parity and seals every shard's part of the batch.</summary>
    public void Seal(ShardBatch batch)
    {
        FragmentSealer sealer = _sealers[batch.Number % Parallel] ??= _make();
        var data = new ReadOnlyMemory<byte>[_geometry.K];
        var parity = new Memory<byte>[_geometry.M];
        int fragments = (int)FragmentLayout.FragmentCount(batch.ShardBodyBytes);
        for (int f = 0; f < fragments; f++)
        {
            int size = FragmentLayout.BodySize(batch.ShardBodyBytes, f);
            int body = BatchShape.SealedOffset(f * FragmentLayout.BodyBytesMax);
            for (int k = 0; k < data.Length; k++)
                data[k] = batch.Shard(k).Slice(body, size);
            for (int m = 0; m < parity.Length; m++)
                parity[m] = batch.Shard(data.Length + m).Slice(body, size);
            if (parity.Length > 0)
                _geometry.Code.Encode(data, parity);
            bool end = batch.IsLast && f == fragments - 1;
            for (int shard = 0; shard < _geometry.Total; shard++)
            {
                Span<byte> fragment = batch.Shard(shard).Span.Slice(
                    body - FragmentLayout.HeaderBytes, size + FragmentLayout.OverheadBytes);
                sealer.Seal((uint)shard, batch.FirstFragment + (ulong)f, end,
                    fragment.Slice(FragmentLayout.HeaderBytes, size), fragment);
            }
        }
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        foreach (FragmentSealer? sealer in _sealers)
            sealer?.Dispose();
    }
}
