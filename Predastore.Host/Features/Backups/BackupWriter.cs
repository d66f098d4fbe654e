using System.Text.Json;
using Predastore.Actors.Backups;
using Predastore.Actors.Backups.Repositories;
using Predastore.Actors.Metadata;
using Predastore.Actors.Metadata.Recovery;
using Predastore.Host.Client;
using Predastore.Host.Config;
using Predastore.Host.Terminal;
using Predastore.Http.Admin;
using Predastore.Http.Admin.MasterKeys;

namespace Predastore.Host.Features.Backups;

/// <summary>Makes a single backup of a cluster that serves: first the metadata, then the data that it names. For one use.</summary>
internal sealed class BackupWriter(StatusTarget target, IRepositoryFiles place, CommandContext context)
{
    public const string ClusterFileName = "cluster.toml";

    /// <summary>The files that a backup writes first and last.</summary>
    private static readonly string[] Marks = [Volumes.FileOf(BackupNote.MetadataName, 1), BackupNote.FileName];

    private const int PiecesAtOnce = 8;

    private BackupItem? _lastUnreadable;
    private long _unreadable;

    /// <inheritdoc cref="UnsealedKeysCheck"/>
    public UnsealedKeysCheck? CheckKeys { get; init; }

    /// <summary>The status of the cluster when the backup began.</summary>
    public ClusterStatus? Status { get; private set; }

    /// <summary>True if a full backup was started in a directory.</summary>
    public static bool IsIn(string directory) => Marks.Any(file => File.Exists(Path.Combine(directory, file)));

    /// <exception cref="StartupException">The backup is not finished.</exception>
    public async Task<BackupNote> WriteAsync(string? clusterFile, bool withData, CancellationToken cancel)
    {
        if (await ExistsAsync(cancel))
            throw new StartupException($"{place.Name} already exists, and a backup overwrites nothing; use a new location for --out", ExitCode.Usage);
        using var cluster = new RemoteBackupSource(target, clusterFile, context);
        return await cluster.WithHoldAsync(token => CopyAsync(cluster, withData, token), cancel);
    }

    // In a bucket it reads instead of listing, because a full backup needs no permission to list.
    private async Task<bool> ExistsAsync(CancellationToken cancel) => BackupBucket.Is(place.Name)
        ? (await Task.WhenAll(Marks.Append(ClusterFileName).Select(file => place.ReadAsync(file, cancel))))
            .Any(found => found is not null)
        : Path.Exists(place.Name);

    private async Task<BackupNote> CopyAsync(RemoteBackupSource cluster, bool withData, CancellationToken cancel)
    {
        CapturedMetadata moment = await cluster.CaptureAsync(cancel);
        using SnapshotFile snapshot = moment.Snapshot;
        (var rows, ClusterStatus status) = (new BackupRows(snapshot), Status = cluster.Status!);
        string[] keys =
        [
            .. (status.MasterKeys?.Keys ?? []).Where(key => MasterKeyStates.IsNeeded(key.State)).Select(key => key.Id)
                .Union(rows.MasterKeys()),
        ];
        byte[] sealedKeys = rows.FeatureLevel() >= Feature.RecoveryKey ? await cluster.SealKeysAsync(keys, cancel) : [];
        if (sealedKeys is [])
            CheckKeys?.Invoke(rows, keys, inherited: []);
        Volumes metadata = await CopyAsync(snapshot, cancel);
        if (!moment.ClusterFile.IsEmpty)
            await place.WriteAsync(ClusterFileName, moment.ClusterFile, cancel);
        Volumes? data = withData ? await CopyAsync(cluster, rows, cancel) : null;
        var note = new BackupNote(1, status.Cluster, status.ClusterId ?? "", moment.Began, snapshot.Rows, status.FeatureLevel ?? 1, status.Version,
            keys, metadata, data, _unreadable, rows.CountRemote())
        {
            Unlisted = rows.UnlistedBuckets() is [_, ..] unlisted ? unlisted : null,
            SealedKeys = sealedKeys is [] ? null : sealedKeys,
        };
        await place.WriteAsync(BackupNote.FileName, JsonSerializer.SerializeToUtf8Bytes(note, BackupJson.Default.BackupNote), cancel);
        return note;
    }

    private async Task<Volumes> CopyAsync(SnapshotFile snapshot, CancellationToken cancel)
    {
        var volumes = new VolumeWriter(place, BackupNote.MetadataName);
        byte[] buffer = new byte[1 << 20];
        for (int count; (count = snapshot.Read(buffer)) > 0;)
            await volumes.WriteAsync(buffer.AsMemory(0, count), cancel);
        return await volumes.FinishAsync(cancel);
    }

    private async Task<Volumes> CopyAsync(RemoteBackupSource cluster, BackupRows rows, CancellationToken cancel)
    {
        var volumes = new VolumeWriter(place, BackupNote.DataName);
        var progress = new Progress(context.Out, context.Time);
        long total = rows.Items().Sum(item => (long)item.Row.StoredBytes);
        var coming = new Queue<Piece>();
        foreach (BackupItem item in rows.Items())
        {
            for (int piece = 0; piece < item.Pieces; piece++)
            {
                coming.Enqueue(new Piece(item, cluster.FetchAsync(item, piece, cancel)));
                if (coming.Count == PiecesAtOnce)
                    await AppendAsync(volumes, coming.Dequeue(), cancel);
                progress.Tell(volumes.Bytes, total);
            }
        }

        foreach (Piece piece in coming)
            await AppendAsync(volumes, piece, cancel);
        return await volumes.FinishAsync(cancel);
    }

    // One lost object must not prevent the backup of all others.
    private async Task AppendAsync(VolumeWriter volumes, Piece piece, CancellationToken cancel)
    {
        byte[]? bytes = await piece.Bytes;
        await volumes.WriteAsync(new[] { bytes is null ? BackupItem.Lost : BackupItem.Present }, cancel);
        await volumes.WriteAsync(bytes, cancel);
        if (bytes is null && !piece.Item.IsGivenUp && !ReferenceEquals(piece.Item, _lastUnreadable))
            (_lastUnreadable, _unreadable) = (piece.Item, _unreadable + 1);
    }

    private sealed record Piece(BackupItem Item, Task<byte[]?> Bytes);
}
