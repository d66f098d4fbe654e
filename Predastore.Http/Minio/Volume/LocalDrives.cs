using System.Collections.Concurrent;
using Predastore.Actors.Migration;
using Predastore.Shards.Disk;

namespace Predastore.Http.Minio.Volume;

/// <summary>
/// The MinIO drives that the command line of this server names. No request can make it use another directory. File calls run on
/// the threads of their drive, so one that hangs holds up no other.
/// </summary>
/// <param name="directories">Absolute paths.</param>
public sealed class LocalDrives(IReadOnlyList<string> directories) : IDriveHost
{
    private static readonly TimeSpan DescribeTimeMax = TimeSpan.FromSeconds(3);

    private readonly MinioDrive[] _drives = [.. directories.Select(directory => new MinioDrive(directory))];
    private readonly ConcurrentDictionary<MinioDrive, string?> _ids = [];

    public IReadOnlyList<string> Directories => directories;

    public uint Node { get; init; }

    public async Task<DriveResponse> CallAsync(DriveRequest request, Memory<byte> shard, CancellationToken cancel)
    {
        if (request.Describe)
            return new DriveResponse { Drives = { await DescribeAsync() } };

        // After a restart, other nodes still know where the drives are.
        if (Find(request.Drive) is null)
            await DescribeAsync();
        if (Find(request.Drive) is not { } drive)
            return new DriveResponse { Failure = $"this host no longer has the drive {request.Drive}" };
        try
        {
            return await DiskQueue.Of(drive.Root).RunAsync(() => Run(drive, request, shard), cancel);
        }
        catch (MinioVolumeException error)
        {
            return new DriveResponse { Failure = error.Message };
        }
    }

    private static DriveResponse Run(MinioDrive drive, DriveRequest request, Memory<byte> shard) => request.OpCase switch
    {
        DriveRequest.OpOneofCase.ListBuckets => drive.ListBuckets(),
        DriveRequest.OpOneofCase.List => drive.List(request.Bucket, request.List),
        DriveRequest.OpOneofCase.ReadKey => drive.ReadKey(request.Bucket, request.ReadKey),
        DriveRequest.OpOneofCase.ReadShard => drive.ReadShard(request.Bucket, request.ReadShard, shard),
        DriveRequest.OpOneofCase.Delete => new DriveEraser(drive).Delete(request.Bucket, request.Delete),
        DriveRequest.OpOneofCase.RemoveBucket => new DriveEraser(drive).RemoveBucket(request.Bucket),
        _ => new DriveResponse { Failure = "this host does not know the request; upgrade it" },
    };

    private MinioDrive? Find(string id) => Array.Find(_drives, drive => _ids.GetValueOrDefault(drive) == id);

    private Task<DriveState[]> DescribeAsync() => Task.WhenAll(_drives.Select(async drive =>
    {
        DriveState state = await DiskQueue.Of(drive.Root).Share(drive, drive.Describe, DescribeTimeMax)
            ?? new DriveState { Path = drive.Root, Failure = $"{drive.Root} does not respond; check the drive" };
        try
        {
            _ids[drive] = DriveFormat.Of(state)?.Drive;
        }
        catch (MinioVolumeException)
        {
            // Whoever gets the state reports its format.
            _ids[drive] = null;
        }

        return state;
    }));
}
