using Predastore.Actors.Backups;
using Predastore.Actors.Backups.Repositories;
using Predastore.Actors.Metadata;
using Predastore.Host.Client;
using Predastore.Host.Client.Buckets;
using Predastore.Host.Config;
using Predastore.Host.Features.Backups;
using Predastore.Host.Terminal;
using Predastore.Http.Admin.Backups;

namespace Predastore.Host.Restores;

/// <summary>
/// <c>s3d restore object</c>: reads object versions from a snapshot and sends them to a node. They stay encrypted on the way, so
/// the command needs no master key. Single use.
/// </summary>
internal sealed class ObjectRestorer(StatusTarget cluster, ObjectSelection selection, CommandContext context) : IDisposable
{
    // A request is limited to 256 KiB, and Base64 adds a third.
    private const int ChunkBytes = 180 << 10;
    private const int VersionsAtOnce = 8, AttemptsMax = 3;

    private readonly AdminSession _session = new(cluster, context.Time, AdminClient.ActionTimeout);
    private readonly ObjectRestoreReport _report = new(selection, context);

    /// <summary>True to create the target bucket if it is missing.</summary>
    public bool CreatesBucket { get; init; }

    public async Task<ExitCode> RunAsync(Repository repository, SnapshotManifest manifest, CancellationToken cancel)
    {
        RowsKey key = await RemoteBackupSource.DeriveKeyAsync(
            _session, new BackupKeyRequest(manifest.Tables.Salt.Memory, manifest.Tables.MasterKey), cancel);
        using var objects = new SnapshotObjects(new OpenSnapshot(repository, manifest, key));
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

    public void Dispose() => _session.Dispose();

    private async Task<RestoreResponse> SendAsync(
        SnapshotObjects objects, RestoreHead head, Task? after, CancellationToken cancel)
    {
        await (after ?? Task.CompletedTask);
        for (int attempt = 1; ; attempt++)
        {
            try
            {
                return await TryAsync(objects, head, cancel);
            }
            catch (StartupException error) when (error.ExitCode == ExitCode.Unreachable)
            {
                if (attempt == AttemptsMax)
                {
                    throw new StartupException(
                        $"{error.Message}; run the command again, which skips the versions already restored", error.ExitCode);
                }

                await Task.Delay(TimeSpan.FromSeconds(2), context.Time, cancel);
            }
        }
    }

    private async Task<RestoreResponse> TryAsync(SnapshotObjects objects, RestoreHead head, CancellationToken cancel)
    {
        (Guid id, long offset) = (Guid.NewGuid(), 0);
        try
        {
            await foreach (ReadOnlyMemory<byte> bytes in objects.StreamAsync(head, cancel))
            {
                for (int at = 0; at < bytes.Length; at += ChunkBytes)
                {
                    var chunk = new RestoreChunk(id, offset, bytes[at..Math.Min(bytes.Length, at + ChunkBytes)]);
                    RestoreResponse response = await SendChunkAsync(chunk, cancel);
                    if (response.Outcome != RestoreOutcome.NeedsData)
                        return response;
                    offset += chunk.Bytes.Length;
                }
            }

            throw new InvalidDataException("the snapshot has less data for it than its metadata says");
        }
        catch (InvalidDataException error)
        {
            // An empty chunk aborts the node's session.
            if (offset > 0)
                await _session.AskAsync(BackupActions.RestoreData, new RestoreChunk(id, offset, default), cancel);
            return new RestoreResponse { Outcome = RestoreOutcome.Failed, Message = error.Message };
        }
    }

    // Polls for as long as the node is working on the version.
    private async Task<RestoreResponse> SendChunkAsync(RestoreChunk chunk, CancellationToken cancel)
    {
        RestoreResponse response = RestoreResponse.Parser.ParseFrom(
            await _session.AskAsync(chunk.Offset == 0 ? BackupActions.Restore : BackupActions.RestoreData, chunk, cancel));
        var poll = new RestoreChunk(chunk.Id, RestoreSessions.PollOffset, default);
        while (response.Outcome == RestoreOutcome.Working)
            response = RestoreResponse.Parser.ParseFrom(await _session.AskAsync(BackupActions.RestoreData, poll, cancel));
        return response;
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
