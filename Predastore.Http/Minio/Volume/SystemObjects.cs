using Predastore.Actors.Migration;

namespace Predastore.Http.Minio.Volume;

/// <summary>Shows only the formats, the bucket names and MinIO's own objects of some drives, and changes nothing.</summary>
public sealed class SystemObjects(IDriveHost drives) : IDriveHost
{
    public uint Node => drives.Node;

    public Task<DriveResponse> CallAsync(DriveRequest request, Memory<byte> shard, CancellationToken cancel)
        => request is { Describe: true } or { ListBuckets: true }
            or { Bucket: MinioDrive.SystemBucket, OpCase: DriveRequest.OpOneofCase.ReadKey or DriveRequest.OpOneofCase.ReadShard }
            ? drives.CallAsync(request, shard, cancel)
            : Task.FromResult(new DriveResponse { Failure = "this host is not a member of a cluster yet" });
}
