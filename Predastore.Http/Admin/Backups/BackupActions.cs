using System.Text.Json.Serialization;

namespace Predastore.Http.Admin.Backups;

/// <summary>What <c>s3d admin backup</c> asks of the nodes.</summary>
public static class BackupActions
{
    public static readonly AdminContract<NoArguments> Metadata = new(
        "backup/metadata", AdminEffect.Exports, NoArguments.Form,
        "Return a snapshot of the metadata.")
    { Needs = ["admin:ExportBackup"] };

    public static readonly AdminContract<NoArguments> ClusterFile = new(
        "backup/cluster-file", AdminEffect.Reads, NoArguments.Form,
        "Return the cluster file that `s3d server` generates, whose secrets are encrypted. Other stores return nothing.")
    { Needs = ["admin:ExportBackup"] };

    public static readonly AdminContract<BackupHold> Hold = new(
        "backup/hold", AdminEffect.Reads, BackupActionJson.Default.BackupHold,
        "Keep deleted data on the disks while a backup runs. The response is empty.")
    { Needs = ["admin:ExportBackup"] };

    public static readonly AdminContract<BackupPiece> Data = new(
        "backup/data", AdminEffect.Reads, BackupActionJson.Default.BackupPiece,
        "Return the encrypted bytes of one piece of an object, or an error if the piece is lost.")
    { Needs = ["admin:ExportBackup"] };

    public static readonly AdminContract<BackupKeyRequest> Key = new(
        "backup/key", AdminEffect.Exports, BackupActionJson.Default.BackupKeyRequest,
        "Return the key that encrypts the metadata records of a snapshot in a repository. It cannot decrypt objects or secrets.")
    { Needs = ["admin:ExportBackup"] };

    public static readonly AdminContract<SealRequest> SealedKeys = new(
        "backup/sealed-keys", AdminEffect.Exports, BackupActionJson.Default.SealRequest,
        "Return master keys that only the recovery passphrase can decrypt. Without a passphrase, the response is empty.")
    { Needs = ["admin:ExportBackup"] };

    public static readonly AdminContract<RestoreChunk> Restore = new(
        "backup/restore", AdminEffect.Converges, BackupActionJson.Default.RestoreChunk,
        "Start restoring one object version from a snapshot. The response reports the outcome, or asks for more data.")
    { Needs = ["admin:RestoreBackup"], UnderLock = LockRule.Allowed, MayChangeNothing = true };

    public static readonly AdminContract<RestoreChunk> RestoreData = new(
        "backup/restore-data", AdminEffect.Reads, BackupActionJson.Default.RestoreChunk,
        "Send the next chunk of data to the `backup/restore` running on this node. The audit log records only that action.")
    { Needs = ["admin:RestoreBackup"] };

    public static readonly AdminContract<NoArguments, BackupSchedule> Status = new(
        "backup/status", AdminEffect.Reads, NoArguments.Form, BackupActionJson.Default.BackupSchedule,
        "Show the status of scheduled backups.")
    { Needs = ["admin:ServerInfo"], Examples = ["backup status"] };

    public static readonly AdminContract<NoArguments, BackupSnapshots> Snapshots = new(
        "backup/snapshots", AdminEffect.Reads, NoArguments.Form, BackupActionJson.Default.BackupSnapshots,
        "List the newest snapshots in the repository of the schedule, each with the result of its last verification.")
    { Needs = ["admin:ServerInfo"] };

    public static readonly AdminContract<NoArguments, BackupSchedule> Resume = new(
        "backup/resume", AdminEffect.Converges, NoArguments.Form, BackupActionJson.Default.BackupSchedule,
        "Resume scheduled backups on a restored cluster.")
    { Needs = ["admin:ManageBackups"], UnderLock = LockRule.Allowed, Examples = ["backup resume"] };

    public static readonly AdminContract<NoArguments, BackupSchedule> Accept = new(
        "backup/accept", AdminEffect.Converges, NoArguments.Form, BackupActionJson.Default.BackupSchedule,
        "Allow scheduled backups to use a repository that is empty, outdated, or was used by another copy of this store.")
    { Needs = ["admin:ManageBackups"], UnderLock = LockRule.Allowed, Examples = ["backup accept"] };

    internal static AdminContract[] All
        => [Metadata, ClusterFile, Hold, Data, Key, SealedKeys, Restore, RestoreData, Status, Snapshots, Resume, Accept];
}

/// <summary>Identifies the key that encrypts the metadata records of a snapshot.</summary>
/// <param name="Salt">16 bytes.</param>
/// <param name="MasterKey">A master key ID. Default: the current master key.</param>
public sealed record BackupKeyRequest(ReadOnlyMemory<byte> Salt, string? MasterKey = null);

/// <summary>The key of the rows of a snapshot, and the id of the master key that it is derived from.</summary>
public sealed record BackupKey(string MasterKey, ReadOnlyMemory<byte> Key);

/// <summary>The master keys that a backup needs.</summary>
/// <param name="Keys">Their IDs; empty for the current key.</param>
public sealed record SealRequest([property: JsonRequired] IReadOnlyList<string> Keys);

/// <summary>One chunk of the stream that restores an object version.</summary>
/// <param name="Id">Identifies the stream: the same for all chunks of a version.</param>
/// <param name="Offset">The position of the chunk in the stream; -1 polls for a response that was not ready.</param>
/// <param name="Bytes">The data. An empty chunk aborts the restore of this version.</param>
public sealed record RestoreChunk(Guid Id, long Offset, ReadOnlyMemory<byte> Bytes);

/// <summary>The status of scheduled backups.</summary>
/// <param name="Repository">Null if the cluster file has no <c>[backup]</c>.</param>
/// <param name="State"><c>off</c>, <c>on</c>, <c>overdue</c>, <c>paused</c> after a restore, or <c>upgrading</c>.</param>
public sealed record BackupSchedule(string? Repository, string State)
{
    public const string Off = "off", On = "on", Overdue = "overdue", Paused = "paused", Upgrading = "upgrading";

    public long? EverySeconds { get; init; }

    /// <summary>When the schedule first ran with this repository.</summary>
    public DateTimeOffset? Since { get; init; }

    /// <summary>The start time of the last backup that includes every object.</summary>
    public DateTimeOffset? LastGood { get; init; }

    /// <summary>The number of the last completed snapshot.</summary>
    public long? LastSnapshot { get; init; }

    /// <summary>The start time of the newest snapshot, if it is complete and the schedule did not make it.</summary>
    public DateTimeOffset? NewerManual { get; init; }

    public DateTimeOffset? Due { get; init; }

    /// <summary>True from the end of a migration until the next backup.</summary>
    public bool LacksMigration { get; init; }

    /// <summary>The error of the last attempt; null if it succeeded.</summary>
    public string? LastFault { get; init; }

    /// <summary>Why the repository or its newest snapshot cannot be restored; null if nothing is known against them.</summary>
    public string? Damage { get; init; }

    /// <summary>Why the repository would be lost together with the store; null if it is elsewhere.</summary>
    public string? Exposure { get; init; }
}

/// <summary>The snapshots in the repository of the schedule. Without a schedule there are none.</summary>
/// <param name="Snapshots">The newest 50, and the newest one that has a verification; newest first.</param>
/// <param name="Total">The number of all snapshots.</param>
/// <param name="Problem">Why the responding node cannot read the repository or one of the snapshots.</param>
public sealed record BackupSnapshots(IReadOnlyList<BackupSnapshot> Snapshots, int Total, string? Problem);

/// <summary>One snapshot of a backup repository.</summary>
/// <param name="Began">The snapshot has every write that was acknowledged before this time.</param>
/// <param name="Complete">False if it lacks the data of some objects.</param>
/// <param name="Verification">
/// The last result of <c>s3d admin backup verify</c>: <c>intact</c>, <c>decrypted</c> (with a copy of the master key) or
/// <c>failed</c>. Null if none is recorded.
/// </param>
/// <param name="Verified">The time of that verification.</param>
public sealed record BackupSnapshot(
    long Number, DateTimeOffset Began, long DataBytes, bool Complete, string? Verification, DateTimeOffset? Verified);

/// <summary>Starts, renews or releases a backup hold, which keeps deleted data on the disks.</summary>
/// <param name="SnapshotIndex">The log index of the backup's metadata snapshot, once known. Newer data is not kept.</param>
public sealed record BackupHold(Guid Id, bool Release, ulong? SnapshotIndex = null);

/// <summary>
/// One piece of an object. The request carries its metadata records in protobuf, because the cluster may have deleted them since
/// the snapshot.
/// </summary>
public sealed record BackupPiece(ReadOnlyMemory<byte> Row, ReadOnlyMemory<byte> Bucket, int Piece);

/// <summary>The JSON form of what the backup actions take, made without reflection.</summary>
[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase)]
[JsonSerializable(typeof(BackupHold))]
[JsonSerializable(typeof(BackupPiece))]
[JsonSerializable(typeof(BackupKeyRequest))]
[JsonSerializable(typeof(BackupKey))]
[JsonSerializable(typeof(SealRequest))]
[JsonSerializable(typeof(RestoreChunk))]
[JsonSerializable(typeof(BackupSchedule))]
[JsonSerializable(typeof(BackupSnapshots))]
public sealed partial class BackupActionJson : JsonSerializerContext;
