using Predastore.Actors.Metadata;
using Predastore.Actors.Migration;
using Predastore.Http.Admin.Exposure;
using Predastore.Http.Minio;
using Predastore.Http.Requests;

namespace Predastore.Http.Remotes;

/// <summary>Recognises what came from MinIO. The record of a migration does not say which product its source was.</summary>
public sealed class MinioOrigins(Gate gate) : IMinioOrigins
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    public async Task<bool?> IsMinioAsync(RemoteRow remote, CancellationToken cancel)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        limit.CancelAfter(Timeout);
        try
        {
            using RemoteStore store = RemoteStore.Open(remote, gate.Masters, gate.Time);
            RemoteResponse answer = await store.Line.SendAsync(new RemoteCall("/") { IsHead = true }, limit.Token);

            // An error may come from a proxy whose MinIO was shut down.
            return answer.IsOfMinio ? true : answer.IsOk ? false : null;
        }
        catch (Exception error) when (error is RemoteStoreException or OperationCanceledException && !cancel.IsCancellationRequested)
        {
            return null;
        }
    }

    public NarrowedPolicy? Narrow(string? bucket, string stored)
        => (bucket is null ? MinioRepair.OfIdentity(stored) : MinioRepair.OfBucket(bucket, stored)) is { } repair
            ? new NarrowedPolicy(repair.Text ?? "", repair.Reason, repair.IsCertain)
            : null;
}
