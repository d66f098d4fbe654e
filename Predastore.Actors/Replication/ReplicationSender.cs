using Predastore.Actors.Hosting;
using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;
using Predastore.Actors.Transfers;
using Predastore.Shards.Protocol;

namespace Predastore.Actors.Replication;

/// <summary>
/// The replication job of the leader. It polls the replication streams (one bucket to one target), and has
/// <see cref="StreamWorkers"/> start a <see cref="ReplicationWorker"/> for each that has work.
/// <para>
/// Each remote has its own limits, so an unreachable one holds up no other. The backlog is in the replicated metadata, so a new
/// leader continues where the old one stopped.
/// </para>
/// </summary>
/// <param name="store">This cluster.</param>
/// <param name="open">Creates the target for a remote. It may throw <see cref="ReplicationException"/>.</param>
/// <param name="time">The clock.</param>
public sealed class ReplicationSender(IReplicationStore store, Func<RemoteRow, IReplicationTarget> open, TimeProvider time)
{
    private const int PollIntervalMinMs = 200;

    private readonly Dictionary<string, RemoteTarget> _remotes = [];
    private long _rounds;

    /// <summary>Runs on the leader. One round lasts as long as the cluster has replication streams.</summary>
    public Job Job => new("replication", JobEffects.ContactsOthers | JobEffects.PausesItself, TimeSpan.FromSeconds(2), RunAsync)
    {
        Place = JobPlace.Leader,
        Tolerates = error => error is StoreException,
    };

    /// <summary>The nodes that share the sending of data; null if this node sends all of it.</summary>
    public ITransferNodes? Nodes { get; init; }

    /// <summary>The target for a remote. It is recreated when the remote's row or the leader has changed.</summary>
    /// <exception cref="ReplicationException">It cannot be created.</exception>
    public IReplicationTarget TargetOf(RemoteRow remote) => RemoteOf(remote).Target;

    internal IReplicationStore Store => store;

    internal TimeProvider Time => time;

    internal long NowMs => time.GetUtcNow().ToUnixTimeMilliseconds();

    internal RemoteTarget RemoteOf(RemoteRow row)
    {
        lock (_remotes)
        {
            long round = Interlocked.Read(ref _rounds);
            if (!_remotes.TryGetValue(row.Name, out RemoteTarget? remote) || !remote.Row.Equals(row) || remote.Round != round)
                _remotes[row.Name] = remote = new RemoteTarget(row, open(row), remote, Nodes, time) { Round = round };
            return remote;
        }
    }

    private async Task RunAsync(JobRound round)
    {
        if (store.FeatureLevel < Feature.Links)
            return;
        using var stopping = CancellationTokenSource.CreateLinkedTokenSource(round.Cancel);
        (StreamPoll poll, StreamWorkers workers) = (new(store), new(this, stopping.Token));

        // Another node may have led meanwhile, so each target reads again what it keeps in the metadata.
        if (store.FeatureLevel >= Feature.WatchedKeys)
            Interlocked.Increment(ref _rounds);
        try
        {
            while (await PollAsync(poll, workers, round).ConfigureAwait(false) is { } interval)
                await workers.RefillUntilAsync(time.PauseAsync(interval, round.Cancel)).ConfigureAwait(false);
            round.AwaitsChange = true;
        }
        finally
        {
            stopping.Cancel();
            await Task.WhenAll(workers.All).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    // Returns the time until the next poll; null if the cluster has no streams.
    private static async Task<TimeSpan?> PollAsync(StreamPoll poll, StreamWorkers workers, JobRound round)
    {
        List<ReplicationStreamRow> streams;
        try
        {
            streams = await poll.NextAsync(round.Cancel).ConfigureAwait(false);
        }
        catch (StoreException) when (workers.KnowsStreams)
        {
            // Ending the round would cancel the workers, and a large upload should outlast a Raft election.
            return TimeSpan.FromMilliseconds(PollIntervalMinMs);
        }

        // An exception that a worker does not handle fails the job, which then restarts.
        await workers.ServeAsync(streams).ConfigureAwait(false);
        if (poll.HasSeenAll)
            workers.ForgetUnseen();
        bool hasStreams = workers.KnowsStreams || !poll.HasSeenAll;
        round.Progress = hasStreams ? new JobProgress($"{streams.Sum(stream => stream.Backlog)} versions pending") : null;

        // A long poll is repeated less often.
        return hasStreams ? TimeSpan.FromMilliseconds(Math.Max(PollIntervalMinMs, streams.Count / 10)) : null;
    }
}
