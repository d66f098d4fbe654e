using Google.Protobuf;

namespace Predastore.Actors.Metadata.Apply;

/// <summary>
/// The operations of <see cref="CommandApplier"/> that the appliers of replication, migration and sites may call. They keep
/// reference counts, usage, events and indexes right, which a direct write of the rows would not.
/// </summary>
internal interface IApplyCore
{
    /// <summary>Stores a version whose data is referenced already, and erases the null version that it replaces.</summary>
    void InsertVersion(BucketRow bucket, VersionRow row, VersionRow? replaced = null);

    /// <summary>The same for a new current version, which gets its id, its time and the default retention here.</summary>
    void AddVersion(BucketRow bucket, VersionRow row, VersionRow? newest);

    /// <summary>Deletes a key as a client would without a version id, and emits the event.</summary>
    DeleteResult DeleteCurrent(BucketRow bucket, DeleteVersions delete, DeleteItem item);

    /// <summary>Adds a reference to the data of a version, for one more row that has it.</summary>
    void AddReference(VersionRow row);

    void DropReference(VersionRow row);

    /// <summary>Deletes a version as a client would: the deletion is replicated, and a migration remembers it.</summary>
    void RemoveVersion(BucketRow bucket, VersionRow row);

    /// <summary>Deletes a version and releases its data, without a tombstone or a backlog entry.</summary>
    void EraseVersion(BucketRow bucket, VersionRow row);

    /// <summary>Gives a version the data that the command brings. Null, or the refusal with nothing written.</summary>
    CommandResult? AttachData(BucketRow bucket, PutVersion put, VersionRow row);

    /// <summary>The same for a part.</summary>
    CommandResult? AttachData(BucketRow bucket, PutPart put, PartRow part);

    /// <summary>Null if the quotas have room for the version.</summary>
    CommandResult? CheckQuota(BucketRow bucket, PutVersion put);

    /// <summary>Emits a bucket event. <paramref name="addFields"/> completes the stored rows of the event.</summary>
    void EmitEvent(BucketRow bucket, VersionRow row, EventOrigin origin, string name, Action<EventRow>? addFields = null);

    /// <summary>Begins a multipart upload. The result has its id.</summary>
    CommandResult CreateUpload(BucketRow bucket, UploadRow upload);

    void AbortUpload(BucketRow bucket, UploadRow upload);

    /// <summary>An id for an upload that the caller stores.</summary>
    ByteString NewUploadId(UploadRow upload);

    /// <summary>Stores the parts of a completed upload with their offsets, and drops its other parts.</summary>
    void StoreParts(ByteString uploadId, List<PartRow> parts);

    /// <summary>Drops one reference to a completed upload. After the last one its parts are garbage.</summary>
    void DereferenceUpload(ByteString uploadId);

    /// <summary>Deletes a part of an upload that is garbage, and drops its reference.</summary>
    void DropPart(PartRow part);

    /// <summary>Stores the heal row of a data row, and counts the data row under its new shape.</summary>
    void StoreHeal(DataRow data, HealRow heal);

    /// <summary>Stores a bucket under a free name. A standby gets it as a new bucket.</summary>
    void AddBucket(BucketRow bucket);

    /// <summary>Stores a changed bucket under its next generation, so that gateway caches and the standby follow.</summary>
    void StoreBucket(BucketRow bucket);

    /// <summary>
    /// Begins one of the <see cref="StoreTasks"/>, which may end in later commands. Hold no copy of the site's row meanwhile.
    /// </summary>
    void StartTask(StoreTask task);

    bool HasVersions(BucketRow bucket);

    /// <summary>False, with nothing written, if the bucket has versions or is being migrated.</summary>
    bool TryDeleteBucket(BucketRow bucket);
}
