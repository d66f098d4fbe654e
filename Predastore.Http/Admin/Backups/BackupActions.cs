using System.Text.Json.Serialization;
using Google.Protobuf;
using Predastore.Actors.Backups;
using Predastore.Actors.Metadata;
using Predastore.Actors.Nodes;

namespace Predastore.Http.Admin.Backups;

/// <summary>Begins, renews or ends the hold of a backup.</summary>
public sealed record BackupHold(Guid Id, bool Release);

/// <summary>A piece of a <see cref="BackupItem"/>. It brings its rows in protobuf, because the cluster may have deleted them since the snapshot.</summary>
public sealed record BackupPiece(ReadOnlyMemory<byte> Row, ReadOnlyMemory<byte> Bucket, int Piece);

/// <summary>The actions of the area <c>backup</c>.</summary>
public static class BackupActions
{
    /// <summary>Answers with a snapshot of the metadata.</summary>
    public const string Metadata = "backup/metadata";

    /// <summary>Keeps deleted data on the disks.</summary>
    public const string Hold = "backup/hold";

    /// <summary>Answers with the sealed bytes of a piece, and refuses one that is lost.</summary>
    public const string Data = "backup/data";

    public static IEnumerable<AdminAction> Of(ClusterNode node)
    {
        yield return AdminAction.Create(Metadata, node.Backups.WriteRowsAsync);
        yield return AdminAction.Create(Data, BackupActionJson.Default.BackupPiece, (piece, output, cancel)
            => node.Backups.WritePieceAsync(ItemOf(piece), piece.Piece, output, cancel));
        yield return AdminAction.Create(Hold, BackupActionJson.Default.BackupHold, (hold, _, _) =>
        {
            node.Backups.Hold(hold.Id, hold.Release);
            return Task.CompletedTask;
        });
    }

    private static BackupItem ItemOf(BackupPiece piece)
    {
        try
        {
            var item = new BackupItem(DataRow.Parser.ParseFrom(piece.Row.Span), BucketRow.Parser.ParseFrom(piece.Bucket.Span));
            return piece.Piece >= 0 && piece.Piece < item.Pieces && item.Row.Placement.Count == item.Row.DataShards + item.Row.ParityShards
                ? item : throw new AdminException(AdminFault.Invalid, $"The row has no piece {piece.Piece}.");
        }
        catch (Exception error) when (error is InvalidProtocolBufferException or ArgumentException)
        {
            throw new AdminException(AdminFault.Invalid, "The rows are not those of a snapshot.");
        }
    }
}

/// <summary>The JSON form of what the backup actions take, made without reflection.</summary>
[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase)]
[JsonSerializable(typeof(BackupHold))]
[JsonSerializable(typeof(BackupPiece))]
public sealed partial class BackupActionJson : JsonSerializerContext;
