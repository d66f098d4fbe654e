using Predastore.Actors.Hosting;
using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;

namespace Predastore.Actors.Replication;

/// <summary>
/// Gives a turn to each link that has work. Each remote has its own bounds, so a dead one holds up no other. What is owed stands
/// in the rows, so a new leader goes on where the old one stopped.
/// </summary>
/// <param name="store">The cluster.</param>
/// <param name="open">Makes the far end of a remote. It may throw <see cref="ReplicationException"/>.</param>
/// <param name="time">The clock.</param>
public sealed class ReplicationSender(IReplicationStore store, Func<RemoteRow, IReplicationTarget> open, TimeProvider time)
{
    private const int TurnsOfRemoteMax = 16;
    private const int LookMinMs = 200;

    private readonly Dictionary<string, RemoteTarget> _remotes = [];

    /// <summary>Runs on the leader. Its round lasts as long as the cluster has links.</summary>
    public Job Job => new("replication", JobEffects.ContactsOthers | JobEffects.PausesItself, TimeSpan.FromSeconds(2), RunAsync)
    {
        Place = JobPlace.Leader,
        Tolerates = error => error is StoreException,
    };

    /// <summary>The far end of a remote. It is made anew when the row has changed.</summary>
    /// <exception cref="ReplicationException">It cannot be made.</exception>
    public IReplicationTarget TargetOf(RemoteRow remote) => EndOf(remote).Target;

    internal IReplicationStore Store => store;

    internal TimeProvider Time => time;

    internal long NowMs => time.GetUtcNow().ToUnixTimeMilliseconds();

    internal RemoteTarget EndOf(RemoteRow remote)
    {
        lock (_remotes)
        {
            if (!_remotes.TryGetValue(remote.Name, out RemoteTarget? end) || !end.Row.Equals(remote))
                _remotes[remote.Name] = end = new RemoteTarget(remote, open(remote), end, time);
            return end;
        }
    }

    private async Task RunAsync(JobRound round)
    {
        if (store.FeatureLevel < Feature.Links)
            return;
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(round.Cancel);
        SortedDictionary<ulong, ReplicationSchedule> memos = [];
        try
        {
            while (await LookAsync(memos, round, ending.Token).ConfigureAwait(false) is var links and > 0)
                await time.PauseAsync(TimeSpan.FromMilliseconds(Math.Max(LookMinMs, links / 10)), round.Cancel)
                    .ConfigureAwait(false);
        }
        finally
        {
            ending.Cancel();
            await Task.WhenAll(memos.Values.Select(memo => memo.Turn)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    // Returns the number of links.
    private async Task<int> LookAsync(SortedDictionary<ulong, ReplicationSchedule> memos, JobRound round, CancellationToken cancel)
    {
        List<ReplicationStreamRow> links;
        try
        {
            links = await ReplicationHolds.PauseAndListAsync(store, cancel).ConfigureAwait(false);
        }
        catch (StoreException) when (memos.Count > 0)
        {
            // A large upload outlasts an election.
            return memos.Count;
        }

        HashSet<ulong> ids = [.. links.Select(link => link.Id)];
        foreach ((ulong id, ReplicationSchedule memo) in memos.Where(one => one.Value.Turn.IsCompleted).ToList())
        {
            // A fault that no turn expects fails the job, which starts again.
            await memo.Turn.ConfigureAwait(false);
            if (!ids.Contains(id))
                memos.Remove(id);
        }

        foreach (IGrouping<string, ReplicationStreamRow> ofRemote in links.GroupBy(link => link.Remote))
            Start([.. ofRemote.Select(link => (link, MemoOf(link.Id)))], cancel);
        round.Progress = links.Count == 0 ? null : new JobProgress($"{links.Sum(link => link.Backlog)} versions wait");
        return links.Count;

        ReplicationSchedule MemoOf(ulong id) => memos.TryGetValue(id, out ReplicationSchedule? memo) ? memo : memos[id] = new(time);
    }

    private void Start(List<(ReplicationStreamRow Link, ReplicationSchedule Memo)> links, CancellationToken cancel)
    {
        List<ReplicationSchedule> running = [.. links.Select(one => one.Memo).Where(memo => !memo.Turn.IsCompleted)];
        var ready = links.Where(one => one.Memo.Turn.IsCompleted && one.Memo.WantsTurn(one.Link, NowMs)).ToList();
        int free = TurnsOfRemoteMax - running.Count;
        running.ForEach(memo => memo.OthersWait = ready.Count > free);
        foreach ((ReplicationStreamRow link, ReplicationSchedule memo) in ready.OrderBy(one => one.Memo.BegunAt).Take(free))
            memo.Begin(() => new ReplicationWorker(this, link.Id, memo).RunAsync(link, cancel));
    }
}
