using System.Text.Json.Serialization;

namespace Predastore.Http.Admin.Storages;

/// <summary>Which disks take part, and scrub on demand.</summary>
public static class StorageActions
{
    public static readonly AdminContract<NoArguments, StorageList> List = new(
        "storage/list", AdminEffect.Reads, NoArguments.Form, StorageJson.Default.StorageList,
        "List all disks, and whether each is in the ring.");

    public static readonly AdminContract<StorageIds, StorageList> Add = new(
        "storage/add", AdminEffect.Changes, StorageJson.Default.StorageIds, StorageJson.Default.StorageList,
        "Add disks to the ring, or update their host, zone and weight from the cluster file. "
            + "Their nodes must be running with these disks.");

    public static readonly AdminContract<StorageIds, StorageList> Drain = new(
        "storage/drain", AdminEffect.Changes, StorageJson.Default.StorageIds, StorageJson.Default.StorageList,
        "Drain disks: take them out of the ring, and move their data to the other disks.");

    public static readonly AdminContract<StorageIds, StorageList> Remove = new(
        "storage/remove", AdminEffect.Changes, StorageJson.Default.StorageIds, StorageJson.Default.StorageList,
        "Permanently remove drained disks. Their IDs cannot be reused.");

    public static readonly AdminContract<StorageReplacement, StorageList> Replace = new(
        "storage/replace", AdminEffect.Changes, StorageJson.Default.StorageReplacement, StorageJson.Default.StorageList,
        "Replace one disk with another. The data of the old disk moves to the other disks of the ring.");

    public static readonly AdminContract<StorageIds, StorageList> Renew = new(
        "storage/renew", AdminEffect.Changes, StorageJson.Default.StorageIds, StorageJson.Default.StorageList,
        "Reinitialize the empty directories of lost disks as new disks, even if nothing is mounted on them. "
            + "The cluster then rebuilds their shards.");

    public static readonly AdminContract<StorageIds, StorageIds> Scrub = new(
        "storage/scrub", AdminEffect.Changes, StorageJson.Default.StorageIds, StorageJson.Default.StorageIds,
        "Scrub disks now: verify all their data at full speed. 's3d status' shows the progress.");
}

/// <summary>Storage ids that an action is about; for a scrub none means all.</summary>
public sealed record StorageIds
{
    public IReadOnlyList<uint> Ids { get; set; } = [];
}

/// <summary>What <c>storage/replace</c> takes.</summary>
public sealed record StorageReplacement
{
    /// <summary>The storage id that goes.</summary>
    public uint Old { get; init; }

    /// <summary>The registered one that takes its place.</summary>
    public uint By { get; init; }
}

/// <summary>The ring and every storage id. It only ever grows.</summary>
public sealed record StorageList
{
    /// <summary>Epoch of the ring: rises with every change.</summary>
    public required ulong Epoch { get; init; }

    /// <summary>Shards of a new object.</summary>
    public required int Shards { get; init; }

    /// <summary>By storage id.</summary>
    public required IReadOnlyList<StorageEntry> Storages { get; init; }
}

/// <summary>One storage id.</summary>
/// <param name="Id">Its number.</param>
/// <param name="Node">The node that registered it, or that the ring gives it.</param>
/// <param name="InRing">True if new shards go to it.</param>
/// <param name="State"><c>normal</c>, <c>healing</c>, <c>draining</c>, <c>removed</c>, or <c>unregistered</c>: its node has not started with it yet.</param>
/// <param name="DataRows">Objects with a shard on it. A draining id can be removed when there is none.</param>
/// <param name="Weight">Its share of the ring; 0 outside of it.</param>
/// <param name="Zone">Its zone, or empty.</param>
/// <param name="Host">Its host in the ring, or empty.</param>
public sealed record StorageEntry(
    uint Id, uint Node, bool InRing, string State, long DataRows, uint Weight, string Zone, string Host)
{
    /// <summary>False if its node does not answer now; null from a node that does not say.</summary>
    public bool? Reachable { get; init; }

    /// <summary>Host of its node in the cluster file, where that is another one than in the ring: placement still spreads by the old one.</summary>
    public string? HostInFile { get; init; }
}

/// <summary>The JSON form of what the storage actions take and give, made without reflection.</summary>
[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, WriteIndented = true)]
[JsonSerializable(typeof(StorageIds))]
[JsonSerializable(typeof(StorageReplacement))]
[JsonSerializable(typeof(StorageList))]
public sealed partial class StorageJson : JsonSerializerContext;
