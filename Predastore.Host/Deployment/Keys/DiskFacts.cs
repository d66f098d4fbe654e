using Predastore.Actors.Client;
using Predastore.Actors.Metadata;

namespace Predastore.Host.Deployment.Keys;

/// <summary>What the metadata says about the disks, for the places of the keys.</summary>
/// <param name="Tolerance">Of the store.</param>
/// <param name="MayBegin">True if a host that has plain key files may encrypt them.</param>
internal sealed record DiskFacts(Tolerance Tolerance, bool MayBegin)
{
    /// <summary>All disks of this host that are not removed.</summary>
    public IReadOnlyList<uint> Own { get; init; } = [];

    public IReadOnlyList<uint> Draining { get; init; } = [];

    public IReadOnlyList<uint> Removed { get; init; } = [];

    /// <summary>Equal for equal facts.</summary>
    public string Digest
        => $"{Tolerance} {MayBegin} {string.Join(',', Own)} {string.Join(',', Draining)} {string.Join(',', Removed)}";

    /// <param name="cluster">The view of a running node.</param>
    /// <param name="node">That node.</param>
    /// <param name="isKeySaved">True if the operator has saved all master keys that the store needs.</param>
    public static DiskFacts Of(ClusterView cluster, uint node, bool isKeySaved)
    {
        return new(new(cluster.Geometry.M, cluster.StorageNodes), isKeySaved && cluster.FeatureLevel >= Feature.SplitKeys)
        {
            Own = Ids(disk => disk.State != StorageState.StorageRemoved),
            Draining = Ids(disk => disk.State == StorageState.StorageDraining),
            Removed = Ids(disk => disk.State == StorageState.StorageRemoved),
        };

        uint[] Ids(Func<StorageRow, bool> wanted)
            => [.. cluster.Storages.Values.Where(disk => disk.Node == node && wanted(disk)).Select(disk => disk.Id).Order()];
    }

    public bool IsRemoved(uint? disk) => disk is { } id && Removed.Contains(id);

    public bool Stays(uint? disk) => disk is { } id && !Draining.Contains(id) && !Removed.Contains(id);
}
