using System.Text.Json.Serialization;

namespace Predastore.Http.Admin.Backups;

/// <summary>What <c>s3d admin backup</c> asks of the nodes.</summary>
public static class BackupActions
{
    public static readonly AdminContract<NoArguments> Metadata = new(
        "backup/metadata", AdminEffect.Exports, NoArguments.Form,
        "Answer with a snapshot of the metadata.");

    public static readonly AdminContract<BackupHold> Hold = new(
        "backup/hold", AdminEffect.Reads, BackupActionJson.Default.BackupHold,
        "Keep deleted data on the disks while a backup runs. The answer is empty.");

    public static readonly AdminContract<BackupPiece> Data = new(
        "backup/data", AdminEffect.Reads, BackupActionJson.Default.BackupPiece,
        "Answer with the encrypted bytes of a piece of an object, or refuse one that is lost.");
}

/// <summary>Begins, renews or ends the hold of a backup.</summary>
public sealed record BackupHold(Guid Id, bool Release);

/// <summary>A piece of an object. It brings its rows in protobuf, because the cluster may have deleted them since.</summary>
public sealed record BackupPiece(ReadOnlyMemory<byte> Row, ReadOnlyMemory<byte> Bucket, int Piece);

/// <summary>The JSON form of what the backup actions take, made without reflection.</summary>
[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase)]
[JsonSerializable(typeof(BackupHold))]
[JsonSerializable(typeof(BackupPiece))]
public sealed partial class BackupActionJson : JsonSerializerContext;
