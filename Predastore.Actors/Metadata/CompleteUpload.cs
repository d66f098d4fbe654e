using Google.Protobuf;

namespace Predastore.Actors.Metadata;

public sealed partial class CompleteUpload
{
    /// <summary>Completes the copy of a version, whose parts were stored as they came.</summary>
    internal static CompleteUpload OfCopy(BucketRow bucket, VersionRow row, ByteString upload, List<CompletePart> parts)
    {
        ByteString? packed = Metadata.PackedParts.TryPack(parts);
        return new CompleteUpload
        {
            Bucket = bucket.Name,
            BucketId = bucket.Id,
            Key = row.Key,
            UploadId = upload,
            ExpectedSize = row.Size,
            CustomerKey = true,
            PackedParts = packed ?? ByteString.Empty,
            Parts = { packed is { IsEmpty: false } ? [] : parts },
        };
    }
}
