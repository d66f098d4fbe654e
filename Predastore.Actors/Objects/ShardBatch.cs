using Predastore.Shards;
using Predastore.Shards.Crypto;
using Predastore.Shards.Striping;

namespace Predastore.Actors.Objects;

/// <summary>
/// The element of an upload graph: a run of stripes, laid out as the sealed bytes that each shard will get. One pooled array;
/// counted references, one for each shard sink and one for the stages before them.
/// <code>
/// | shard 0: fragment, fragment, ... | shard 1: ... | ... | shard K+M-1 |     each fragment: header 32, body 8192, tag 16
/// </code>
/// </summary>
internal sealed class ShardBatch
{
    private const int FrameBytes = 32 * FragmentLayout.FragmentBytesMax;

    private readonly BatchScope _scope;
    private byte[]? _array;
    private int _references;

    internal ShardBatch(BatchScope scope, BatchShape shape)
    {
        _scope = scope;
        Shape = shape;
        _array = TransferArrays.Pool.Rent(shape.ArrayBytes);
        _references = 1;
    }

    /// <summary>Sizes of this batch when it is full.</summary>
    public BatchShape Shape { get; }

    /// <summary>The most that one timed write passes to a sink, so that a large batch needs no faster link.</summary>
    public int WriteBytesMax => Math.Max(_scope.Shape.ShardArrayBytes, FrameBytes);

    /// <summary>Plain bytes of the object in this batch.</summary>
    public int PlainBytes { get; set; }

    /// <summary>Body bytes of every shard in this batch, padding included.</summary>
    public int ShardBodyBytes { get; set; }

    /// <summary>True for the object's last batch.</summary>
    public bool IsLast { get; private set; }

    /// <summary>The sealed region of a shard, whole.</summary>
    public Memory<byte> Shard(int shard) => Array.AsMemory(shard * Shape.ShardArrayBytes, Shape.ShardArrayBytes);

    /// <summary>The sealed bytes of a shard that this batch really has.</summary>
    public ReadOnlyMemory<byte> Sealed(int shard) => Shard(shard)[..(int)FragmentLayout.SealedBytes(ShardBodyBytes)];

    private byte[] Array => _array ?? throw new ObjectDisposedException(nameof(ShardBatch));

    /// <summary>Ends every shard with this batch.</summary>
    public void MarkLast()
    {
        IsLast = true;
        int last = (int)FragmentLayout.OffsetOf(FragmentLayout.FragmentCount(ShardBodyBytes) - 1);
        for (int shard = 0; shard < Shape.Geometry.Total; shard++)
            FragmentLayout.MarkEnd(Shard(shard).Span[last..]);
    }

    /// <summary>Adds references.</summary>
    public void Retain(int count) => Interlocked.Add(ref _references, count);

    /// <summary>Gives one reference back; the last one returns the array.</summary>
    public void Release()
    {
        int left = Interlocked.Decrement(ref _references);
        ArgumentOutOfRangeException.ThrowIfNegative(left, nameof(_references));
        if (left == 0)
            Return();
    }

    /// <summary>Returns the array whatever the count; only after all I/O on it has ended.</summary>
    internal void Return()
    {
        if (Interlocked.Exchange(ref _array, null) is not { } array)
            return;
        TransferArrays.Pool.Return(array);
        _scope.Forget(this);
    }
}

/// <summary>Sizes of an upload's batches.</summary>
internal sealed record BatchShape
{
    /// <summary>Fragments in a full cell.</summary>
    public const int FragmentsPerCell = StripeLayout.CellBytes / FragmentLayout.BodyBytesMax;

    private const int PlainBytesTarget = 512 << 10;
    private const int LargeStripesMin = 4;

    // Building a graph costs more than it gains for two batches.
    private const int WholeBytesMax = 2 * PlainBytesTarget;

    /// <summary>Shape for a geometry: as many whole stripes as make about 512 KiB of object, or the whole of an object of at most 1 MiB.</summary>
    /// <param name="geometry">K and M.</param>
    /// <param name="sizeHint">Expected bytes of the object, or -1.</param>
    public BatchShape(Geometry geometry, long sizeHint = -1)
    {
        Geometry = geometry;
        Stripes = sizeHint is > 0 and <= WholeBytesMax
            ? (int)new StripeLayout(sizeHint, geometry).StripeCount
            : Math.Max(1, PlainBytesTarget / StripeLayout.StripeBytesOf(geometry));
    }

    /// <summary>K and M.</summary>
    public Geometry Geometry { get; }

    /// <summary>Stripes in a full batch.</summary>
    public int Stripes { get; private init; }

    /// <summary>Plain bytes in a full batch.</summary>
    public int PlainBytes => Stripes * StripeLayout.StripeBytesOf(Geometry);

    /// <summary>Sealed bytes of a shard in a full batch.</summary>
    public int ShardArrayBytes => Stripes * FragmentsPerCell * FragmentLayout.FragmentBytesMax;

    /// <summary>Sealed bytes of all shards in a full batch.</summary>
    public int ArrayBytes => ShardArrayBytes * Geometry.Total;

    /// <summary>The memory of a batch.</summary>
    public int RentedBytes => TransferArrays.LengthFor(ArrayBytes);

    /// <summary>The shape for a fast client: about 1 MiB of object, and at least 256 KiB for each shard.</summary>
    public BatchShape Enlarged()
    {
        int stripes = Math.Max(LargeStripesMin, WholeBytesMax / StripeLayout.StripeBytesOf(Geometry));
        return this with { Stripes = Math.Max(Stripes, stripes) };
    }

    /// <summary>Where body byte n of a run lies in its sealed region.</summary>
    public static int SealedOffset(int bodyOffset)
        => (bodyOffset / FragmentLayout.BodyBytesMax * FragmentLayout.FragmentBytesMax)
            + FragmentLayout.HeaderBytes + (bodyOffset % FragmentLayout.BodyBytesMax);
}
