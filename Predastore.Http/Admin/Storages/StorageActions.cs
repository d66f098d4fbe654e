using System.Text.Json.Serialization;

namespace Predastore.Http.Admin.Storages;

/// <summary>Which disks take part, and scrub on demand.</summary>
public static class StorageActions
{
    public static readonly AdminContract<NoArguments, StorageList> List = new(
        "storage/list", AdminEffect.Reads, NoArguments.Form, StorageJson.Default.StorageList,
        "List all disks with their names, conditions and drives, and whether each is in the ring.")
    { Needs = ["admin:StorageInfo"], Examples = ["disk list"] };

    public static readonly AdminContract<StorageIds, StorageList> Add = new(
        "storage/add", AdminEffect.Changes, StorageJson.Default.StorageIds, StorageJson.Default.StorageList,
        "Cancel the drain of disks, and put them back into the ring. A new disk needs no command: restart its host with its "
            + "directory. With a cluster file, this also adds listed disks, and updates their host, zone and weight.")
    { Needs = ["admin:ManageDisks"], UnderLock = LockRule.Allowed, Flags = [Ids], Examples = ["disk add --id 7 8"] };

    public static readonly AdminContract<StorageIds, StorageList> Drain = new(
        "storage/drain", AdminEffect.Changes, StorageJson.Default.StorageIds, StorageJson.Default.StorageList,
        "Drain disks: take them out of the ring, and move their data to the other disks.")
    { Needs = ["admin:Decommission"], UnderLock = LockRule.Allowed, Flags = [Ids], Examples = ["disk drain --id 3", "disk drain host2:/mnt/disk2"] };

    public static readonly AdminContract<StorageIds, StorageList> Remove = new(
        "storage/remove", AdminEffect.Changes, StorageJson.Default.StorageIds, StorageJson.Default.StorageList,
        "Permanently remove drained disks. Their IDs cannot be reused.")
    { Needs = ["admin:Decommission"], UnderLock = LockRule.Allowed, Flags = [Ids], Examples = ["disk remove --id 3"] };

    public static readonly AdminContract<StorageReplacement, StorageList> Replace = new(
        "storage/replace", AdminEffect.Changes, StorageJson.Default.StorageReplacement, StorageJson.Default.StorageList,
        "Drain one disk in favour of another that is already open; for a failed disk, use 's3d admin disk renew'. "
            + "The data of the old disk moves to the other disks of the ring.")
    {
        Needs = ["admin:ManageDisks"],
        UnderLock = LockRule.Allowed,
        Flags =
        [
            new("--id DISK", "The old disk, by name or ID. It is then drained.", "old") { IsRequired = true },
            new("--by DISK", "The new disk, by name or ID.") { IsRequired = true },
        ],
        Examples = ["disk replace --id 3 --by 7"],
    };

    public static readonly AdminContract<StorageIds, StorageList> Renew = new(
        "storage/renew", AdminEffect.Changes, StorageJson.Default.StorageIds, StorageJson.Default.StorageList,
        "Confirm that failed disks were replaced by empty ones at the same paths. This accepts a directory even if nothing is "
            + "mounted on it. The cluster then rebuilds their shards.")
    { Needs = ["admin:ManageDisks"], UnderLock = LockRule.Allowed, Flags = [Ids], Examples = ["disk renew --id host2:/mnt/disk2"] };

    public static readonly AdminContract<StorageIds, ScrubStart> Scrub = new(
        "storage/scrub", AdminEffect.Changes, StorageJson.Default.StorageIds, StorageJson.Default.ScrubStart,
        "Scrub disks now: verify all their data at full speed. 's3d status' shows the progress.")
    {
        Needs = ["admin:Heal"],
        UnderLock = LockRule.Allowed,
        Flags = [new("--id DISK...", "The disks, by name or ID. Default: all disks.", "ids")],
        Examples = ["disk scrub --id 3"],
    };

    internal static AdminContract[] All => [List, Add, Drain, Remove, Replace, Renew, Scrub];

    private static AdminFlag Ids
        => new("--id DISK...", "The disks, by the name or ID that 'disk list' shows.", "ids") { IsRequired = true };
}

/// <summary>The IDs of the disks to act on. For a scrub, an empty list means all disks.</summary>
public sealed record StorageIds
{
    public IReadOnlyList<uint> Ids { get; set; } = [];
}

/// <summary>The response of <c>storage/scrub</c>. If a disk that the request names does not start, the action fails.</summary>
/// <param name="Ids">The disks on which the scrub has started.</param>
/// <param name="NotStarted">The other disks: they have failed, or their nodes do not respond.</param>
public sealed record ScrubStart(IReadOnlyList<uint> Ids, IReadOnlyList<uint>? NotStarted = null)
{
    /// <summary>A sentence that names the disks on which it has not started; null if there are none.</summary>
    public string? Message
    {
        get => field ?? (NotStarted is [_, ..] ids ? $"Not started on disks {string.Join(", ", ids)}: see 's3d status'." : null);
        init;
    }
}

/// <summary>The request of <c>storage/replace</c>.</summary>
public sealed record StorageReplacement
{
    /// <summary>The ID of the disk to replace.</summary>
    public uint Old { get; init; }

    /// <summary>The ID of the registered disk that replaces it.</summary>
    public uint By { get; init; }
}

/// <summary>The ring and all disks. Later versions only add fields.</summary>
public sealed record StorageList
{
    /// <summary>The epoch of the ring, which increases with every change.</summary>
    public required ulong Epoch { get; init; }

    /// <summary>Shards of a new object.</summary>
    public required int Shards { get; init; }

    /// <summary>All disks, sorted by ID.</summary>
    public required IReadOnlyList<StorageEntry> Storages { get; init; }
}

/// <summary>One disk.</summary>
/// <param name="Id">The disk ID.</param>
/// <param name="Node">The node that registered the disk, or that the ring assigns it to.</param>
/// <param name="InRing">True if new shards are placed on it.</param>
/// <param name="State"><c>normal</c>, <c>healing</c>, <c>draining</c>, <c>removed</c>, or <c>unregistered</c>: its node has not started with it yet.</param>
/// <param name="DataRows">Objects with a shard on the disk. A draining disk can be removed when this is 0.</param>
/// <param name="Weight">Its weight in the ring; 0 if it is not in the ring.</param>
/// <param name="Zone">Its zone, or empty.</param>
/// <param name="Host">Its host in the ring, or empty.</param>
public sealed record StorageEntry(
    uint Id, uint Node, bool InRing, string State, long DataRows, uint Weight, string Zone, string Host)
{
    /// <summary>The name of its node and its directory, such as <c>host2:/mnt/disk2</c>; null from older versions.</summary>
    public string? Name { get; init; }

    /// <summary>
    /// <c>ok</c>, <c>low</c> (on space), <c>full</c>, <c>failed</c> or <c>unreachable</c>; null for a removed or unregistered disk
    /// that no node reports, and from older versions.
    /// </summary>
    public string? Condition { get; init; }

    /// <summary>Why it has failed, and what to do; null if it has not.</summary>
    public string? Failure { get; init; }

    /// <summary>Its directory; null if no list of disks has it any more.</summary>
    public string? Path { get; init; }

    /// <summary>Its block device, such as <c>/dev/sdb1</c>; null if the disk is not open, or has none.</summary>
    public string? Device { get; init; }

    /// <summary>The serial number of its drive, also after the drive has failed; null if unknown.</summary>
    public string? Serial { get; init; }

    /// <summary>False if its node is unreachable; null if the responding node does not report this.</summary>
    public bool? Reachable { get; init; }

    /// <summary>
    /// The host of its node in the cluster file, if that differs from the ring. Placement still uses the host in the ring.
    /// </summary>
    public string? HostInFile { get; init; }
}

/// <summary>The JSON form of what the storage actions take and give, made without reflection.</summary>
[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, WriteIndented = true)]
[JsonSerializable(typeof(StorageIds))]
[JsonSerializable(typeof(StorageReplacement))]
[JsonSerializable(typeof(StorageList))]
[JsonSerializable(typeof(ScrubStart))]
public sealed partial class StorageJson : JsonSerializerContext;
