using Google.Protobuf;

namespace Predastore.Actors.Metadata.Apply;

/// <content>The members of <see cref="IApplyCore"/> that the commands of this class do not use in the same form.</content>
internal sealed partial class CommandApplier : IApplyCore
{
    void IApplyCore.InsertVersion(BucketRow bucket, VersionRow row, VersionRow? replaced) => InsertVersion(bucket, row, replaced);

    void IApplyCore.EraseVersion(BucketRow bucket, VersionRow row) => EraseVersion(bucket, row);

    void IApplyCore.EmitEvent(BucketRow bucket, VersionRow row, EventOrigin origin, string name, Action<EventRow>? addFields)
        => Tell(bucket, row, origin, null, name, addFields);

    CommandResult IApplyCore.CreateUpload(BucketRow bucket, UploadRow upload)
        => Create(new CreateUpload { Bucket = bucket.Name, Upload = upload });

    void IApplyCore.AbortUpload(BucketRow bucket, UploadRow upload)
        => Abort(new AbortUpload { Bucket = bucket.Name, Key = upload.Key, UploadId = upload.UploadId });

    ByteString IApplyCore.NewUploadId(UploadRow upload) => UploadIdAt(NextPosition(), upload);

    void IApplyCore.StoreParts(ByteString uploadId, List<PartRow> parts) => StoreParts(uploadId, parts);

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

    void IApplyCore.StartTask(StoreTask task) => _sites.Start(task);

    bool IApplyCore.TryDeleteBucket(BucketRow bucket)
        => Delete(new DeleteBucket { Name = bucket.Name }).Code == ResultCode.ResultOk;
}
