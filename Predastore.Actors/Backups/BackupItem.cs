using System.Security.Cryptography;
using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Shards.Crypto;
using Predastore.Shards.Striping;

namespace Predastore.Actors.Backups;

/// <summary>
/// The data of one object or part in a backup: its K data shards, sealed as on the disks. A restore computes the parity again.
/// <code>
/// data    the items of <see cref="BackupRows.Items"/>, one after the other
/// item    its pieces; each covers PieceFragments fragments of every data shard, the last one the rest
/// piece   1 byte Present, then the sealed fragments of shard 0 .. K-1; or only 1 byte Lost
/// </code>
/// </summary>
/// <param name="Row">The data.</param>
/// <param name="Bucket">A bucket whose key opens it.</param>
public sealed record BackupItem(DataRow Row, BucketRow Bucket)
{
    /// <summary>The first byte of a piece.</summary>
    public const byte Lost = 0, Present = 1;

    internal const int PieceFragments = 32;

    /// <summary>True if an administrator has accepted its loss. A backup that lacks it is still complete.</summary>
    public bool IsGivenUp { get; init; }

    /// <summary>The number of its pieces.</summary>
    public int Pieces => (int)((FragmentLayout.FragmentCount(Layout.ShardBytes) + PieceFragments - 1) / PieceFragments);

    internal StripeLayout Layout { get; } = Row.Layout;

    internal ObjectHash Hash { get; } = new(Row.ObjectHash.Span);

    /// <summary>
    /// Names its sealed bytes: SHA-256 of the object hash and the digests of the data shards, cut to 16 bytes. It stays when shards
    /// move, and changes with a rewrite. The hash alone would not do, because two restores of one backup can give out the same one.
    /// </summary>
    internal ByteString Mark => field ??= MarkOf(Row);

    /// <summary>Sealed bytes of a piece, of all data shards together.</summary>
    public int BytesOf(int piece) => ShardBytesOf(piece) * Layout.Geometry.K;

    /// <inheritdoc/>
    public override string ToString() => $"data {Hash} of bucket {Bucket.Name}";

    internal int ShardBytesOf(int piece) => (int)FragmentLayout.SealedRange(Layout.ShardBytes, FragmentsOf(piece)).Length;

    internal IndexRange FragmentsOf(int piece)
    {
        long first = (long)piece * PieceFragments;
        return new IndexRange(first, Math.Min(PieceFragments, FragmentLayout.FragmentCount(Layout.ShardBytes) - first));
    }

    private static ByteString MarkOf(DataRow row)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        foreach (ByteString part in row.Digests.Take((int)row.DataShards).Prepend(row.ObjectHash))
            hash.AppendData(part.Span);
        return ByteString.CopyFrom(hash.GetHashAndReset(), 0, 16);
    }
}
