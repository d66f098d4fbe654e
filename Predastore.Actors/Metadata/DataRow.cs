using Predastore.Shards.Compression;
using Predastore.Shards.Striping;

namespace Predastore.Actors.Metadata;

/// <content>What the shards of a row hold. <see cref="Size"/> is the size before compression.</content>
public sealed partial class DataRow
{
    /// <summary>So many keys of at most 66 bytes fit into a command beside the rest of a row.</summary>
    internal const int KeysPerCommand = 3000;

    // Every read of an object reads all its keys.
    private const int KeysMax = 10_000;

    public bool IsCompressed => Codec == DataCodec.CodecZstd;

    /// <summary>The bytes that are striped over the data shards.</summary>
    public ulong StoredBytes => IsCompressed ? StoredSize : Size;

    /// <summary>Where those bytes lie.</summary>
    public StripeLayout Layout => new((long)StoredBytes, new Geometry((int)DataShards, (int)ParityShards));

    /// <summary>By compression. It can be slightly negative if only the first of many blocks has shrunk.</summary>
    public long SavedBytes => (long)Size - (long)StoredBytes;

    /// <summary>Only for a compressed row.</summary>
    internal BlockLayout Blocks => new((long)Size, (long)StoredSize);

    /// <summary>False if a copy to one more bucket must get its own data.</summary>
    internal bool HasRoomForKey(uint level) => Keys.Count < (level >= Feature.StagedKeys ? KeysMax : KeysPerCommand);

    /// <summary>Drops the keys that a reader in one bucket does not need.</summary>
    internal void KeepOnlyKeyOf(ulong bucketId)
    {
        WrappedKey[] own = [.. Keys.Where(key => key.BucketId == bucketId)];
        Keys.Clear();
        Keys.AddRange(own);
        Staged = null;
    }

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
