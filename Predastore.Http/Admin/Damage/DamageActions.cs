using System.Text.Json.Serialization;

namespace Predastore.Http.Admin.Damage;

/// <summary>Objects that are damaged or lost.</summary>
public static class DamageActions
{
    private static readonly AdminFlag[] Selection =
    [
        new("--bucket BUCKET", "Only this bucket, and deleted buckets with its name.") { RefusesEmpty = true },
        new("--prefix TEXT", "Only the keys with this prefix.") { RefusesEmpty = true },
        new("--key KEY", "Only this key.") { RefusesEmpty = true },
    ];

    public static readonly AdminContract<DamageQuery, DamagePage> List = new(
        "damage/list", AdminEffect.Reads, DamageJson.Default.DamageQuery, DamageJson.Default.DamagePage,
        "List the objects that are lost, unavailable or damaged, by bucket, key and version.")
    {
        Needs = ["admin:Heal"],
        IsStrict = true,
        Flags =
        [
            .. Selection,
            new("--state STATE...", "Only these states: lost, unavailable, damaged or given-up.", "states"),
            new("--hash HASH...", "Instead of states: the objects with these hashes, as the log and fsck print them.", "hashes"),
            new("--limit N", "Stop after this many objects. Default: list all."),
            new("--after CURSOR", "Continue a list that --limit has stopped."),
        ],
        Examples = ["damage list", "damage list --state lost --bucket photos"],
    };

    public static readonly AdminContract<ReplicaRestoreRequest, DamageOutcomes> Restore = new(
        "damage/restore", AdminEffect.Changes, DamageJson.Default.ReplicaRestoreRequest, DamageJson.Default.DamageOutcomes,
        "Restore the data of lost objects from their replicas. The versions keep their IDs, times and locks.")
    {
        Needs = ["admin:RestoreBackup"],
        UnderLock = LockRule.Allowed,
        MayChangeNothing = true,
        Flags = Selection,
        Examples = ["damage restore --from /mnt/backups", "damage restore --from-replica --bucket photos"],
    };

    public static readonly AdminContract<GiveUpRequest, DamageOutcomes> GiveUp = new(
        "damage/give-up", AdminEffect.Changes, DamageJson.Default.GiveUpRequest, DamageJson.Default.DamageOutcomes,
        "Remove lost objects for good, after reading each once more. Their replicas and backups are not touched.")
    {
        Needs = ["admin:Recover"],
        UnderLock = LockRule.InMetadata,
        MayChangeNothing = true,
        Flags =
        [
            .. Selection,
            new("--version-id ID", "With --key: only this version.") { RefusesEmpty = true },
            new("--abandon-offline-disks",
                "Also give up objects that an offline disk could make readable, if that disk is being drained or replaced."),
            new("--on-standby", "Required at a standby site. Use it only after the primary could not repair the objects."),
        ],
        Examples = ["damage give-up", "damage give-up --bucket photos --key 2026/cat.jpg"],
    };

    internal static AdminContract[] All => [List, Restore, GiveUp];
}

/// <summary>The JSON form of what the damage actions take and give, made without reflection.</summary>
[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, WriteIndented = true)]
[JsonSerializable(typeof(DamageQuery))]
[JsonSerializable(typeof(DamagePage))]
[JsonSerializable(typeof(ReplicaRestoreRequest))]
[JsonSerializable(typeof(GiveUpRequest))]
[JsonSerializable(typeof(DamageOutcomes))]
public sealed partial class DamageJson : JsonSerializerContext;
