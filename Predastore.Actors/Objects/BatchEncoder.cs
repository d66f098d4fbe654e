using Predastore.Shards;
using Predastore.Shards.Codec;
using Predastore.Shards.Crypto;
using Predastore.Shards.Striping;

namespace Predastore.Actors.Objects;

/// <summary>
/// Turns a body into batches. It reads one stripe, computes its parity, and encrypts both into their fragments while they are in
/// the CPU cache. Each stripe gets a new <see cref="SharedBuffer"/>, because the MD5 of the body may still borrow the previous
/// one. One caller at a time.
/// </summary>
internal sealed class BatchEncoder(Stream body, BatchScope scope, FragmentSealer sealer, TimeProvider time) : IDisposable
{
    // A client that takes longer for a batch would hold a large one for long, and gain nothing from it. If the sinks
    // take longer, the network or a disk is saturated, and a large batch might time out.
    private static readonly TimeSpan FastBatchMax = TimeSpan.FromMilliseconds(500);

    private readonly Geometry _geometry = scope.Shape.Geometry;
    private readonly int _stripeBytes = StripeLayout.StripeBytesOf(scope.Shape.Geometry);
    private readonly ReadOnlyMemory<byte>[] _data = new ReadOnlyMemory<byte>[scope.Shape.Geometry.K];
    private readonly Memory<byte>[] _parity = new Memory<byte>[scope.Shape.Geometry.M];
    private SharedBuffer? _stripe;
    private int _filled;
    private bool _ended;
    private bool _isFast;
    private long? _lastBatchAt;

    /// <summary>Plain bytes in all batches so far.</summary>
    public long PlainBytes { get; private set; }

    /// <summary>The digests of all batches so far.</summary>
    public Digests Digests { get; } = new(scope.Shape.Geometry.Total);

    /// <summary>The next batch, with one reference. Not to be called after the last.</summary>
    /// <exception cref="ArgumentException">The body is empty.</exception>
    public async Task<ShardBatch> NextAsync(CancellationToken cancel)
    {
        bool preferLarge = _isFast && time.GetElapsedTime(_lastBatchAt!.Value) <= FastBatchMax;
        ShardBatch batch = await scope.RentAsync(preferLarge, cancel).ConfigureAwait(false);
        long started = time.GetTimestamp();

        // A full batch waits for the first bytes of the next one, because the last fragment of a shard carries an end flag.
        while (!_ended && (batch.PlainBytes < batch.Shape.PlainBytes || _filled == 0))
        {
            _stripe ??= new SharedBuffer(_stripeBytes);
            if (_filled < _stripeBytes)
            {
                int read = await body.ReadAsync(_stripe.Memory[_filled..], cancel).ConfigureAwait(false);
                _filled += read;
                _ended = read == 0;
            }

            if ((_filled == _stripeBytes || (_ended && _filled > 0)) && batch.PlainBytes < batch.Shape.PlainBytes)
                Encode(_stripe.Memory, batch);
        }

        if (batch.PlainBytes == 0)
            throw new ArgumentException("An empty body has no shards.");
        if (_ended)
        {
            ReleaseStripe();
            batch.MarkLast();
        }

        _lastBatchAt = time.GetTimestamp();
        _isFast = time.GetElapsedTime(started, _lastBatchAt.Value) <= FastBatchMax;
        Digests.Append(batch);
        return batch;
    }

    /// <summary>The body as it was at first, given the plain bytes of all batches so far.</summary>
    public Stream Reopen(byte[] start) => _ended
        ? new MemoryStream(start, writable: false)
        : new PrefixedStream(start, new PrefixedStream(_stripe!.Memory[.._filled].ToArray(), body));

    /// <summary>No read may be under way.</summary>
    public void Dispose()
    {
        ReleaseStripe();
        Digests.Dispose();
    }

    private void Encode(Memory<byte> stripe, ShardBatch batch)
    {
        int cell = StripeLayout.CellSizeOf(_filled, _geometry);
        stripe.Span[_filled..(cell * _data.Length)].Clear();
        byte[] parity = TransferArrays.Pool.Rent(cell * _parity.Length);
        for (int k = 0; k < _data.Length; k++)
            _data[k] = stripe.Slice(k * cell, cell);
        for (int m = 0; m < _parity.Length; m++)
            _parity[m] = parity.AsMemory(m * cell, cell);
        if (_parity.Length > 0)
            _geometry.Code.Encode(_data, _parity);

        ulong fragment = (ulong)(PlainBytes / _stripeBytes) * BatchShape.FragmentsPerCell;
        int offset = (int)FragmentLayout.SealedBytes(batch.ShardBodyBytes);
        for (int shard = 0; shard < _geometry.Total; shard++)
        {
            ReadOnlyMemory<byte> plain = shard < _data.Length ? _data[shard] : _parity[shard - _data.Length];
            sealer.SealShardRun((uint)shard, fragment, _ended, plain.Span, batch.Shard(shard).Span[offset..]);
        }

        // A stalled upload must not keep an array alive that the pool has dropped.
        Array.Clear(_parity);
        TransferArrays.Pool.Return(parity);
        batch.ShardBodyBytes += cell;
        batch.PlainBytes += _filled;
        PlainBytes += _filled;
        ReleaseStripe();
    }

    private void ReleaseStripe()
    {
        _stripe?.Release();
        (_stripe, _filled) = (null, 0);
    }
}
