using Predastore.Actors.Backups;
using Predastore.Actors.Backups.Repositories;
using Predastore.Actors.Metadata;
using Predastore.Actors.Metadata.Recovery;
using Predastore.Actors.Nodes;
using Predastore.Host.Files;
using Predastore.Host.Plans;
using Predastore.Http.Admin.Backups;

namespace Predastore.Host.Features.Backups;

/// <summary>The backup source of the schedule: it reads the cluster from inside one of its nodes.</summary>
internal sealed class LocalBackupSource(
    NodePlan plan, ClusterNode node, string? recoveryKey, Action<string> warn, TimeProvider time) : IBackupSource
{
    private readonly PieceFetcher _pieces = new(warn);
    private readonly BackupLease _lease = new((hold, _) => Task.FromResult(Hold(node, hold)), warn, time);

    public string? RecoveryKey => recoveryKey;

    /// <summary>Runs a backup while this node holds back garbage collection.</summary>
    public Task<T> WithHoldAsync<T>(Func<CancellationToken, Task<T>> backup, CancellationToken cancel)
        => _lease.RunAsync(backup, cancel);

    public async Task<CapturedMetadata> CaptureAsync(CancellationToken cancel)
    {
        byte[] text = plan.OpensPeerPorts ? await File.ReadAllBytesAsync(plan.Cluster.Source, cancel) : [];
        await _lease.WidenAsync(cancel);
        DateTimeOffset began = time.GetUtcNow();
        FileStream copy = PrivateFile.CreateTemporary();
        try
        {
            await node.Backups.WriteRowsAsync(copy, cancel);
            var snapshot = new SnapshotFile(copy);
            snapshot.Check();
            await _lease.NarrowAsync(snapshot.Position.Index, cancel);
            return new CapturedMetadata(snapshot, began, plan.Cluster.Name, node.Reports.Own().Version, text);
        }
        catch
        {
            await copy.DisposeAsync();
            throw;
        }
    }

    public Task<RowsKey> DeriveKeyAsync(ReadOnlyMemory<byte> salt, CancellationToken cancel)
        => Task.FromResult(RowsKey.Derive(node.Masters.Keys, null, salt.Span)!);

    public Task<byte[]> SealKeysAsync(IReadOnlyList<string> ids, CancellationToken cancel)
        => Task.FromResult(recoveryKey is null ? [] : node.Masters.Keys.Seal(Convert.FromBase64String(recoveryKey), ids));

    public Task<byte[]?> FetchAsync(BackupItem item, int piece, CancellationToken cancel)
        => _pieces.FetchAsync(item, piece, async () =>
    {
        using var bytes = new MemoryStream(item.BytesOf(piece));
        await node.Backups.WritePieceAsync(item, piece, isOwnRow: true, bytes, cancel);
        return bytes.Length == bytes.Capacity ? bytes.GetBuffer() : bytes.ToArray();
    }, time, cancel);

    private static string? Hold(ClusterNode node, BackupHold hold)
    {
        try
        {
            node.Backups.Hold(hold.Id, hold.Release, hold.SnapshotIndex);
            return null;
        }
        catch (StoreException error)
        {
            return error.Message;
        }
    }
}
