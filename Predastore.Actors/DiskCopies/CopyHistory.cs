using Predastore.Actors.Client;
using Predastore.Actors.Metadata;

namespace Predastore.Actors.DiskCopies;

/// <summary>
/// Compares the copies that a node finds with the running metadata. A copy that knows more proves a rollback. Marking the
/// rollback gives the metadata another origin, and a copy of another origin is neither continued nor, under the hold, deleted.
/// </summary>
internal sealed class CopyHistory(CopyParts parts)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(2);

    /// <summary>The cluster as it is now. A cached view may lack a hold that was just placed.</summary>
    public async Task<ClusterView> RefreshAsync(ClusterView cached, CancellationToken cancel)
        => ClusterView.From(await QueryAsync(cancel).ConfigureAwait(false), cached)!;

    /// <summary>Decides whether a copy is continued. It stays <see cref="CopyState.Found"/> while no replica can tell.</summary>
    /// <exception cref="StoreException">The metadata group does not respond.</exception>
    public async Task CompareAsync(KeptCopy copy, CancellationToken cancel)
    {
        if (copy.Stored.Manifest is not { } manifest)
        {
            copy.State = CopyState.Stopped;
            return;
        }

        // A copy has only committed entries, so a linearizable read that begins now includes all of them.
        QueryResult now = await QueryAsync(cancel).ConfigureAwait(false);
        TailState tail;
        if (manifest.Origin != now.Counters.Origin)
        {
            // A history that began later than the running one was never released.
            bool isKnown = now.Holds.KeepsUnknownShards || manifest.RestoredMs < now.Cluster.RestoredMs;
            tail = isKnown ? TailState.Gap : TailState.Diverged;
        }
        else
        {
            tail = copy.Stored.End.Index > now.ReadIndex ? TailState.Diverged
                : (await parts.Source.ReadTailAsync(copy.Stored.End.Request(all: false), cancel).ConfigureAwait(false)).State;
        }

        if (tail == TailState.Unavailable)
            return;
        if (tail == TailState.Diverged)
            await MarkRollbackAsync(copy, now, cancel).ConfigureAwait(false);
        if (tail is TailState.Complete or TailState.More && copy.Stored.Damage is null)
            copy.Key = copy.Stored.KeyFrom(parts.Masters);
        copy.State = copy.Key is null ? CopyState.Stopped : CopyState.Following;
    }

    /// <summary>Stops a following copy whose source has gone back, as when all replicas were reset while this node ran.</summary>
    public async Task DivergeAsync(KeptCopy copy, CancellationToken cancel)
    {
        QueryResult now = await QueryAsync(cancel).ConfigureAwait(false);
        if (copy.Stored.Manifest?.Origin == now.Counters.Origin)
            await MarkRollbackAsync(copy, now, cancel).ConfigureAwait(false);
        copy.State = CopyState.Stopped;
    }

    private async Task MarkRollbackAsync(KeptCopy copy, QueryResult now, CancellationToken cancel)
    {
        string reason = $"the metadata copy on disk {copy.Disk.Disk.Id} has changes that the running metadata lacks";
        foreach (Command command in SafetyHolds.AfterRollback(reason, now.Cluster.FeatureLevel, now.Counters.Origin))
        {
            (command.FeatureLevel, command.TimeMs) = (CommandLevel.Of(command), parts.Time.GetUtcNow().ToUnixTimeMilliseconds());
            CommandResult result = await parts.Metadata.ProposeAsync(command, Timeout, cancel).ConfigureAwait(false);
            if (result.Code != ResultCode.ResultOk)
                throw new InvalidOperationException($"{reason}, and the rollback was not recorded: {result.Message}");
        }

        Log.Ahead(parts.Log, copy.Stored.Directory);
    }

    private Task<QueryResult> QueryAsync(CancellationToken cancel)
        => parts.Metadata.QueryAsync(new Query { GetCluster = new GetCluster() }, Timeout, cancel);
}
