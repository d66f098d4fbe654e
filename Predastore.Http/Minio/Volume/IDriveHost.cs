using Predastore.Actors.Migration;

namespace Predastore.Http.Minio.Volume;

/// <summary>The MinIO drives of one host. Thread-safe.</summary>
public interface IDriveHost
{
    /// <summary>The node that runs on the host; 0 before a cluster has formed.</summary>
    uint Node { get; }

    /// <summary>Carries a request out. The caller bounds the time.</summary>
    /// <param name="request">The request.</param>
    /// <param name="shard">Takes the bytes of a shard. After an exception it may still be written to.</param>
    /// <param name="cancel">Ends the wait.</param>
    /// <exception cref="IOException">The host cannot be reached.</exception>
    /// <exception cref="OperationCanceledException">Also if the drive hangs.</exception>
    Task<DriveResponse> CallAsync(DriveRequest request, Memory<byte> shard, CancellationToken cancel);
}
