using Google.Protobuf;
using Predastore.Actors.Raft;
using Predastore.Shards;
using Predastore.Shards.Disk;

namespace Predastore.Actors.Metadata.Replica;

/// <summary>
/// The metadata group as seen from the replica of this process: proposals go to the leader wherever it is, queries are answered here
/// after a read index. Thread-safe.
/// </summary>
public sealed class MetadataReplica(IRaftGroup group, MetadataMachine machine, MetadataSpace? space = null) : IMetadata
{
    private readonly DiskQueue _coldReads = new("metadata read", MachineLimits.Current.QueryThreads, TimeProvider.System);

    /// <inheritdoc/>
    public MetadataNews? News => group.Status is { Readable: true, Leader: not null } ? machine.News : null;

    /// <inheritdoc/>
    public ulong AppliedIndex => group.Status.Readable ? machine.Applied.Index : 0;

    /// <inheritdoc/>
    public async Task<CommandResult> ProposeAsync(Command command, TimeSpan timeout, CancellationToken cancel)
    {
        // Refuse an unknown or empty command, because every replica would halt on it.
        if (command.OpCase == Command.OpOneofCase.None)
            return Unsupported("this replica does not know the command");

        // A replica of an older program would have to halt on it. Before the cluster is made, its first command sets the level.
        bool first = command.OpCase is Command.OpOneofCase.InitCluster or Command.OpOneofCase.RegisterReplica;
        uint step = command.OpCase == Command.OpOneofCase.RaiseLevel ? 1u : 0;
        bool IsAbove() => !first && command.FeatureLevel > machine.ClusterFeatureLevel + step;

        // A replica that has just started does not know the cluster yet. After a read index it knows everything that is committed.
        if (IsAbove())
            await QueryAsync(new Query { GetCluster = new GetCluster() }, timeout, cancel);
        if (IsAbove())
            return Unsupported($"the command needs feature level {command.FeatureLevel}, the cluster has {machine.ClusterFeatureLevel}");
        if (command.FeatureLevel > FeatureLevels.Max)
            return Unsupported($"the command needs feature level {command.FeatureLevel}, this replica knows levels up to {FeatureLevels.Max}");
        if (CommandSize.Refusal(command) is { } tooLarge)
            return tooLarge;
        bool grows = MetadataSpace.Grows(command) && space?.Exempts(command) != true;
        ProposeResult result = await group.Propose(command.ToByteArray(), timeout, grows).WaitAsync(cancel);
        return result.Outcome switch
        {
            ProposeOutcome.Applied => CommandResult.Parser.ParseFrom(result.Result.Span),
            ProposeOutcome.NotProposed => throw new StoreException(StoreFailure.Unavailable, result.Reason),
            ProposeOutcome.Full when space?.Budget is { } budget && !budget.Allows(SpaceUse.Metadata)
                => throw new StoreException(StoreFailure.Full, $"the metadata disk {budget.Explain(SpaceUse.Metadata)}"),
            ProposeOutcome.Full => throw new StoreException(StoreFailure.Full, result.Reason),
            _ => throw new StoreException(StoreFailure.Unknown, result.Reason),
        };
    }

    /// <inheritdoc/>
    public async Task<QueryResult> QueryAsync(Query query, TimeSpan timeout, CancellationToken cancel)
    {
        ulong index;
        try
        {
            index = Planted.Has(PlantedBug.LocalRead) ? 0 : await group.ReadIndex(timeout).WaitAsync(cancel);
        }
        catch (TimeoutException e)
        {
            throw new StoreException(StoreFailure.Unavailable, "no metadata leader confirmed the read in time", e);
        }

        if (!group.Status.Readable) throw new StoreException(StoreFailure.Unavailable, "the metadata replica of this node is still catching up");
        try
        {
            WorkCounter.MetadataQueries.Add();
            QueryResult Answer() => machine.Answer(query, index);

            // A thread of the pool must not wait for the disk. Most queries need none, and then no other thread either.
            QueryResult result = CachedLookup.Try(Answer) ?? await _coldReads.RunAsync(Answer, cancel);
            if (result.Code == ResultCode.ResultSettingsChanging)
                throw new StoreException(StoreFailure.Unavailable, result.Message);

            // Each byte of new metadata also raises the floor by one.
            if (result.Rewind?.Findings is { } findings && space?.Budget is { Space.TotalBytes: > 0 } budget)
                findings.RoomBytes = budget.Room(SpaceUse.Maintenance) / 2;
            return result;
        }
        catch (Exception e) when (e is KvException or DiskTimeoutException || (e is InvalidOperationException && !group.Status.Readable))
        {
            throw new StoreException(StoreFailure.Unavailable, "cannot read the metadata replica of this node", e);
        }
    }

    private static CommandResult Unsupported(string message) => new() { Code = ResultCode.ResultUnsupported, Message = message };
}
