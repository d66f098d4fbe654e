using Google.Protobuf;
using Predastore.Actors.Backups;
using Predastore.Actors.Metadata;
using Predastore.Actors.Nodes;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Backups;

namespace Predastore.Host.Operate;

/// <summary>Hands the metadata and the sealed data to a backup.</summary>
internal sealed class BackupAdmin(ClusterNode node)
{
    public IEnumerable<AdminAction> Actions() =>
    [
        BackupActions.Metadata.By((_, output, cancel) => node.Backups.WriteRowsAsync(output, cancel)),
        BackupActions.Data.By((piece, output, cancel)
            => node.Backups.WritePieceAsync(ItemOf(piece), piece.Piece, output, cancel)),
        BackupActions.Hold.By((hold, _, _) =>
        {
            node.Backups.Hold(hold.Id, hold.Release);
            return Task.CompletedTask;
        }),
    ];

    private static BackupItem ItemOf(BackupPiece piece)
    {
        try
        {
            var item = new BackupItem(DataRow.Parser.ParseFrom(piece.Row.Span), BucketRow.Parser.ParseFrom(piece.Bucket.Span));
            return piece.Piece >= 0 && piece.Piece < item.Pieces
                && item.Row.Placement.Count == item.Row.DataShards + item.Row.ParityShards
                ? item : throw new AdminException(AdminFault.Invalid, $"The row has no piece {piece.Piece}.");
        }
        catch (Exception error) when (error is InvalidProtocolBufferException or ArgumentException)
        {
            throw new AdminException(AdminFault.Invalid, "The rows are not those of a snapshot.");
        }
    }
}
