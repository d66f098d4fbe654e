using System.Text.Json.Serialization;
using Predastore.Http.Admin.Remotes;

namespace Predastore.Http.Admin.Migration;

/// <summary>Migrates buckets from another S3 store.</summary>
public static class MigrationActions
{
    public static readonly AdminContract<MigrationStart, MigrationStarted> Start = new(
        "move/start", AdminEffect.Converges, MigrationJson.Default.MigrationStart, MigrationJson.Default.MigrationStarted,
        "Create the buckets of another S3 store on this cluster, and start migrating them. Run it again to add new buckets.")
    {
        Needs = ["admin:Migrate", "admin:ImportIAM", "admin:ImportBucketMetadata"],
        UnderLock = LockRule.Allowed,
        Flags =
        [
            Remote,
            Buckets,
            new("--account ID", "The account. Default: the store's first account."),
            Rate,
            new("--no-users", "Do not import MinIO's users, keys, groups and policies."),
            new("--root-user NAME", "MinIO's root user. Its service accounts become keys with full access to the account."),
            new("--replace", "Overwrite existing users and settings that differ."),
            new("--current-only", "Migrate only the current objects, without older versions, delete markers and version ids."),
        ],
        Examples = ["migrate start --remote old --bytes-per-second 100MB"],
    };

    public static readonly AdminContract<MigrationChoice, MigrationStatus> Status = new(
        "move/status", AdminEffect.Reads, MigrationJson.Default.MigrationChoice, MigrationJson.Default.MigrationStatus,
        "Show the progress of migrations.")
    { Needs = ["admin:ServerInfo"], IsStrict = true, Flags = [AnyRemote, Buckets], Examples = ["migrate status --remote old"] };

    public static readonly AdminContract<MigrationLimit, MigrationStatus> Limit = new(
        "move/limit", AdminEffect.Converges, MigrationJson.Default.MigrationLimit, MigrationJson.Default.MigrationStatus,
        "Change the bandwidth limit for migrating from a remote.")
    {
        Needs = ["admin:Migrate"],
        UnderLock = LockRule.Allowed,
        Flags = [Remote, Rate with { IsRequired = true }],
        Examples = ["migrate limit --remote old --bytes-per-second none"],
    };

    public static readonly AdminContract<MigrationKeys, KeysFound> Keys = new(
        "move/keys", AdminEffect.Reads, MigrationJson.Default.MigrationKeys, MigrationJson.Default.KeysFound,
        "Add keys to a migration that the source hides from its listings, by reading them.")
    {
        Needs = ["admin:Migrate"],
        IsStrict = true,
        Flags = [new("--bucket NAME", "A bucket that is being migrated.") { IsRequired = true }],
        Examples = ["migrate keys --bucket photos --file hidden.txt"],
    };

    public static readonly AdminContract<MigrationCutover, MigrationStatus> Cut = new(
        "move/cut", AdminEffect.Converges, MigrationJson.Default.MigrationCutover, MigrationJson.Default.MigrationStatus,
        "Cut over: take the last changes of users and settings, and let clients write here. Stop all writes to the source first.")
    {
        Needs = ["admin:Migrate", "admin:ImportIAM", "admin:ImportBucketMetadata"],
        UnderLock = LockRule.Allowed,
        Flags =
        [
            Remote,
            Buckets,
            new("--keep-differences", "Keep the users and settings that cannot be compared with the source, or changed in both."),
            new("--force", "Cut over without asking the source. Access that was taken away there stays open on this cluster."),
        ],
        Examples = ["migrate cutover --remote old"],
    };

    public static readonly AdminContract<MigrationFinish, MigrationStatus> Finish = new(
        "move/finish", AdminEffect.Converges, MigrationJson.Default.MigrationFinish, MigrationJson.Default.MigrationStatus,
        "End the migration once all data is copied and a second listing of the source shows no difference.")
    {
        Needs = ["admin:Migrate"],
        UnderLock = LockRule.Allowed,
        Flags =
        [
            Remote,
            Buckets,
            new("--drop-unreadable", "Skip the versions that cannot be read from the source."),
            new("--accept-mismatches", "Finish even if the verification reports mismatches, or reclaim has kept keys."),
        ],
        Examples = ["migrate finish --remote old --wait"],
    };

    public static readonly AdminContract<MigrationReclaim, MigrationStatus> Reclaim = new(
        "move/reclaim", AdminEffect.Converges, MigrationJson.Default.MigrationReclaim, MigrationJson.Default.MigrationStatus,
        "Delete each key in MinIO once it is migrated and verified, and then finish. There is no way back for these buckets.")
    {
        Needs = ["admin:Migrate", "admin:DeleteMigrationSource"],
        UnderLock = LockRule.Allowed,
        MayChangeNothing = true,
        Flags =
        [
            new("--remote NAME", "The source. Default: the drives that --import-minio has taken over."),
            new("--bucket NAME...", "The buckets.", "buckets"),
            new("--all", "All buckets of the source whose migration is running."),
            new("--keep-unreadable", "Begin although some versions cannot be read. Their keys stay in MinIO."),
            new("--accept-minio-start", "Continue although MinIO has run on its drives. Keys that it has changed stay there."),
            new("--dry-run", "Only check whether the buckets can be reclaimed."),
            new("--stop", "Stop deleting in MinIO, until the command is run again. What has been deleted stays deleted."),
        ],
        Examples = ["migrate reclaim --bucket photos", "migrate reclaim --remote old --all --yes"],
    };

    public static readonly AdminContract<MigrationChoice, MigrationStatus> Follow = new(
        "move/follow", AdminEffect.Converges, MigrationJson.Default.MigrationChoice, MigrationJson.Default.MigrationStatus,
        "Continue a migration that has paused because its source has changed, and delete here what the source lacks.")
    {
        Needs = ["admin:Migrate"],
        UnderLock = LockRule.Allowed,
        Flags = [Remote, new("--bucket NAME...", "Only these buckets. Default: all that are paused.", "buckets")],
        Examples = ["migrate follow --remote old --bucket scratch"],
    };

    public static readonly AdminContract<MigrationCancel, MigrationStatus> Cancel = new(
        "move/cancel", AdminEffect.Converges, MigrationJson.Default.MigrationCancel, MigrationJson.Default.MigrationStatus,
        "End the migration at once. Versions whose data has not been copied are removed from this cluster.")
    {
        Needs = ["admin:Migrate"],
        UnderLock = LockRule.Allowed,
        Flags =
        [
            Remote,
            Buckets,
            new("--force", "Cancel even after the cutover. Clients lose the versions that have not been copied yet."),
        ],
        Examples = ["migrate cancel --remote old --bucket scratch"],
    };

    public static readonly AdminContract<SlashChange, SlashSetting> Slashes = new(
        "move/slashes", AdminEffect.Converges, MigrationJson.Default.SlashChange, MigrationJson.Default.SlashSetting,
        "Show or set whether a bucket drops the leading slashes of keys, as MinIO does.")
    {
        Needs = ["admin:Migrate"],
        UnderLock = LockRule.Allowed,
        Flags = [new("--bucket NAME", "The bucket.") { IsRequired = true }],
        Examples = ["migrate slashes --bucket photos --leading drop"],
    };

    public static readonly AdminContract<ReportRequest, MigrationReport> Report = new(
        "move/report", AdminEffect.Reads, MigrationJson.Default.ReportRequest, MigrationJson.Default.MigrationReport,
        "Show what was migrated, and everything that could not be.")
    {
        Needs = ["admin:Migrate"],
        PagedList = "lines",
        IsStrict = true,
        Flags = [AnyRemote, Buckets],
        Examples = ["migrate report --remote old"],
    };

    internal static AdminContract[] All => [Start, Status, Limit, Keys, Cut, Finish, Reclaim, Follow, Cancel, Slashes, Report];

    private static AdminFlag Remote => new("--remote NAME", "The source, as registered with 'remote set'.") { IsRequired = true };

    private static AdminFlag AnyRemote => new("--remote NAME", "Only the migrations from this source.");

    private static AdminFlag Buckets => new("--bucket NAME...", "Only these buckets. Default: all.", "buckets");

    private static AdminFlag Rate
        => new("--bytes-per-second SIZE",
            "The bandwidth limit of the migration, for all buckets of the remote together: a size such as 100MB, or none.");
}

/// <summary>Source-generated JSON serialization for the remote and migration actions.</summary>
[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, WriteIndented = true)]
[JsonSerializable(typeof(NoArguments))]
[JsonSerializable(typeof(RemoteChange))]
[JsonSerializable(typeof(RemoteName))]
[JsonSerializable(typeof(RemoteList))]
[JsonSerializable(typeof(Acceptance))]
[JsonSerializable(typeof(Accepted))]
[JsonSerializable(typeof(MigrationStart))]
[JsonSerializable(typeof(MigrationStarted))]
[JsonSerializable(typeof(MigrationChoice))]
[JsonSerializable(typeof(MigrationLimit))]
[JsonSerializable(typeof(MigrationKeys))]
[JsonSerializable(typeof(KeysFound))]
[JsonSerializable(typeof(MigrationCutover))]
[JsonSerializable(typeof(MigrationFinish))]
[JsonSerializable(typeof(MigrationReclaim))]
[JsonSerializable(typeof(MigrationCancel))]
[JsonSerializable(typeof(MigrationStatus))]
[JsonSerializable(typeof(SlashChange))]
[JsonSerializable(typeof(SlashSetting))]
[JsonSerializable(typeof(ReportRequest))]
[JsonSerializable(typeof(MigrationReport))]
public sealed partial class MigrationJson : JsonSerializerContext;
