using Predastore.Actors.Hosting;
using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;

namespace Predastore.Actors.Replication;

/// <summary>
/// Gives a turn to each link that has work. Each remote has its own bounds, so a dead one holds up no other. What is owed stands
/// in the rows, so a new leader goes on where the old one stopped.
/// </summary>
/// <param name="store">The cluster.</param>
/// <param name="open">Makes the far end of a remote. It may throw <see cref="LinkException"/>.</param>
/// <param name="time">The clock.</param>
public sealed class LinkSender(ILinkStore store, Func<RemoteRow, ILinkTarget> open, TimeProvider time)
{
    private const int TurnsOfRemoteMax = 16;
    private const int LookMinMs = 200;

    private readonly Dictionary<string, RemoteEnd> _remotes = [];

    /// <summary>Runs on the leader. Its round lasts as long as the cluster has links.</summary>
    public Job Job => new("replication", JobEffects.ContactsOthers | JobEffects.PausesItself, TimeSpan.FromSeconds(2), RunAsync)
    {
        Place = JobPlace.Leader,
        Tolerates = error => error is StoreException,
    };

    /// <summary>The far end of a remote. It is made anew when the row has changed.</summary>
    /// <exception cref="LinkException">It cannot be made.</exception>
    public ILinkTarget TargetOf(RemoteRow remote) => EndOf(remote).Target;

    internal ILinkStore Store => store;

    internal TimeProvider Time => time;

    internal long NowMs => time.GetUtcNow().ToUnixTimeMilliseconds();

    internal RemoteEnd EndOf(RemoteRow remote)
    {
        lock (_remotes)
        {
            if (!_remotes.TryGetValue(remote.Name, out RemoteEnd? end) || !end.Row.Equals(remote))
                _remotes[remote.Name] = end = new RemoteEnd(remote, open(remote), end, time);
            return end;
        }
    }

    private async Task RunAsync(JobRound round)
    {
        if (store.FeatureLevel < Feature.Links)
            return;
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(round.Cancel);
        SortedDictionary<ulong, LinkMemo> memos = [];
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
    private async Task<int> LookAsync(SortedDictionary<ulong, LinkMemo> memos, JobRound round, CancellationToken cancel)
    {
        List<LinkRow> links;
        try
        {
            links = await HeldLinks.PauseAndListAsync(store, cancel).ConfigureAwait(false);
        }
        catch (StoreException) when (memos.Count > 0)
        {
            // A large upload outlasts an election.
            return memos.Count;
        }

        HashSet<ulong> ids = [.. links.Select(link => link.Id)];
        foreach ((ulong id, LinkMemo memo) in memos.Where(one => one.Value.Turn.IsCompleted).ToList())
        {
            // A fault that no turn expects fails the job, which starts again.
            await memo.Turn.ConfigureAwait(false);
            if (!ids.Contains(id))
                memos.Remove(id);
        }

        foreach (IGrouping<string, LinkRow> ofRemote in links.GroupBy(link => link.Remote))
            Start([.. ofRemote.Select(link => (link, MemoOf(link.Id)))], cancel);
        round.Progress = links.Count == 0 ? null : new JobProgress($"{links.Sum(link => link.Due)} versions wait");
        return links.Count;

        LinkMemo MemoOf(ulong id) => memos.TryGetValue(id, out LinkMemo? memo) ? memo : memos[id] = new(time);
    }

    private void Start(List<(LinkRow Link, LinkMemo Memo)> links, CancellationToken cancel)
    {
        List<LinkMemo> running = [.. links.Select(one => one.Memo).Where(memo => !memo.Turn.IsCompleted)];
        var ready = links.Where(one => one.Memo.Turn.IsCompleted && one.Memo.WantsTurn(one.Link, NowMs)).ToList();
        int free = TurnsOfRemoteMax - running.Count;
        running.ForEach(memo => memo.OthersWait = ready.Count > free);
        foreach ((LinkRow link, LinkMemo memo) in ready.OrderBy(one => one.Memo.BegunAt).Take(free))
            memo.Begin(() => new LinkTurn(this, link.Id, memo).RunAsync(link, cancel));
    }
}
