using System.Text.Json;
using Google.Protobuf;
using Predastore.Actors.Backups;
using Predastore.Actors.Backups.Repositories;
using Predastore.Actors.Metadata.Recovery;
using Predastore.Host.Client;
using Predastore.Host.Config;
using Predastore.Host.Files;
using Predastore.Host.Terminal;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Backups;

namespace Predastore.Host.Features.Backups;

/// <summary>The backup source of <c>s3d admin backup</c>: it reads the cluster through the admin API.</summary>
internal sealed class RemoteBackupSource(StatusTarget cluster, string? clusterFile, CommandContext context)
    : IBackupSource, IDisposable
{
    private readonly AdminSession _session = new(cluster, context.Time, TimeSpan.FromSeconds(30));
    private readonly PieceFetcher _pieces = new(text => context.Error.WriteLine($"s3d: warning: {text}"));

    /// <summary>The status that <see cref="CaptureAsync"/> has seen.</summary>
    public ClusterStatus? Status { get; private set; }

    private BackupLease Lease => field ??= new(
        (hold, cancel) => _session.TellAllAsync(BackupActions.Hold, hold, cancel),
        text => context.Error.WriteLine($"s3d: warning: {text}"), context.Time);

    /// <summary>Requests the key that encrypts the metadata of a snapshot.</summary>
    public static async Task<RowsKey> DeriveKeyAsync(AdminSession session, BackupKeyRequest request, CancellationToken cancel)
    {
        BackupKey key = JsonSerializer.Deserialize(
            await session.AskAsync(BackupActions.Key, request, cancel), BackupActionJson.Default.BackupKey)!;
        return new RowsKey(key.MasterKey, key.Key);
    }

    /// <summary>
    /// Runs a backup while garbage collection is held back. Every node has the hold, so that one may be restarted.
    /// </summary>
    public Task<T> WithHoldAsync<T>(Func<CancellationToken, Task<T>> backup, CancellationToken cancel)
        => Lease.RunAsync(backup, cancel);

    public async Task<CapturedMetadata> CaptureAsync(CancellationToken cancel)
    {
        Status = await new StatusClient(context.Time).GetAsync(cluster, cancel);
        byte[] text = clusterFile is null ? await GeneratedFileAsync(cancel) : await File.ReadAllBytesAsync(clusterFile, cancel);
        await Lease.WidenAsync(cancel);
        DateTimeOffset began = context.Time.GetUtcNow();
        FileStream file = PrivateFile.CreateTemporary();
        try
        {
            await new AdminClient(context.Time)
                .DownloadAsync(cluster, BackupActions.Metadata, file, whole => new SnapshotFile(whole).Check(), cancel);
            var snapshot = new SnapshotFile(file);
            await Lease.NarrowAsync(snapshot.Position.Index, cancel);
            return new CapturedMetadata(snapshot, began, Status.Cluster, Status.Version, text);
        }
        catch
        {
            await file.DisposeAsync();
            throw;
        }
    }

    public async Task<RowsKey> DeriveKeyAsync(ReadOnlyMemory<byte> salt, CancellationToken cancel)
    {
        try
        {
            return await DeriveKeyAsync(_session, new BackupKeyRequest(salt), cancel);
        }
        catch (StartupException error) when (IsOlderNode(error))
        {
            throw new StartupException(
                "the nodes' version does not support repositories; upgrade them, or back up with --out", ExitCode.Refused);
        }
    }

    public Task<byte[]> SealKeysAsync(IReadOnlyList<string> ids, CancellationToken cancel)
        => _session.AskAsync(BackupActions.SealedKeys, new SealRequest(ids), cancel);

    public Task<byte[]?> FetchAsync(BackupItem item, int piece, CancellationToken cancel)
    {
        var request = new BackupPiece(item.Row.ToByteArray(), item.Bucket.ToByteArray(), piece);
        return _pieces.FetchAsync(
            item, piece, () => _session.AskAsync(BackupActions.Data, request, cancel), context.Time, cancel);
    }

    public void Dispose() => _session.Dispose();

    private static bool IsOlderNode(StartupException error)
        => error.Message.Contains("There is no such action", StringComparison.Ordinal);

    private async Task<byte[]> GeneratedFileAsync(CancellationToken cancel)
    {
        try
        {
            return await _session.AskAsync(BackupActions.ClusterFile, new NoArguments(), cancel);
        }
        catch (StartupException error) when (IsOlderNode(error))
        {
            return [];
        }
    }
}
