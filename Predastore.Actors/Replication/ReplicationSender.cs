using Predastore.Actors.Hosting;
using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;
using Predastore.Actors.Transfers;
using Predastore.Shards.Protocol;

namespace Predastore.Actors.Replication;

/// <summary>
/// The replication job of the leader. It polls the replication streams (one bucket to one target), and starts a
/// <see cref="ReplicationWorker"/> for each that has work.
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
    private const int WorkersPerRemoteMax = 16;
    private const int PollIntervalMinMs = 200;

    private readonly Dictionary<string, RemoteTarget> _remotes = [];

    /// <summary>Runs on the leader. One round lasts as long as the cluster has replication streams.</summary>
    public Job Job => new("replication", JobEffects.ContactsOthers | JobEffects.PausesItself, TimeSpan.FromSeconds(2), RunAsync)
    {
        Place = JobPlace.Leader,
        Tolerates = error => error is StoreException,
    };

    /// <summary>The nodes that share the sending of data; null if this node sends all of it.</summary>
    public ITransferNodes? Nodes { get; init; }

    /// <summary>The target for a remote. It is recreated when the remote's row has changed.</summary>
    /// <exception cref="ReplicationException">It cannot be created.</exception>
    public IReplicationTarget TargetOf(RemoteRow remote) => RemoteOf(remote).Target;

    internal IReplicationStore Store => store;

    internal TimeProvider Time => time;

    internal long NowMs => time.GetUtcNow().ToUnixTimeMilliseconds();

    internal RemoteTarget RemoteOf(RemoteRow row)
    {
        lock (_remotes)
        {
            if (!_remotes.TryGetValue(row.Name, out RemoteTarget? remote) || !remote.Row.Equals(row))
                _remotes[row.Name] = remote = new RemoteTarget(row, open(row), remote, Nodes, time);
            return remote;
        }
    }

    private async Task RunAsync(JobRound round)
    {
        if (store.FeatureLevel < Feature.Links)
            return;
        using var stopping = CancellationTokenSource.CreateLinkedTokenSource(round.Cancel);
        SortedDictionary<ulong, ReplicationSchedule> schedules = [];
        try
        {
            while (await PollAsync(schedules, round, stopping.Token).ConfigureAwait(false) is var streamCount and > 0)
            {
                // A poll reads every stream, so many streams are polled less often.
                var interval = TimeSpan.FromMilliseconds(Math.Max(PollIntervalMinMs, streamCount / 10));
                await time.PauseAsync(interval, round.Cancel).ConfigureAwait(false);
            }

            round.AwaitsChange = true;
        }
        finally
        {
            stopping.Cancel();
            await Task.WhenAll(schedules.Values.Select(schedule => schedule.Worker))
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    // Returns the number of streams.
    private async Task<int> PollAsync(
        SortedDictionary<ulong, ReplicationSchedule> schedules, JobRound round, CancellationToken cancel)
    {
        List<ReplicationStreamRow> streams;
        try
        {
            streams = await ReplicationHolds.PauseAndListAsync(store, cancel).ConfigureAwait(false);
        }
        catch (StoreException) when (schedules.Count > 0)
        {
            // Ending the round would cancel the workers, and a large upload should outlast a Raft election.
            return schedules.Count;
        }

        HashSet<ulong> ids = [.. streams.Select(stream => stream.Id)];
        foreach ((ulong id, ReplicationSchedule schedule) in schedules.Where(pair => pair.Value.Worker.IsCompleted).ToList())
        {
            // An exception that the worker does not handle fails the job, which then restarts.
            await schedule.Worker.ConfigureAwait(false);
            if (!ids.Contains(id))
                schedules.Remove(id);
        }

        foreach (IGrouping<string, ReplicationStreamRow> ofRemote in streams.GroupBy(stream => stream.Remote))
            StartWorkers([.. ofRemote.Select(stream => (stream, ScheduleOf(stream.Id)))], cancel);
        round.Progress = streams.Count == 0 ? null : new JobProgress($"{streams.Sum(stream => stream.Backlog)} versions pending");
        return streams.Count;

        ReplicationSchedule ScheduleOf(ulong id)
            => schedules.TryGetValue(id, out ReplicationSchedule? schedule) ? schedule : schedules[id] = new(time);
    }

    // For the streams of one remote. Those whose last worker started longest ago go first.
    private void StartWorkers(List<(ReplicationStreamRow Row, ReplicationSchedule Schedule)> streams, CancellationToken cancel)
    {
        List<ReplicationSchedule> running = [.. streams.Select(one => one.Schedule).Where(one => !one.Worker.IsCompleted)];
        var ready = streams.Where(one => one.Schedule.Worker.IsCompleted && one.Schedule.NeedsWorker(one.Row, NowMs)).ToList();
        int free = WorkersPerRemoteMax - running.Count;
        running.ForEach(schedule => schedule.OthersAreWaiting = ready.Count > free);
        foreach ((ReplicationStreamRow stream, ReplicationSchedule schedule) in
            ready.OrderBy(one => one.Schedule.WorkerStartedAt).Take(free))
        {
            schedule.StartWorker(() => new ReplicationWorker(this, stream.Id, schedule).RunAsync(stream, cancel));
        }
    }
}
