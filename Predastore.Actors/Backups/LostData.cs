using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Actors.Metadata.Storage;
using Predastore.Actors.Objects;

namespace Predastore.Actors.Backups;

/// <summary>Why an object may be unreadable after a restore, in ascending order of severity.</summary>
public enum LossKind
{
    /// <summary>Nothing is wrong.</summary>
    None,

    /// <summary>Its data was still in the source of a migration.</summary>
    NotMigrated,

    /// <summary>This node lacks shards of it, and the restore cannot see whether other nodes have enough.</summary>
    Unconfirmed,

    /// <summary>Too few of its shards exist.</summary>
    Unreadable,
}

/// <summary>An object version that was not recovered. An unfinished multipart upload has no version.</summary>
public sealed record LostVersion(string Bucket, string Key, string? Version, LossKind Kind);

/// <summary>
/// Collects the data records that a restore could not recover, and maps them to object versions. Not thread-safe.
/// </summary>
public sealed class LostData
{
    // Keyed by half of the data id, which is unique enough: a restore of the wrong metadata may lose millions of records.
    private readonly Dictionary<UInt128, LossKind> _data = [];

    /// <summary>Every affected version, copies and multipart objects included.</summary>
    public IEnumerable<LostVersion> Versions(BackupRows rows)
    {
        Dictionary<ulong, string> buckets = rows.Table(KeySchema.BucketTable, BucketRow.Parser)
            .ToDictionary(bucket => bucket.Id, bucket => bucket.Name);
        Dictionary<ByteString, LossKind> uploads = Uploads(rows);
        foreach (VersionRow version in rows.Table(KeySchema.VersionTable, VersionRow.Parser))
        {
            LossKind kind = KindOf(version, uploads);
            if (kind != LossKind.None && buckets.TryGetValue(version.BucketId, out string? bucket))
                yield return new LostVersion(bucket, version.Key, VersionId.Format(version), kind);
        }

        foreach (UploadRow upload in uploads.Count == 0 ? [] : rows.Table(KeySchema.UploadTable, UploadRow.Parser))
        {
            if (upload.State == UploadState.UploadOpen && uploads.TryGetValue(upload.UploadId, out LossKind kind)
                && buckets.TryGetValue(upload.BucketId, out string? bucket))
                yield return new LostVersion(bucket, upload.Key, null, kind);
        }
    }

    /// <summary>Every affected version in the rewind history, also of deleted buckets.</summary>
    public IEnumerable<LostVersion> History(BackupRows rows)
    {
        if (_data.Count == 0 || !rows.HasHistory())
            yield break;
        Dictionary<ulong, string> buckets = rows.Table(KeySchema.RewindTable, RewindRow.Parser)
            .ToDictionary(state => state.BucketId, state => state.Name);
        Dictionary<ByteString, LossKind> uploads = Uploads(rows);
        foreach (VersionRow version in rows.Table(KeySchema.PastTable, PastRow.Parser).Select(row => row.Version))
        {
            LossKind kind = KindOf(version, uploads);
            if (kind != LossKind.None && buckets.TryGetValue(version.BucketId, out string? bucket))
                yield return new LostVersion(bucket, version.Key, VersionId.Format(version), kind);
        }
    }

    internal void Add(DataRow row, LossKind kind) => _data[Digests.ToNumber(row.DataId.Span[..16])] = kind;

    private Dictionary<ByteString, LossKind> Uploads(BackupRows rows)
    {
        Dictionary<ByteString, LossKind> uploads = [];
        foreach (PartRow part in _data.Count == 0 ? [] : rows.Table(KeySchema.PartTable, PartRow.Parser))
        {
            if (KindOf(part.DataId) > uploads.GetValueOrDefault(part.UploadId))
                uploads[part.UploadId] = KindOf(part.DataId);
        }

        return uploads;
    }

    private LossKind KindOf(VersionRow version, Dictionary<ByteString, LossKind> uploads) => version switch
    {
        { Remote: not null } => LossKind.NotMigrated,
        { UploadId.IsEmpty: true } => KindOf(version.DataId),
        _ => uploads.GetValueOrDefault(version.UploadId),
    };

    private LossKind KindOf(ByteString id)
        => id.IsEmpty ? LossKind.None : _data.GetValueOrDefault(Digests.ToNumber(id.Span[..16]));
}
