using Predastore.Actors.Backups;
using Predastore.Actors.Backups.Repositories;
using Predastore.Actors.Metadata;
using Predastore.Host.Client;
using Predastore.Host.Client.Buckets;
using Predastore.Host.Config;
using Predastore.Host.Terminal;
using Predastore.Shards.Crypto;

namespace Predastore.Host.Restores;

/// <summary>
/// <c>s3d restore object</c>: reads object versions from a snapshot and sends them to a node. They stay encrypted on the way, so
/// the command needs no master key. Single use.
/// </summary>
internal sealed class ObjectRestorer(StatusTarget cluster, ObjectSelection selection, CommandContext context, MasterKeys? saved)
    : IDisposable
{
    private const int VersionsAtOnce = 8;

    private readonly VersionSender _sender = new(cluster, context.Time, saved);
    private readonly ObjectRestoreReport _report = new(selection, context);

    /// <summary>True to create the target bucket if it is missing.</summary>
    public bool CreatesBucket { get; init; }

    public async Task<ExitCode> RunAsync(Repository repository, SnapshotManifest manifest, CancellationToken cancel)
    {
        using SnapshotObjects objects = await _sender.OpenAsync(repository, manifest, cancel);
        if (CreatesBucket)
            await CreateBucketAsync(await objects.BucketAsync(selection.Bucket, cancel), cancel);
        var progress = new ObjectRestoreProgress(context.Out, context.Time, () => objects.CountAsync(selection, cancel));
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        var sending = new Queue<(VersionRow Version, Task<RestoreResponse> Response)>();
        try
        {
            (string? Key, Task Sent) previous = (null, Task.CompletedTask);
            await foreach (RestoreHead head in objects.FindAsync(selection, cancel))
            {
                // The versions of a key are sent one by one and newest first, so that an older one is never briefly current.
                Task<RestoreResponse> response = SendAsync(
                    objects, head, previous.Key == head.Version.Key ? previous.Sent : null, ending.Token);
                sending.Enqueue((head.Version, response));
                previous = (head.Version.Key, response);
                if (sending.Count == VersionsAtOnce)
                    await CountAsync(sending.Dequeue(), progress);
            }

            while (sending.Count > 0)
                await CountAsync(sending.Dequeue(), progress);
        }
        finally
        {
            await ending.CancelAsync();
            await Task.WhenAll(sending.Select(one => (Task)one.Response)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        return _report.Finish(manifest);
    }

    public void Dispose() => _sender.Dispose();

    private async Task<RestoreResponse> SendAsync(
        SnapshotObjects objects, RestoreHead head, Task? after, CancellationToken cancel)
    {
        await (after ?? Task.CompletedTask);
        return await _sender.SendAsync(objects, head, cancel);
    }

    private async Task CountAsync((VersionRow Version, Task<RestoreResponse> Response) sent, ObjectRestoreProgress progress)
    {
        _report.Add(sent.Version, await sent.Response);
        await progress.AddAsync(sent.Version.Size);
    }

    private async Task CreateBucketAsync(BucketRow original, CancellationToken cancel)
    {
        using var session = new S3Session(cluster, context.Time, cancel) { Wait = AdminClient.ActionTimeout };
        var buckets = new BucketClient(session);
        if (!await buckets.IsMissingAsync(selection.Target))
            return;
        // A bucket with suspended versioning has versions too, and only enabled versioning takes them back.
        await buckets.EnsureAsync(selection.Target, original.Versioning != Versioning.Off, original.ObjectLock);
        context.Out.WriteLine($"Created bucket {selection.Target} in your account. Set its policy and other settings again.");
    }
}
