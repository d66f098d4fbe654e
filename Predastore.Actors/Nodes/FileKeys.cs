using System.Globalization;
using Predastore.Actors.Metadata;
using Predastore.Shards;

namespace Predastore.Actors.Nodes;

/// <summary>A key of a cluster file whose value is not the one that the cluster runs with.</summary>
/// <param name="Key">As <see cref="FileKeys"/> names it.</param>
/// <param name="InFile">What the file says.</param>
/// <param name="InForce">What the cluster runs with.</param>
/// <param name="Storage">The storage id that the key belongs to; null for a key of the whole cluster.</param>
public sealed record FileDifference(string Key, string InFile, string InForce, uint? Storage)
{
    /// <summary>True if the reconciler applies the hosts, zones and weights of disks.</summary>
    public bool IsReconciled { get; init; }

    /// <summary>How the difference ends.</summary>
    public string Remedy => Storage switch
    {
        not null when IsReconciled => "it takes the value of the file by itself, once that node runs and all files agree",
        uint moved when Key == FileKeys.OfStorage(moved, "host")
            => "run 's3d admin node replace' for its node to use the value of the file, or correct the file",
        uint id => $"run 's3d admin disk add --id {id}' to use the value of the file, or correct the file",
        _ when Key is FileKeys.Data or FileKeys.Parity => "correct the file, or change the erasure coding scheme with "
            + "'s3d admin erasure set' or 's3d grow finish --shards'",
        _ => "correct the file",
    };

    /// <inheritdoc/>
    public override string ToString() => $"{Key} is {InFile} in the cluster file, and the cluster runs with {InForce}; {Remedy}";
}

/// <summary>
/// Names of the cluster file's keys as operators know them, and the values of those that the metadata group decides on. The file only gives
/// their first values: once a cluster exists, what stands in Raft is in force.
/// </summary>
public static class FileKeys
{
    public const string Region = "region";

    public const string Data = "[rs] data";

    public const string Parity = "[rs] parity";

    /// <summary>Key of one <c>[[storage]]</c> entry.</summary>
    public static string OfStorage(uint id, string key) => string.Create(CultureInfo.InvariantCulture, $"{key} of [[storage]] id {id}");

    /// <summary>What a file says otherwise than the cluster. Disks that only the file or only the ring has are no difference: a cluster grows.</summary>
    public static IEnumerable<FileDifference> Compare(IReadOnlyDictionary<string, string> file, ClusterRow cluster, RingRow ring)
    {
        // The file gives the first code. A command has changed it since, and need not be followed by an edit on every host.
        bool isFormer = cluster.FormerCodes.Any(
            code => file.GetValueOrDefault(Data) == Text(code.DataShards) && file.GetValueOrDefault(Parity) == Text(code.ParityShards));
        return InForce(cluster, ring)
            .Where(key => !isFormer || key.Key is not (Data or Parity))
            .Where(key => file.TryGetValue(key.Key, out string? said) && CanonicalText.Compose(said) != CanonicalText.Compose(key.Value))
            .Select(key => new FileDifference(key.Key, Shown(file[key.Key]), Shown(key.Value), key.Storage)
            {
                IsReconciled = cluster.FeatureLevel >= Feature.Reconciler,
            });
    }

    private static IEnumerable<(string Key, string Value, uint? Storage)> InForce(ClusterRow cluster, RingRow ring)
    {
        yield return (Region, cluster.Region, null);
        yield return (Data, Text(ring.DataShards), null);
        yield return (Parity, Text(ring.ParityShards), null);
        foreach (Metadata.RingMember member in ring.Members.OrderBy(member => member.StorageId))
        {
            yield return (OfStorage(member.StorageId, "host"), member.Host, member.StorageId);
            yield return (OfStorage(member.StorageId, "zone"), member.Zone, member.StorageId);
            yield return (OfStorage(member.StorageId, "weight"), Text(member.Weight), member.StorageId);
        }
    }

    private static string Shown(string value) => value.Length == 0 ? "empty" : value;

    private static string Text(uint number) => number.ToString(CultureInfo.InvariantCulture);
}
