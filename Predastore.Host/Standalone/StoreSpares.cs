using Predastore.Actors.Hosting;
using Predastore.Actors.Metadata;
using Predastore.Actors.Nodes;

namespace Predastore.Host.Standalone;

/// <summary>Keeps the spares of the <see cref="StoreFiles"/> while the store runs, and repairs damaged files from them.</summary>
/// <param name="store">The directories.</param>
/// <param name="note">The layout that the store starts with; null for a cluster member.</param>
/// <param name="named">Master key files that the operator has named.</param>
internal sealed class StoreSpares(StoreFolders store, StoreNote? note, IReadOnlyList<string> named)
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(2), ReadyPoll = TimeSpan.FromMilliseconds(100);

    // Read once: later damage to the file must not reach its spares.
    private byte[]? _rootKey;

    /// <summary>Repairs the key files before a start, and returns a warning for each.</summary>
    public IEnumerable<string> RepairKeys()
    {
        List<string> repaired = [];
        StoreFiles.Try(() => repaired.AddRange(new RootKeyCopies(store.All).Repair()));
        StoreFiles.Try(() =>
        {
            if (new MasterKeyCopies(store.All, named).RepairHome())
                repaired.Add(new StoreKeys(store.Home).MasterFile);
        });
        return repaired.Select(file => $"{file} was damaged or missing, and has been repaired from a copy; check that disk");
    }

    public Job JobOf(ClusterNode node) => new("spare copies of key files", JobEffects.None, Interval, round => Task.Run(
        () =>
        {
            if (!node.IsReady || node.Reports.LastSeen is not { } cluster)
            {
                round.Pause = ReadyPoll;
                return;
            }

            bool mayWriteSpares = cluster.FeatureLevel >= Feature.SpareFiles;
            Confirm(cluster.ClusterId, cluster.Region, mayWriteSpares ? node.Masters.Keys.Needed : null);
        },
        round.Cancel).WaitAsync(round.Cancel))
    { FirstPause = TimeSpan.Zero };

    /// <summary>Writes what the metadata has confirmed into each directory whose disk the node has accepted.</summary>
    /// <param name="clusterId">A disk of another store keeps its files.</param>
    /// <param name="region">The region in the metadata.</param>
    /// <param name="needed">The ids of the master keys in use; null while no spare may be written.</param>
    public void Confirm(Guid clusterId, string region, IReadOnlySet<ulong>? needed)
    {
        byte[] layout = note is null ? [] : (note with { Region = region }).Encode();
        var masters = new MasterKeyCopies(store.All, named);
        string rootFile = Path.Combine(store.Home, StoreKeys.RootName);

        // A directory without the note is a new disk, which the KeySpread fills first.
        foreach (string own in store.All.Where(
            own => StoreFolders.ClusterOf(own) == clusterId && StoreFolders.IsSetUp(own)))
        {
            StoreFiles.Try(() =>
            {
                if (note is not null)
                    StoreFiles.Write(Path.Combine(own, StoreNote.FileName), layout);
                if (needed is not { Count: > 0 })
                    return;
                masters.Confirm(own, needed);
                _rootKey ??= StoreFiles.IsLink(rootFile) ? [] : StoreFiles.Read(rootFile);
                StoreFiles.WriteSpare(Path.Combine(own, StoreKeys.RootName), _rootKey);
                StoreFiles.WriteSpare(Path.Combine(own, StoreNote.FileName), layout);
            });
        }
    }
}
