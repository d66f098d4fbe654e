using Predastore.Actors.Metadata;

namespace Predastore.Actors.Replication;

/// <summary>The schedules and workers of all replication streams, while this node leads. Not thread-safe.</summary>
/// <param name="sender">What the workers use.</param>
/// <param name="cancel">Stops them.</param>
internal sealed class StreamWorkers(ReplicationSender sender, CancellationToken cancel)
{
    private readonly Dictionary<ulong, ReplicationSchedule> _schedules = [];
    private readonly Dictionary<(string Remote, StreamNeed Need), WorkerLane> _lanes = [];
    private readonly HashSet<ulong> _seen = [];

    public bool KnowsStreams => _schedules.Count > 0;

    public IEnumerable<Task> All => _lanes.Values.SelectMany(lane => lane.Workers);

    /// <summary>Starts workers for the streams of a poll, and throws what an earlier one has not handled.</summary>
    public async Task ServeAsync(List<ReplicationStreamRow> streams)
    {
        foreach (WorkerLane lane in _lanes.Values)
            await lane.ResetAsync().ConfigureAwait(false);

        // A worker that has ended just now is still in its lane, and must not get a second one.
        HashSet<ReplicationSchedule> started = [.. _lanes.Values.SelectMany(lane => lane.Started)];
        _seen.UnionWith(streams.Select(stream => stream.Id));
        var due = (from stream in streams
                   let schedule = ScheduleOf(stream.Id)
                   where !started.Contains(schedule)
                   let need = schedule.NeedOf(stream, sender.NowMs)
                   where need is not null
                   select (Lane: LaneOf(stream.Remote, need.Value), Entry: (stream, schedule)))
            .ToLookup(one => one.Lane, one => one.Entry);
        foreach (WorkerLane lane in _lanes.Values)
            lane.Serve(due[lane]);
    }

    /// <summary>Call it once the polls have listed all streams. It forgets those that no longer exist.</summary>
    public void ForgetUnseen()
    {
        foreach ((ulong id, _) in _schedules.Where(one => !_seen.Contains(one.Key) && one.Value.Worker.IsCompleted))
            _schedules.Remove(id);
        _seen.Clear();
    }

    /// <summary>Waits for the next poll. Meanwhile, each worker that ends makes room for a waiting stream.</summary>
    public async Task RefillUntilAsync(Task nextPoll)
    {
        while (!nextPoll.IsCompleted && _lanes.Values.Where(lane => lane.WantsRefill).ToList() is [_, ..] lanes)
        {
            lanes.ForEach(lane => lane.Refill());
            await Task.WhenAny([nextPoll, .. lanes.SelectMany(lane => lane.Workers).Where(worker => !worker.IsCompleted)])
                .ConfigureAwait(false);
        }

        await nextPoll.ConfigureAwait(false);
    }

    private ReplicationSchedule ScheduleOf(ulong id)
        => _schedules.TryGetValue(id, out ReplicationSchedule? schedule) ? schedule : _schedules[id] = new(sender.Time);

    private WorkerLane LaneOf(string remote, StreamNeed need) => _lanes.TryGetValue((remote, need), out WorkerLane? lane)
        ? lane
        : _lanes[(remote, need)] =
            new(need, (stream, schedule) => new ReplicationWorker(sender, stream.Id, schedule).RunAsync(stream, cancel));
}
