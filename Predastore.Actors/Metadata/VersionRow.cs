using Google.Protobuf;

namespace Predastore.Actors.Metadata;

/// <content>How replication and migration identify and complete a version.</content>
public sealed partial class VersionRow
{
    /// <summary>The ID of its data row or upload; empty if it has no shards.</summary>
    internal ByteString ContentId => DataId.IsEmpty ? UploadId : DataId;

    /// <summary>The ID of the upload that has its parts, also of those that a migration has fetched so far; else empty.</summary>
    internal ByteString PartsId => Remote?.UploadId ?? UploadId;

    /// <summary>What a listing shows of this version, without its data, attributes, tags and keys.</summary>
    internal VersionRow WithoutContent() => new()
    {
        BucketId = BucketId,
        Key = Key,
        Position = Position,
        IsNull = IsNull,
        DeleteMarker = DeleteMarker,
        Size = Size,
        Etag = Etag,
        ModifiedMs = ModifiedMs,
        Owner = Owner,
        ForeignId = ForeignId,
        Since = Since,
        Attributes = new Attributes(),
    };

    /// <summary>Takes the attributes, tags and locks that were read at the source of a migration.</summary>
    internal void TakeHeadersOf(VersionRow fetched)
    {
        Attributes = fetched.Attributes;
        Retention = fetched.Retention is { Mode: LockMode.LockNone } ? null : fetched.Retention;
        (LegalHold, LegalHoldKnown, OldKmsKey) = (fetched.LegalHold, fetched.LegalHoldKnown, fetched.OldKmsKey);
        if (Remote is not null)
            Checksum = fetched.Checksum;
        Apply.RowRules.Assign(Tags, fetched.Tags);
    }

    /// <summary>Its position; null for the null version, of which a key has only one.</summary>
    public Position? Slot => IsNull ? null : Position;

    /// <summary>A row with only its key, its position and its ids.</summary>
    public VersionRow Name() => new() { Key = Key, Position = Position, IsNull = IsNull, ForeignId = ForeignId };
}
