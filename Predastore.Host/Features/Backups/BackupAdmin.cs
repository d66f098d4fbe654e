using System.Text.Json;
using Google.Protobuf;
using Predastore.Actors.Backups;
using Predastore.Actors.Backups.Repositories;
using Predastore.Actors.Metadata;
using Predastore.Actors.Nodes;
using Predastore.Actors.Objects;
using Predastore.Host.Config;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Backups;

namespace Predastore.Host.Features.Backups;

/// <summary>
/// The backup actions: they export metadata and encrypted data, restore single versions, and control the schedule.
/// </summary>
internal sealed class BackupAdmin(Func<BackupTable?> schedule, ClusterNode node)
{
    private readonly RestoreSessions _restores = new(node.Store, node.Masters.Keys, TimeProvider.System);
    private readonly ManualSnapshotProbe _manual = new();
    private readonly SnapshotCatalog _catalog = new();

    public IEnumerable<AdminAction> Actions() =>
    [
        BackupActions.Metadata.By((_, output, cancel) => node.Backups.WriteRowsAsync(output, cancel)),
        BackupActions.Data.By((piece, output, cancel)
            => node.Backups.WritePieceAsync(ItemOf(piece), piece.Piece, isOwnRow: false, output, cancel)),
        BackupActions.Hold.By((hold, _, _) =>
        {
            node.Backups.Hold(hold.Id, hold.Release, hold.SnapshotIndex);
            return Task.CompletedTask;
        }),
        BackupActions.Key.By((request, output, cancel)
            => JsonSerializer.SerializeAsync(output, KeyOf(request), BackupActionJson.Default.BackupKey, cancel)),
        BackupActions.Restore.By(
            (chunk, output, cancel) => RespondAsync(_restores.BeginAsync(chunk.Id, chunk.Bytes, cancel), output, cancel)),
        BackupActions.RestoreData.By((chunk, output, cancel)
            => RespondAsync(_restores.FeedAsync(chunk.Id, chunk.Offset, chunk.Bytes, cancel), output, cancel)),
        BackupActions.Status.By(async cancel => await _manual.AddToAsync(await StatusAsync(cancel), schedule(), cancel)),
        BackupActions.Snapshots.By(async cancel => await _catalog.ListAsync(
            schedule(),
            Convert.ToHexStringLower((await ScheduleState.ClusterAsync(node.Store, cancel)).Cluster.ClusterId.Span), cancel)),
        BackupActions.Resume.By(cancel => ChangeAsync(ScheduleState.ResumeAsync, cancel)),
        BackupActions.Accept.By(AcceptAsync),
    ];

    private static async Task RespondAsync(Task<RestoreResponse> response, Stream output, CancellationToken cancel)
    {
        try
        {
            await output.WriteAsync((await response).ToByteArray(), cancel);
        }
        catch (RestoreRefusedException refused)
        {
            throw new AdminException(AdminFault.Refused, refused.Message);
        }
    }

    private BackupKey KeyOf(BackupKeyRequest request)
    {
        if (request.Salt.Length != RowsKey.SaltBytes)
            throw new AdminException(AdminFault.Invalid, $"The salt must be {RowsKey.SaltBytes} bytes.");
        return RowsKey.Derive(node.Masters.Keys, request.MasterKey, request.Salt.Span) is { } key
            ? new BackupKey(key.MasterKey, key.Bytes)
            : throw new AdminException(AdminFault.Refused, $"The snapshot needs the master key {request.MasterKey}, which node "
                + $"{node.Node} does not have. Run the command with --encryption-key-file and the file that the rotation saved, "
                + "which has that key and its successor, or with --passphrase-file.");
    }

    private Task<BackupSchedule> StatusAsync(CancellationToken cancel)
        => ScheduleState.StatusAsync(node.Store, schedule(), TimeProvider.System.GetUtcNow(), cancel);

    private async Task<BackupSchedule> AcceptAsync(CancellationToken cancel) => (await StatusAsync(cancel)).State switch
    {
        BackupSchedule.Off => throw new AdminException(
            AdminFault.Refused, "There is no backup schedule. Run 's3d admin backup schedule' first."),

        // The consent would count for whatever is mounted when the schedule is resumed.
        BackupSchedule.Paused => throw new AdminException(
            AdminFault.Refused, "The schedule is paused. Run 's3d admin backup resume' first."),
        _ => await ChangeAsync(ScheduleOwnership.AcceptAsync, cancel),
    };

    private async Task<BackupSchedule> ChangeAsync(Func<IObjectStore, CancellationToken, Task> change, CancellationToken cancel)
    {
        if (node.Store.FeatureLevel < Feature.JobCursors)
            throw new AdminException(
                AdminFault.Refused,
                "Scheduled backups are not available until the upgrade is finished. Run 's3d admin upgrade finish' first.");
        await change(node.Store, cancel);
        return await StatusAsync(cancel);
    }

    private static BackupItem ItemOf(BackupPiece piece)
    {
        try
        {
            var item = new BackupItem(DataRow.Parser.ParseFrom(piece.Row.Span), BucketRow.Parser.ParseFrom(piece.Bucket.Span));
            return piece.Piece >= 0 && piece.Piece < item.Pieces
                && item.Row.Placement.Count == item.Row.DataShards + item.Row.ParityShards
                ? item : throw new AdminException(AdminFault.Invalid, $"The metadata record has no piece {piece.Piece}.");
        }
        catch (Exception error) when (error is InvalidProtocolBufferException or ArgumentException)
        {
            throw new AdminException(AdminFault.Invalid, "The metadata records do not come from a snapshot.");
        }
    }
}
