using Predastore.Shards.Compression;
using Predastore.Shards.Striping;

namespace Predastore.Actors.Metadata;

/// <content>What the shards of a row hold. <see cref="Size"/> is the size before compression.</content>
public sealed partial class DataRow
{
    public bool IsCompressed => Codec == DataCodec.CodecZstd;

    /// <summary>The bytes that are striped over the data shards.</summary>
    public ulong StoredBytes => IsCompressed ? StoredSize : Size;

    /// <summary>Where those bytes lie.</summary>
    public StripeLayout Layout => new((long)StoredBytes, new Geometry((int)DataShards, (int)ParityShards));

    /// <summary>By compression. It can be slightly negative if only the first of many blocks has shrunk.</summary>
    public long SavedBytes => (long)Size - (long)StoredBytes;

    /// <summary>Only for a compressed row.</summary>
    internal BlockLayout Blocks => new((long)Size, (long)StoredSize);

    /// <summary>A copy that reads as the stored bytes, without decompression.</summary>
    internal DataRow AsStored() => new(this) { Size = StoredBytes, StoredSize = 0, Codec = DataCodec.CodecUntried };

    /// <summary>The reverse: records what the bytes of a row that was just written are.</summary>
    internal void SetCodec(DataCodec codec, ulong logicalSize)
    {
        Codec = codec;
        if (IsCompressed)
            (StoredSize, Size) = (Size, logicalSize);
    }
}
