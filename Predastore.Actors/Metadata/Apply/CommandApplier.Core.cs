using Google.Protobuf;

namespace Predastore.Actors.Metadata.Apply;

/// <content>What the appliers of replication, migration, sites and rewind may call.</content>
internal sealed partial class CommandApplier : IApplyCore
{
    void IApplyCore.InsertVersion(BucketRow bucket, VersionRow row, VersionRow? replaced) => InsertVersion(bucket, row, replaced);

    void IApplyCore.AddVersion(BucketRow bucket, VersionRow row, VersionRow? newest) => AddVersion(bucket, row, newest);

    DeleteResult IApplyCore.DeleteCurrent(BucketRow bucket, DeleteVersions delete, DeleteItem item)
        => DeleteCurrent(bucket, delete, item);

    void IApplyCore.AddReference(VersionRow row) => AddReference(row);

    void IApplyCore.DropReference(VersionRow row) => DropReference(row);

    void IApplyCore.RemoveVersion(BucketRow bucket, VersionRow row) => RemoveVersion(bucket, row);

    void IApplyCore.EraseVersion(BucketRow bucket, VersionRow row) => EraseVersion(bucket, row);

    CommandResult? IApplyCore.AttachData(BucketRow bucket, PutVersion put, VersionRow row) => TakeData(bucket, put, row);

    CommandResult? IApplyCore.AttachData(BucketRow bucket, PutPart put, PartRow part) => TakeData(bucket, put, part);

    CommandResult? IApplyCore.CheckQuota(BucketRow bucket, PutVersion put) => CheckQuota(bucket, put);

    void IApplyCore.EmitEvent(BucketRow bucket, VersionRow row, EventOrigin origin, string name, Action<EventRow>? addFields)
        => Tell(bucket, row, origin, null, name, addFields);

    CommandResult IApplyCore.CreateUpload(BucketRow bucket, UploadRow upload)
        => Create(new CreateUpload { Bucket = bucket.Name, Upload = upload });

    void IApplyCore.AbortUpload(BucketRow bucket, UploadRow upload)
        => Abort(new AbortUpload { Bucket = bucket.Name, Key = upload.Key, UploadId = upload.UploadId });

    ByteString IApplyCore.NewUploadId(UploadRow upload) => UploadIdAt(NextPosition(), upload);

    void IApplyCore.StoreParts(ByteString uploadId, List<PartRow> parts) => StoreParts(uploadId, parts);

    void IApplyCore.DereferenceUpload(ByteString uploadId) => DereferenceUpload(uploadId);

    void IApplyCore.AddBucket(BucketRow bucket)
    {
        bucket.Uid = _context.NextStamp();
        _sites.OnBucketCreated(bucket);
        _rows.Counters().Buckets++;
        _context.Core.StoreBucket(bucket);
    }

    void IApplyCore.StoreBucket(BucketRow bucket)
    {
        bucket.Generation++;
        _sites.OnBucketChanged(bucket);
        _context.Rewind.OnBucketChanged(bucket);
        _rows.PutBucket(bucket);
    }

    bool IApplyCore.HasVersions(BucketRow bucket) => HasVersions(bucket);

    bool IApplyCore.TryDeleteBucket(BucketRow bucket)
        => Delete(new DeleteBucket { Name = bucket.Name }).Code == ResultCode.ResultOk;
}
