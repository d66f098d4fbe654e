using Predastore.Actors.Hosting;
using Predastore.Actors.Remoting;
using Predastore.Shards.Disk;

namespace Predastore.Actors.Raft.Journal;

/// <summary>
/// Runs the journal's database on one thread. It writes everything that waits as one batch with one sync, and reads see all writes before them. After
/// a failure it closes the database, and everything queued fails. The next request opens the database again, so a write with an unknown result is
/// settled before anybody reads. Thread-safe.
/// </summary>
internal sealed class JournalStore : IDisposable
{
    private const int QueueMax = 4096;
    private const int BatchBytesMax = 8 << 20;

    // A disk that hangs must not keep the node from ending.
    private static readonly TimeSpan CloseTimeout = TimeSpan.FromSeconds(20);

    private readonly IOrderedKvFactory _factory;
    private readonly string _folder;
    private readonly ParkingQueue<Work> _queue = new();
    private readonly SemaphoreSlim _room = new(QueueMax);
    private readonly Thread _thread;
    private readonly JournalWriter _writer = new();
    private readonly IDisk? _disk;
    private IOrderedKv? _kv;
    private JournalEnd? _end;
    private long _batches;

    /// <summary>Begins the thread; the database is opened by the first request.</summary>
    /// <param name="disk">Where <see cref="JournalEnd"/> lies; null to do without it, as where the database is not on a disk.</param>
    public JournalStore(IOrderedKvFactory factory, string folder, IDisk? disk = null)
    {
        _factory = factory;
        _folder = folder;
        _disk = disk;
        _thread = new Thread(Run) { IsBackground = true, Name = "raft-journal" };
        _thread.Start();
    }

    /// <summary>Syncs done, for tests and metrics.</summary>
    public long Syncs { get; private set; }

    /// <summary>Hands out a pending replacement of the journal, once.</summary>
    public Func<JournalRewrite?>? TakeRewrite { get; init; }

    /// <summary>Appends events; durable when the task ends.</summary>
    public Task WriteAsync(string persistenceId, IReadOnlyList<JournalRecord> records)
        => EnqueueAsync(new Write(persistenceId, records));

    /// <summary>Deletes events up to a sequence number, durably.</summary>
    public Task DeleteAsync(string persistenceId, long to) => EnqueueAsync(new Delete(persistenceId, to));

    /// <summary>Runs a read on the journal's thread, behind every earlier write.</summary>
    public async Task<T> ReadAsync<T>(Func<JournalReader, T> read)
    {
        T result = default!;
        await EnqueueAsync(new Read(reader => result = read(reader))).ConfigureAwait(false);
        return result;
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _queue.End();
        _thread.Join(CloseTimeout);
    }

    private async Task EnqueueAsync(Work work)
    {
        await _room.WaitAsync().ConfigureAwait(false);
        ObjectDisposedException.ThrowIf(!_queue.TryAdd(work), this);
        await work.Done.Task.ConfigureAwait(false);
    }

    private void Run()
    {
        List<Work> taken = [];
        while (_queue.Wait())
        {
            taken.Clear();
            long bytes = 0;
            while (bytes < BatchBytesMax && _queue.TryTake(static _ => true, out Work? work))
            {
                taken.Add(work);
                bytes += work.Bytes;
            }

            _room.Release(taken.Count);
            try
            {
                Serve(taken);
            }
            catch (Exception error)
            {
                Close();
                Exception told = error is KvException { Failure: KvFailure.Damaged } ? new JournalDamagedException(error.Message) : error;
                foreach (Work work in taken)
                    work.Done.TrySetException(told);
            }
        }

        Close();
    }

    private void Serve(List<Work> taken)
    {
        if (_kv is null)
            Open();
        IOrderedKv kv = _kv!;
        var batch = new KvBatch();
        List<Work> written = [];
        foreach (Work work in taken)
        {
            switch (work)
            {
                case Write { Records: [{ IsComplete: true }, ..] } write when TryRewrite(write, batch, written):
                    kv = _kv!;
                    break;
                case Write write:
                    _writer.Append(kv, batch, write.PersistenceId, write.Records);
                    written.Add(write);
                    break;
                case Delete delete:
                    // The events to delete may still be in the batch, and the deletion looks them up in the database. So write the batch first.
                    Sync(batch, written);
                    _writer.Delete(kv, batch, delete.PersistenceId, delete.To);
                    written.Add(delete);
                    break;
                case Read read:
                    Sync(batch, written);
                    Answer(read);
                    break;
            }
        }

        Sync(batch, written);
    }

    private void Open()
    {
        _kv = _factory.Open(_folder, _disk is null ? JournalCheck.Options with { Precheck = null } : JournalCheck.Options);
        long found = JournalRows.BatchesOf(_kv.Get(JournalRows.BatchesKey));

        // A disk that was mounted again may be an older image, which has forgotten votes.
        if (found < _batches)
            throw new JournalDamagedException($"it ends after batch {found}, but {_batches} batches were synced");
        _batches = found;
        if (_disk is not null)
            _end = JournalEnd.Open(_disk, _folder, _batches);
    }

    private bool TryRewrite(Write write, KvBatch batch, List<Work> written)
    {
        if (TakeRewrite?.Invoke() is not { } rewrite)
            return false;
        Sync(batch, written);
        if (!rewrite.TryWrite(write.PersistenceId, write.Records, _batches + 1))
            return false;
        Close();
        rewrite.Swap();
        Open();
        write.Done.TrySetResult();
        return true;
    }

    private void Answer(Read read)
    {
        try
        {
            using IKvView view = _kv!.View();
            read.Action(new JournalReader(view));
            read.Done.TrySetResult();
        }
        catch (JournalDamagedException damaged)
        {
            read.Done.TrySetException(damaged);
        }
    }

    private void Sync(KvBatch batch, List<Work> written)
    {
        if (written.Count == 0)
            return;
        batch.Put(JournalRows.BatchesKey, JournalRows.Batches(_batches + 1));
        _kv!.Write(batch, sync: true);
        _batches++;
        _end?.Advance(_batches);
        Syncs++;
        batch.Clear();
        foreach (Work work in written)
            work.Done.TrySetResult();
        written.Clear();
    }

    private void Close()
    {
        _writer.Forget();
        _end?.Dispose();
        _end = null;
        _kv?.Dispose();
        _kv = null;
    }

    private abstract record Work
    {
        public TaskCompletionSource Done { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public virtual long Bytes => 0;
    }

    private sealed record Write(string PersistenceId, IReadOnlyList<JournalRecord> Records) : Work
    {
        public override long Bytes => Records.Sum(record => (long)record.Payload.Length);
    }

    private sealed record Delete(string PersistenceId, long To) : Work;

    private sealed record Read(Action<JournalReader> Action) : Work;
}

/// <summary>An event on its way into the journal, or out of it.</summary>
internal sealed record JournalRecord(long SequenceNr, int SerializerId, string Manifest, byte[] Payload)
{
    /// <summary>True if the event repeats all that is still needed of the earlier ones.</summary>
    public bool IsComplete { get; init; }
}

/// <summary>Reads of one moment.</summary>
internal sealed class JournalReader(IKvView view)
{
    /// <summary>The head of a persistence id.</summary>
    public JournalHead Head(string persistenceId)
        => view.Get(JournalRows.HeadKey(persistenceId)) is { } row ? JournalHead.Decode(row) : JournalHead.Empty;

    /// <summary>
    /// All events that are left, checked: none is missing, none is out of its place, and the last one is the last that was written.
    /// </summary>
    /// <exception cref="JournalDamagedException">They are not.</exception>
    public List<JournalRecord> Events(string persistenceId) => [.. Replay(persistenceId)];

    /// <summary>As <see cref="Events"/>, one at a time. Damage may show only after the last one.</summary>
    public IEnumerable<JournalRecord> Replay(string persistenceId)
    {
        JournalHead head = Head(persistenceId);
        byte[] chain = head.DeletedChain;
        long expected = head.Deleted + 1;
        using IKvCursor cursor = view.Cursor();
        byte[] end = JournalRows.EventKey(persistenceId, head.Highest);
        for (cursor.Seek(JournalRows.EventKey(persistenceId, expected));
             cursor.Valid && cursor.Key.SequenceCompareTo(end) <= 0;
             cursor.Next(), expected++)
        {
            if (JournalRows.SequenceOf(cursor.Key) != expected
                || !JournalRows.TryRead(chain, cursor.Value, out int serializerId, out string manifest, out byte[] payload))
                throw new JournalDamagedException($"event {expected} of {persistenceId} is missing or changed");
            chain = cursor.Value[..JournalRows.ChainBytes].ToArray();
            yield return new JournalRecord(expected, serializerId, manifest, payload);
        }

        // If no events are left, the last deleted one must be the last one written. Otherwise a damaged head row could make a journal look empty.
        if (expected != head.Highest + 1 || !chain.AsSpan().SequenceEqual(head.HighestChain))
            throw new JournalDamagedException($"the last event of {persistenceId} is {expected - 1}, but {head.Highest} were written");
    }
}
