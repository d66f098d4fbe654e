using System.Text.Json;
using Google.Protobuf;
using Predastore.Actors.Backups;
using Predastore.Actors.Metadata.Recovery;
using Predastore.Host.Client;
using Predastore.Host.Config;
using Predastore.Host.Files;
using Predastore.Host.Terminal;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Backups;
using Predastore.Http.Admin.MasterKeys;
using Predastore.Http.Protocol;

namespace Predastore.Host.Backups;

/// <summary>Copies a cluster that serves: first a snapshot of the metadata, then the data that this snapshot names. For one use.</summary>
internal sealed class BackupWriter(StatusTarget cluster, IBackupPlace place, CommandContext context) : IDisposable
{
    public const string ClusterFileName = "cluster.toml";

    /// <summary>The files that a backup writes first and last.</summary>
    public static readonly string[] Marks = [Volumes.FileOf(BackupNote.MetadataName, 1), BackupNote.FileName];

    private const int PiecesAtOnce = 8;
    private const int UnreadableNamedMax = 20;
    private static readonly TimeSpan RenewInterval = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan OutageMax = TimeSpan.FromMinutes(2);

    private readonly AdminSession _session = new(cluster, context.Time, TimeSpan.FromSeconds(30));
    private readonly Guid _id = Guid.NewGuid();
    private BackupItem? _lastUnreadable;
    private long _unreadable;
    private bool _isHeld;

    /// <exception cref="StartupException">The backup is not finished.</exception>
    public async Task<BackupNote> WriteAsync(string? clusterFile, bool withData, CancellationToken cancel)
    {
        if (!await place.IsFreeAsync(cancel))
            throw new StartupException($"{place.Name} exists, and a backup overwrites nothing; name another place with --out", ExitCode.Usage);

        // The hold begins before the snapshot, or data that the snapshot names could go in between. All nodes hold, so that one may be restarted.
        if (await HoldAsync(release: false, cancel) is { } why)
            throw new StartupException($"no node can begin a backup ({why})", ExitCode.Unreachable);
        _isHeld = true;
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        Task holding = RenewAsync(ending.Token);
        try
        {
            return await CopyAsync(clusterFile, withData, ending.Token);
        }
        finally
        {
            await ending.CancelAsync();
            await holding.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await HoldAsync(release: true, CancellationToken.None);
        }
    }

    public void Dispose() => _session.Dispose();

    private async Task<BackupNote> CopyAsync(string? clusterFile, bool withData, CancellationToken cancel)
    {
        ClusterStatus status = await new StatusClient(context.Time).GetAsync(cluster, cancel);
        DateTimeOffset began = context.Time.GetUtcNow();
        ulong rows = 0;
        await using FileStream file = PrivateFile.CreateTemporary();
        await new AdminClient(context.Time).DownloadAsync(cluster, BackupActions.Metadata, file, whole => rows = new SnapshotFile(whole).Check(), cancel);
        using var snapshot = new SnapshotFile(file);
        Volumes metadata = await CopyAsync(snapshot, cancel);
        if (clusterFile is not null)
            await place.WriteAsync(ClusterFileName, await File.ReadAllBytesAsync(clusterFile, cancel), cancel);
        Volumes? data = withData ? await CopyAsync(new BackupRows(snapshot), cancel) : null;
        var note = new BackupNote(1, status.Cluster, status.ClusterId ?? "", began, rows, status.FeatureLevel ?? 1, status.Version,
            [.. (status.MasterKeys?.Keys ?? []).Where(key => MasterKeyStates.IsNeeded(key.State)).Select(key => key.Id)],
            metadata, data, _unreadable);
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

    private async Task<Volumes> CopyAsync(BackupRows rows, CancellationToken cancel)
    {
        var volumes = new VolumeWriter(place, BackupNote.DataName);
        var progress = new Progress(context.Out, context.Time);
        long total = rows.Items().Sum(item => (long)item.Row.Size);
        var coming = new Queue<Task<Piece>>();
        foreach (BackupItem item in rows.Items())
        {
            for (int piece = 0; piece < item.Pieces; piece++)
            {
                coming.Enqueue(FetchAsync(item, piece, cancel));
                if (coming.Count == PiecesAtOnce)
                    await AppendAsync(volumes, await coming.Dequeue(), cancel);
                progress.Tell(volumes.Bytes, total);
            }
        }

        foreach (Task<Piece> piece in coming)
            await AppendAsync(volumes, await piece, cancel);
        return await volumes.FinishAsync(cancel);
    }

    // One lost object must not prevent the backup of all others.
    private async Task AppendAsync(VolumeWriter volumes, Piece piece, CancellationToken cancel)
    {
        await volumes.WriteAsync(new[] { piece.Fault is null ? BackupItem.Present : BackupItem.Lost }, cancel);
        await volumes.WriteAsync(piece.Bytes, cancel);
        if (piece.Fault is null || ReferenceEquals(piece.Item, _lastUnreadable))
            return;
        _lastUnreadable = piece.Item;
        if (++_unreadable <= UnreadableNamedMax)
            context.Error.WriteLine(SafeText.Line($"s3d: warning: the cluster cannot read {piece.Item}: {piece.Fault}"));
    }

    private async Task<Piece> FetchAsync(BackupItem item, int piece, CancellationToken cancel)
    {
        var request = new BackupPiece(item.Row.ToByteArray(), item.Bucket.ToByteArray(), piece);
        long started = context.Time.GetTimestamp();
        while (true)
        {
            try
            {
                byte[] bytes = await _session.AskAsync(BackupActions.Data, request, cancel);
                return bytes.Length == item.BytesOf(piece) ? new Piece(item, bytes, null)
                    : throw new StartupException($"a node sent {bytes.Length} bytes of {item}, not {item.BytesOf(piece)}", ExitCode.Unreachable);
            }
            catch (StartupException lost) when (lost.ExitCode == ExitCode.Refused)
            {
                return new Piece(item, [], lost.Message);
            }
            catch (StartupException) when (context.Time.GetElapsedTime(started) < OutageMax)
            {
                await Task.Delay(TimeSpan.FromSeconds(1), context.Time, cancel);
            }
        }
    }

    // Returns why it failed. A refusal must end neither the renewals nor a backup that is finished.
    private async Task<string?> HoldAsync(bool release, CancellationToken cancel)
    {
        try
        {
            return await _session.TellAllAsync(BackupActions.Hold, new BackupHold(_id, release), cancel);
        }
        catch (StartupException refused) when (_isHeld)
        {
            return refused.Message;
        }
    }

    private async Task RenewAsync(CancellationToken cancel)
    {
        using var timer = new PeriodicTimer(RenewInterval, context.Time);
        for (bool held = true; await timer.WaitForNextTickAsync(cancel);)
        {
            string? why = await HoldAsync(release: false, cancel);
            if (held && why is not null)
                context.Error.WriteLine(
                    $"s3d: warning: no node keeps deleted data for the backup now ({why}); s3d goes on asking");
            held = why is null;
        }
    }

    private sealed record Piece(BackupItem Item, byte[] Bytes, string? Fault);
}
