using Predastore.Shards.Disk;

namespace Predastore.Actors.Raft.Mirror;

/// <summary>
/// The state, which runs on the primary alone. The replica flushes it before it cuts its journal, and a flush gives the other
/// members the new table files. So every member has a state that its journal reaches back to. Thread-safe.
/// </summary>
/// <param name="set">The copies.</param>
/// <param name="place">The primary at the time of opening.</param>
/// <param name="name">The folder of the database in a copy.</param>
/// <param name="inner">The database.</param>
/// <param name="patience">How long a disk may make no progress.</param>
internal sealed class MirroredState(MirrorSet set, MirrorPlace place, string name, IOrderedKv inner, TimeSpan patience)
    : IOrderedKv
{
    /// <summary>The folder for checkpoints in a copy.</summary>
    public const string Outgoing = "outgoing";

    private volatile bool _isClosed;
    private long _flushes;

    /// <summary>While it is held no flush ends, so the journal is not cut. Take it before the gate of the set.</summary>
    public Lock FlushGate { get; } = new();

    /// <summary>How many flushes have begun.</summary>
    public long Flushes => Interlocked.Read(ref _flushes);

    public MirrorPlace Place => place;

    public PrimaryCalls Calls { get; } = new(set, place, patience);

    public string Name => name;

    public bool IsOpen => !_isClosed;

    public bool IsStalled => inner.IsStalled;

    public int Scale => inner.Scale;

    public byte[]? Get(ReadOnlySpan<byte> key)
    {
        try
        {
            return inner.Get(key);
        }
        catch (KvException error)
        {
            throw Failed(error);
        }
    }

    public void Write(KvBatch batch, bool sync)
    {
        try
        {
            inner.Write(batch, sync);
        }
        catch (KvException error)
        {
            throw Failed(error);
        }
    }

    public void Flush()
    {
        lock (FlushGate)
        {
            Interlocked.Increment(ref _flushes);
            RequirePrimary();
            try
            {
                Calls.RunLong(inner.Flush);
            }
            catch (KvException error)
            {
                throw Failed(error);
            }

            if (set.Members.Where(member => member != place).ToArray() is [_, ..] others)
            {
                foreach ((MirrorPlace other, Exception error) in CopyTo(others, areMembers: true, CancellationToken.None))
                    set.Drop(other, error.Message);
            }

            // The last member cannot be dropped, so it may lack this state.
            RequirePrimary();
        }
    }

    public IKvView View() => new GuardedView(inner.View(), Failed);

    public KvCheckpoint? SaveCheckpoint(string directory, byte[] markKey)
    {
        RequirePrimary();
        KvCheckpoint? saved = null;
        Calls.RunLong(() => saved = inner.SaveCheckpoint(place[set.Inside(directory)!], markKey));
        return saved;
    }

    /// <summary>Gives other places all that was written so far, and returns those that failed.</summary>
    /// <exception cref="KvException">The primary has failed.</exception>
    public List<(MirrorPlace Place, Exception Error)> CopyTo(MirrorPlace[] others, bool areMembers, CancellationToken cancel)
    {
        string folder = Path.Combine(place[Outgoing], $"{MirrorSet.NewId():x}");
        try
        {
            AtSource(() =>
            {
                set.Disk.CreateDirectory(place[Outgoing]);
                RocksCheckpoint.Save((RocksKv)inner, folder);
            });
            MirrorTransfer[] copies =
                [.. others.Select(other => new MirrorTransfer(set.Disk, folder, AtSource, other, name, areMembers, cancel))];
            List<(MirrorPlace Place, Exception Error)> failed = [];
            foreach ((MirrorTransfer copy, MirrorPlace other) in copies.Zip(others))
            {
                if (copy.Wait(patience) is { } error)
                    failed.Add((other, error));
            }

            return failed.Find(one => one.Error is KvException).Error is { } ofSource ? throw ofSource : failed;
        }
        catch (KvException error) when (IsOpen)
        {
            throw Failed(error);
        }
        finally
        {
            Calls.RunLong(() => set.Disk.DeleteDirectory(folder));
        }
    }

    public void Dispose()
    {
        Calls.Dispose();
        if (set.Members.Contains(place))
            Close();
        else
            Task.WaitAny([place.Queue.Call(Close)], place.IsStuck ? TimeSpan.Zero : patience);

        void Close()
        {
            inner.Dispose();
            _isClosed = true;
        }
    }

    // A failure of the primary is a KvException, which no other place throws during a copy.
    private void AtSource(Action work)
    {
        try
        {
            Calls.RunLong(work);
        }
        catch (IOException error) when (error is not KvException)
        {
            throw new KvException(KvFailure.Io, error.Message, error);
        }
    }

    private KvException Failed(KvException error) => MirrorDatabases.Failed(set, place, error);

    private void RequirePrimary()
    {
        if (set.Primary != place)
            throw new KvException(KvFailure.Io, $"the copy of the metadata in {place.Folder} is out of date");
    }
}
