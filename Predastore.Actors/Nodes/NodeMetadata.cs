using Predastore.Actors.Metadata;
using Predastore.Actors.Raft.Repair;
using Predastore.Actors.Tracing;
using Predastore.Shards;
using Predastore.Shards.Protocol;

namespace Predastore.Actors.Nodes;

/// <summary>The replica of this process while it can answer, else those of other nodes.</summary>
/// <param name="local">The local replica, or null.</param>
/// <param name="localAnswers">True while it can answer.</param>
/// <param name="remote">The others.</param>
/// <param name="time">Clock of retries.</param>
internal sealed class NodeMetadata(IMetadata? local, Func<bool> localAnswers, IMetadata remote, TimeProvider time) : IMetadata
{
    private static readonly TimeSpan LookAfter = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan AskOthersAfterMax = TimeSpan.FromMilliseconds(400);

    // Callers with a shorter timeout, such as the status, need a quick response more than a result.
    private static readonly TimeSpan WaitsForRebuildFrom = TimeSpan.FromSeconds(10);

    /// <inheritdoc cref="NodeReplica.IsRebuilding"/>
    public Func<bool> IsRebuilding { get; init; } = static () => false;

    /// <summary>True while the only replica of the store is out of service.</summary>
    public Func<bool> HasFailed { get; init; } = static () => false;

    private bool IsLocalNearest => local is not null && localAnswers();

    private IMetadata Nearest => IsLocalNearest ? local! : remote;

    /// <inheritdoc/>
    public MetadataNews? News => Nearest.News;

    /// <inheritdoc/>
    public ulong AppliedIndex => Nearest.AppliedIndex;

    /// <inheritdoc/>
    public ulong RingEpoch => Nearest.RingEpoch;

    /// <inheritdoc/>
    public Task<CommandResult> ProposeAsync(Command command, TimeSpan timeout, CancellationToken cancel)
        => ChangeScope.Current is { } change
            ? ProposeAsync(change, command, timeout, cancel)
            : SendAsync(command, timeout, cancel);

    /// <summary>
    /// As <see cref="IMetadata.QueryAsync"/>. If there is no leader, the read waits for the next one, so that the client does not have to retry. It
    /// checks the local replica often and asks the others less and less often, because many waiting reads would disturb their election.
    /// While the only replica is being rebuilt, a long timeout grows to <see cref="RebuildProgress.WaitMax"/>.
    /// </summary>
    public async Task<QueryResult> QueryAsync(Query query, TimeSpan timeout, CancellationToken cancel)
    {
        using Phase? phase = RequestTrace.Begin("read row");
        long started = time.GetTimestamp();
        TimeSpan pause = LookAfter, othersAt = TimeSpan.Zero;
        bool isRebuildingElsewhere = false;
        while (true)
        {
            bool isExtended = timeout >= WaitsForRebuildFrom && timeout < RebuildProgress.WaitMax
                && (isRebuildingElsewhere || IsRebuilding());
            TimeSpan waited = time.GetElapsedTime(started), left = (isExtended ? RebuildProgress.WaitMax : timeout) - waited;
            bool isLast = left <= LookAfter, here = IsLocalNearest;
            if (here || isLast || waited >= othersAt)
            {
                try
                {
                    return await (here ? local! : remote).QueryAsync(query, left > TimeSpan.Zero ? left : TimeSpan.FromMilliseconds(1), cancel)
                        .ConfigureAwait(false);
                }
                catch (StoreException error) when (error.Failure == StoreFailure.Unavailable && !isLast)
                {
                    isRebuildingElsewhere = error.Message.Contains(RebuildProgress.Refusal, StringComparison.Ordinal);
                    if (!here)
                    {
                        othersAt = time.GetElapsedTime(started) + pause;
                        pause = ExponentialBackoff.Next(pause, LookAfter, AskOthersAfterMax);
                    }
                }
                catch (StoreException error) when (error.Failure == StoreFailure.Unavailable && HasFailed())
                {
                    throw new StoreException(error.Failure, error.Message, error)
                    {
                        Advice = "The metadata of the server cannot be used. 's3d status' shows the cause.",
                    };
                }
            }

            await time.PauseAsync(LookAfter, cancel).ConfigureAwait(false);
        }
    }

    private async Task<CommandResult> ProposeAsync(
        ChangeScope change, Command command, TimeSpan timeout, CancellationToken cancel)
    {
        // Ask for the level. This node's view of it may be seconds old, or missing just after a start.
        if (command is { Audit: null, ChangeIdentities: null }
            && await QueryAsync(new Query { GetCluster = new GetCluster() }, timeout, cancel).ConfigureAwait(false)
                is { Cluster.FeatureLevel: >= Feature.Audit })
        {
            command.Audit = change.Describe(command);
            command.FeatureLevel = Math.Max(command.FeatureLevel, Feature.Audit);
        }

        return await change.WatchAsync(SendAsync(command, timeout, cancel)).ConfigureAwait(false);
    }

    private Task<CommandResult> SendAsync(Command command, TimeSpan timeout, CancellationToken cancel)
        => CallerScope.Current is { } caller
            ? SendAsync(caller, command, timeout, cancel)
            : Nearest.ProposeAsync(command, timeout, cancel);

    // A method of its own, so that other commands allocate no closure.
    private Task<CommandResult> SendAsync(CallerScope caller, Command command, TimeSpan timeout, CancellationToken cancel)
        => caller.ProposeAsync(command, attempt => Nearest.ProposeAsync(attempt, timeout, cancel));
}
