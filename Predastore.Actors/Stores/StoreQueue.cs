using Predastore.Shards.Protocol;
using Predastore.Shards.Segments;

namespace Predastore.Actors.Stores;

/// <summary>The changes of a store that a <see cref="StoreQueue"/> puts in order; see the methods of <see cref="SegmentStore"/> with these names.</summary>
internal sealed record StoreWrites(
    Func<ExtentRequest, ExtentWriter> Reserve,
    Func<IReadOnlyList<CommitRequest>, IReadOnlyList<CommitResult>> Commit,
    Func<IReadOnlyList<ShardToDelete>, IReadOnlyList<DeleteOutcome>> Delete);

/// <summary>Runs <paramref name="work"/> on another thread, and afterwards <paramref name="then"/> on the caller's, also if the work has failed.</summary>
internal delegate void RunAside(Action work, Action then);

/// <summary>
/// Orders the changes of one storage id. Commits and deletes that arrive during a sync go into the next one, so that a sync serves everybody who
/// waited for it. Nodes and the simulation run this same class. Not thread-safe.
/// </summary>
internal sealed class StoreQueue(uint storageId, StoreWrites store, RunAside aside)
{
    /// <summary>Requests in one batch at most.</summary>
    public const int BatchMax = 512;

    /// <summary>Requests waiting at most; more are refused as busy.</summary>
    public const int WaitingMax = 8192;

    private readonly Queue<StoreMessages.Commit> _commits = new();
    private readonly Queue<StoreMessages.Delete> _deletes = new();

    // Deletes that begin when the running sync has ended.
    private StoreMessages.Delete[] _next = [];
    private bool _syncing;
    private bool _deleting;

    /// <summary>Takes a request.</summary>
    /// <returns>False if it is not for this queue.</returns>
    public bool Receive(object message)
    {
        switch (message)
        {
            case StoreMessages.Reserve reserve: OnReserve(reserve); break;
            case StoreMessages.Commit commit when _commits.Count >= WaitingMax: commit.Answer.TrySetException(Busy()); break;
            case StoreMessages.Delete delete when _deletes.Count >= WaitingMax: delete.Answer.TrySetException(Busy()); break;
            case StoreMessages.Commit commit: _commits.Enqueue(commit); break;
            case StoreMessages.Delete delete: _deletes.Enqueue(delete); break;
            default: return false;
        }

        Drain();
        return true;
    }

    /// <summary>Fails the requests that have not begun.</summary>
    public void Stop()
    {
        var gone = new ShardException(ShardError.Unavailable, $"disk {storageId} is closing");
        foreach (StoreMessages.Commit commit in _commits)
            commit.Answer.TrySetException(gone);
        foreach (StoreMessages.Delete delete in _next.Concat(_deletes))
            delete.Answer.TrySetException(gone);
    }

    /// <summary>Answers a reservation. It waits for no other request, so any thread may call this.</summary>
    public void OnReserve(StoreMessages.Reserve message)
    {
        try
        {
            message.Answer.TrySetResult(store.Reserve(message.Request));
        }
        catch (Exception error)
        {
            message.Answer.TrySetException(error);
        }
    }

    // Run deletes after the commits that came before them. The next commits do not wait for the deletes, because freeing space takes long.
    private void Drain()
    {
        if (_syncing)
            return;
        if (!_deleting)
            _next = Take(_deletes);
        if (_commits.Count == 0)
        {
            BeginDeletes();
            return;
        }

        _syncing = true;
        StoreMessages.Commit[] commits = Take(_commits);
        aside(() => CommitAll(commits), () =>
        {
            _syncing = false;
            BeginDeletes();
            Drain();
        });
    }

    private void BeginDeletes()
    {
        if (_next is not { Length: > 0 } deletes)
            return;
        (_next, _deleting) = ([], true);
        aside(() => DeleteAll(deletes), () =>
        {
            _deleting = false;
            Drain();
        });
    }

    private static T[] Take<T>(Queue<T> queue)
    {
        var taken = new T[Math.Min(queue.Count, BatchMax)];
        for (int i = 0; i < taken.Length; i++)
            taken[i] = queue.Dequeue();
        return taken;
    }

    // A writer that could not be completed is not committed, and its error is the first answer.
    private static void Prepare(StoreMessages.Commit commit)
    {
        try
        {
            commit.Prepare?.Invoke();
        }
        catch (Exception error)
        {
            commit.Answer.TrySetException(error);
        }
    }

    private void CommitAll(StoreMessages.Commit[] commits)
    {
        try
        {
            IReadOnlyList<CommitResult> results =
                store.Commit([.. commits.Select(commit => commit.Request with { Prepare = () => Prepare(commit) })]);
            for (int i = 0; i < commits.Length; i++)
                commits[i].Answer.TrySetResult(results[i]);
        }
        catch (Exception error)
        {
            foreach (StoreMessages.Commit commit in commits)
                commit.Answer.TrySetException(error);
        }
    }

    private void DeleteAll(StoreMessages.Delete[] deletes)
    {
        try
        {
            IReadOnlyList<DeleteOutcome> outcomes = store.Delete([.. deletes.SelectMany(delete => delete.Shards)]);
            int at = 0;
            foreach (StoreMessages.Delete delete in deletes)
            {
                delete.Answer.TrySetResult([.. outcomes.Skip(at).Take(delete.Shards.Count)]);
                at += delete.Shards.Count;
            }
        }
        catch (Exception error)
        {
            foreach (StoreMessages.Delete delete in deletes)
                delete.Answer.TrySetException(error);
        }
    }

    private ShardException Busy() => new(ShardError.Busy, $"disk {storageId} already has {WaitingMax} requests waiting");
}
