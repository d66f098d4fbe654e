using Predastore.Actors.Metadata;
using Predastore.Actors.Remotes;
using Predastore.Http.Admin.Exposure;
using Predastore.Http.Minio;
using Predastore.Http.Remotes;
using Predastore.Http.Requests;

namespace Predastore.Http.Migration;

/// <summary>
/// Detects remotes and policies that came from MinIO. A migration does not record which product its source was.
/// </summary>
public sealed class MinioOrigins(Gate gate) : IMinioOrigins
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    public async Task<bool?> IsMinioAsync(RemoteRow remote, CancellationToken cancel)
    {
        if (VolumeRemote.Is(remote))
            return true;
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        timeout.CancelAfter(Timeout);
        try
        {
            using RemoteStore store = RemoteStore.Open(remote, gate.Masters, gate.Time);
            RemoteResponse response = await store.Connection.SendAsync(new RemoteCall("/") { IsHead = true }, timeout.Token);

            if (response.IsOfMinio)
                return true;

            // An error proves nothing: it may come from a proxy whose MinIO was shut down.
            return response.IsOk ? false : null;
        }
        catch (Exception error)
            when (error is RemoteStoreException or OperationCanceledException && !cancel.IsCancellationRequested)
        {
            return null;
        }
    }

    public NarrowedPolicy? Narrow(string? bucket, string stored)
        => (bucket is null ? MinioRepair.OfIdentity(stored) : MinioRepair.OfBucket(bucket, stored)) is { } repair
            ? new NarrowedPolicy(repair.Text ?? "", repair.Reason, repair.IsCertain)
            : null;
}
