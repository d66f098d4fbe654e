using Predastore.Actors.Backups;
using Predastore.Actors.Backups.Repositories;
using Predastore.Host.Client;
using Predastore.Host.Config;
using Predastore.Host.Features.Backups;
using Predastore.Http.Admin.Backups;
using Predastore.Shards.Crypto;

namespace Predastore.Host.Restores;

/// <summary>Sends versions of a snapshot to a node. They stay encrypted, so it needs no master key. Thread-safe.</summary>
/// <param name="cluster">Whom to send them to.</param>
/// <param name="time">The clock.</param>
/// <param name="saved">The master key of the snapshot and the current one, if the nodes no longer have the former.</param>
internal sealed class VersionSender(StatusTarget cluster, TimeProvider time, MasterKeys? saved) : IDisposable
{
    // A request is limited to 256 KiB, and Base64 adds a third.
    private const int ChunkBytes = 180 << 10;
    private const int AttemptsMax = 3;

    private readonly AdminSession _session = new(cluster, time, AdminClient.ActionTimeout);
    private SnapshotKeys? _keys;

    /// <summary>Opens a snapshot with the saved keys, or else with a key that the cluster derives.</summary>
    public async Task<SnapshotObjects> OpenAsync(Repository repository, SnapshotManifest manifest, CancellationToken cancel)
    {
        // The response to a request without an ID names the current key.
        var request = new BackupKeyRequest(manifest.Tables.Salt.Memory, saved is null ? manifest.Tables.MasterKey : null);
        RowsKey key = await RemoteBackupSource.DeriveKeyAsync(_session, request, cancel);
        _keys = saved is null ? null : new SnapshotKeys(saved, key.MasterKey);
        return new SnapshotObjects(_keys?.Open(repository, manifest) ?? new OpenSnapshot(repository, manifest, key));
    }

    public void Dispose() => _session.Dispose();

    public async Task<RestoreResponse> SendAsync(SnapshotObjects objects, RestoreHead head, CancellationToken cancel)
    {
        head.Bucket = _keys?.Rewrap(head.Bucket) ?? head.Bucket;
        for (int attempt = 1; ; attempt++)
        {
            try
            {
                return await TryAsync(objects, head, cancel);
            }
            catch (StartupException error) when (error.IsOutage)
            {
                if (attempt == AttemptsMax)
                {
                    throw new StartupException(
                        $"{error.Message}; run the command again, which skips the versions already restored", error.ExitCode);
                }

                await Task.Delay(TimeSpan.FromSeconds(2), time, cancel);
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
}
