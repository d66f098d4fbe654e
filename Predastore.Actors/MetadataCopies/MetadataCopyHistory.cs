using Predastore.Actors.Client;
using Predastore.Actors.Metadata;

namespace Predastore.Actors.MetadataCopies;

/// <summary>
/// If the metadata directory was rolled back, a copy on a data disk may be the only record of the lost changes, and must not be
/// overwritten. So each copy that a node finds is compared with the running metadata, and one that is ahead proves a rollback.
/// Recording the rollback gives the metadata a new origin (the id of a history). Invariant: a copy of another origin is never
/// appended to, and is not deleted while the safety hold lasts.
/// </summary>
internal sealed class MetadataCopyHistory(MetadataCopyServices services)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(2);

    /// <summary>Reads the current cluster view. A cached one may lack a safety hold that was just placed.</summary>
    public async Task<ClusterView> RefreshAsync(ClusterView cached, CancellationToken cancel)
        => ClusterView.From(await QueryAsync(cancel).ConfigureAwait(false), cached)!;

    /// <summary>Decides whether a copy is continued. It keeps its state while no replica can tell.</summary>
    /// <exception cref="StoreException">The metadata group does not respond.</exception>
    public async Task CompareAsync(MetadataCopyHandle copy, CancellationToken cancel)
    {
        if (copy.Stored.Manifest is not { } manifest)
        {
            copy.State = MetadataCopyState.Stopped;
            return;
        }

        // A copy has only committed entries, so a linearizable read that begins now includes all of them.
        QueryResult now = await QueryAsync(cancel).ConfigureAwait(false);
        TailState tail = await RelationOfAsync(copy.Stored, manifest, now, cancel).ConfigureAwait(false);
        if (tail == TailState.Unavailable)
            return;
        if (tail == TailState.Diverged)
            await MarkRollbackAsync(copy, now, cancel).ConfigureAwait(false);
        if (tail is TailState.Complete or TailState.More && copy.Stored.Damage is null)
            copy.Key = copy.Stored.KeyFrom(services.Masters);
        copy.State = copy.Key is null ? MetadataCopyState.Stopped : MetadataCopyState.Following;
    }

    /// <summary>Stops a copy whose source was rolled back, as when all replicas were reset while this node ran.</summary>
    public async Task DivergeAsync(MetadataCopyHandle copy, CancellationToken cancel)
    {
        QueryResult now = await QueryAsync(cancel).ConfigureAwait(false);
        if (copy.Stored.Manifest?.Origin == now.Counters.Origin)
            await MarkRollbackAsync(copy, now, cancel).ConfigureAwait(false);
        copy.State = MetadataCopyState.Stopped;
    }

    private async Task<TailState> RelationOfAsync(
        MetadataCopy copy, CopyManifest manifest, QueryResult now, CancellationToken cancel)
    {
        if (manifest.Origin != now.Counters.Origin)
        {
            // A history that started after the running one has changes that the operator has never released.
            bool isKnown = now.Holds.KeepsUnknownShards || manifest.RestoredMs < now.Cluster.RestoredMs;
            return isKnown ? TailState.Gap : TailState.Diverged;
        }

        if (copy.End.Index > now.ReadIndex)
            return TailState.Diverged;
        return (await services.Source.ReadTailAsync(copy.End.Request(all: false), cancel).ConfigureAwait(false)).State;
    }

    private async Task MarkRollbackAsync(MetadataCopyHandle copy, QueryResult now, CancellationToken cancel)
    {
        string reason = $"the metadata copy on disk {copy.Disk.Disk.Id} has changes that the running metadata lacks";
        foreach (Command command in SafetyHolds.AfterRollback(reason, now.Cluster.FeatureLevel, now.Counters.Origin))
        {
            CommandResult result = await services.Metadata.ProposeAsync(command.WithLevelAndTime(services.Time), Timeout, cancel)
                .ConfigureAwait(false);
            if (result.Code != ResultCode.ResultOk)
                throw new InvalidOperationException($"{reason}, and the rollback was not recorded: {result.Message}");
        }

        Log.Ahead(services.Log, copy.Stored.Directory);
    }

    private Task<QueryResult> QueryAsync(CancellationToken cancel)
        => services.Metadata.QueryAsync(new Query { GetCluster = new GetCluster() }, Timeout, cancel);
}
