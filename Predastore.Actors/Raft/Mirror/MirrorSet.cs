using System.Runtime.ExceptionServices;
using System.Security.Cryptography;
using Predastore.Shards.Disk;

namespace Predastore.Actors.Raft.Mirror;

/// <summary>
/// The places of a replica, and which of them are members: those with a current copy. A change goes to all members. A member
/// that fails is dropped, and the stamps say so before the change returns. The last member is never dropped. Thread-safe.
/// </summary>
internal sealed class MirrorSet : IDisposable
{
    private readonly TimeSpan _patience;
    private volatile MirrorPlace[] _members;
    private MirrorStamp? _stamp;
    private bool _isStampOld;
    private volatile MirrorPlace? _adding;

    /// <param name="disk">Has the folders.</param>
    /// <param name="places">The replica's own folder first. Those with a stamp have their id.</param>
    /// <param name="newest">Null if there are no stamps yet: then the own folder is the only member.</param>
    /// <param name="patience">How much longer than the fastest member another may take.</param>
    public MirrorSet(IDisk disk, MirrorPlace[] places, MirrorStamp? newest, TimeSpan patience)
    {
        (Disk, Places, _stamp, _patience) = (disk, places, newest, patience);
        _members = newest is null ? [places[0]] : [.. places.Where(place => newest.Members.Contains(place.Id))];
        (Replica, Needed) = (newest?.Replica ?? 0, newest?.Needed ?? 1);
        // A missing member must be named as stale before the others change.
        _isStampOld = newest is not null && (!newest.IsSettled || newest.Members.Length != _members.Length);
    }

    /// <summary>Called for a place that is no member any more, under <see cref="Gate"/>.</summary>
    public event Action<MirrorPlace>? Dropped;

    /// <summary>Held for every change of the copies or of the members.</summary>
    public Lock Gate { get; } = new();

    public IDisk Disk { get; }

    public IReadOnlyList<MirrorPlace> Places { get; }

    public IReadOnlyList<MirrorPlace> Members => _members;

    /// <summary>How many members a start would accept. A new one counts only when the stamps name it.</summary>
    public int Copies => _members.Count(member => member != _adding);

    /// <summary>The member that is read, and that runs the state.</summary>
    public MirrorPlace Primary => _members[0];

    /// <inheritdoc cref="MirrorStamp.Replica"/>
    public ulong Replica { get; set; }

    /// <inheritdoc cref="MirrorStamp.Needed"/>
    public int Needed { get; set; }

    public static ulong NewId() => Math.Max(1, BitConverter.ToUInt64(RandomNumberGenerator.GetBytes(sizeof(ulong))));

    /// <summary>A path in the replica's own folder, without that folder; null for any other path.</summary>
    public string? Inside(string path) => Path.GetRelativePath(Places[0].Folder, path) switch
    {
        "." => "",
        var outside when outside == ".." || outside.StartsWith("../", StringComparison.Ordinal) => null,
        var relative => relative,
    };

    /// <summary>Changes all members. If all fail, it throws the error of the primary and drops none.</summary>
    public void Each(Action<MirrorPlace> change)
    {
        lock (Gate)
        {
            if (_members is [var only])
                change(only);
            else
                Remove(Try(_members, change));
            if (_isStampOld)
                Stamp();
        }
    }

    /// <summary>Reads from the first member that answers.</summary>
    public T First<T>(Func<MirrorPlace, T> read)
    {
        MirrorPlace[] members = _members;
        for (int at = 0; ; at++)
        {
            try
            {
                return read(members[at]);
            }
            catch (IOException) when (at + 1 < members.Length)
            {
                // The next change drops a member that has failed.
            }
        }
    }

    /// <summary>Drops a member, unless it is the last one.</summary>
    /// <returns>True if it is no member now.</returns>
    public bool Drop(MirrorPlace place, string? why)
    {
        lock (Gate)
        {
            if (_members is [var only] && only == place)
                return false;
            Remove(place, why);
            if (_isStampOld)
                Stamp();
            return true;
        }
    }

    /// <summary>As <see cref="Drop"/>, for a member whose work does not end. The new stamps do not wait for it.</summary>
    public bool DropHung(MirrorPlace place, Task work)
    {
        lock (Gate)
            return _members.Length > 1 && place.Outcome(work) is { } error && Drop(place, error.Message);
    }

    /// <summary>Drops a working member, unless a failure has meanwhile left no more than the wanted copies.</summary>
    public void DropSurplus(MirrorPlace place, int wanted)
    {
        lock (Gate)
        {
            if (_members.Length <= wanted)
                return;

            // Requests wait while the next primary replays its journal, and the newest member has the least to replay.
            if (place == Primary)
                _members = [place, _members[^1], .. _members[1..^1]];
            Drop(place, null);
        }
    }

    /// <summary>Makes a member of a place that has got a whole copy. The caller has held <see cref="Gate"/> since.</summary>
    public void Add(MirrorPlace place)
    {
        // An older image of this disk has the former id, so it can never pass for this copy.
        (place.Id, place.Trouble, _adding) = (NewId(), null, place);
        _members = [.. _members, place];
        try
        {
            Stamp();
        }
        finally
        {
            _adding = null;
        }
    }

    /// <summary>Lets every place with an id look at itself. One that fails is dropped, and gets no more stamps.</summary>
    public void Check(Action<MirrorPlace> look)
    {
        // Journal writes wait for the gate, and must not wait for a hung disk that has no copy.
        Dictionary<MirrorPlace, Exception> failedSpares = Try([.. Stamped().Except(_members)], look);
        lock (Gate)
        {
            Forget(Try([.. Stamped().Intersect(_members)], look));
            Forget(failedSpares);
            if (_isStampOld)
                Stamp();
        }
    }

    /// <summary>Begins a new epoch on all places with an id.</summary>
    public void Stamp()
    {
        lock (Gate)
        {
            for (_isStampOld = true; _isStampOld;)
            {
                MirrorPlace[] stamped = Stamped();
                MirrorStamp next = _stamp = new MirrorStamp(
                    Replica, (_stamp?.Epoch ?? 0) + 1, Math.Min(Needed, stamped.Length), [.. _members.Select(place => place.Id)],
                    [NewId(), .. _stamp?.Lineage.Take(MirrorStamp.LineageMax - 1) ?? []]);
                _isStampOld = !Spread(stamped, next) || !Spread(stamped, next with { IsSettled = true });
            }
        }
    }

    /// <summary>Begins a new epoch if a place has a damaged or outdated stamp.</summary>
    public void RepairStamps()
    {
        lock (Gate)
        {
            if (_stamp is null)
                return;
            Check(place =>
            {
                if (MirrorStamp.Read(Disk, place.Folder)?.Epoch == _stamp.Epoch)
                    return;
                _isStampOld = true;

                // The mount point of a disk that is gone must get no stamp.
                if (!Disk.Exists(place[MirrorStamp.FileName]) && !Disk.Exists(place[IdentityFile.Name]))
                    throw new IOException($"{place.Folder} has disappeared");
            });
        }
    }

    public void Dispose()
    {
        foreach (MirrorPlace place in Places)
            place.Dispose();
    }

    private MirrorPlace[] Stamped() => [.. Places.Where(place => place.Id != 0)];

    private bool Spread(MirrorPlace[] places, MirrorStamp stamp)
    {
        Dictionary<MirrorPlace, Exception> failed = Try(
            places, place => (stamp with { Self = place.Id }).Write(Disk, place.Folder));
        Forget(failed);
        return failed.Count == 0;
    }

    // The time limit begins when one member is done, because a machine that stands still says nothing about its disks.
    private Dictionary<MirrorPlace, Exception> Try(MirrorPlace[] places, Action<MirrorPlace> work)
    {
        Task[] tasks = [.. places.Select(place => place.IsStuck
            ? Task.FromException(new IOException($"{place.Folder} does not respond"))
            : place.Start(() => work(place)))];
        List<Task> members = [.. tasks.Where((_, at) => _members.Contains(places[at]))];
        while (members.Count > 0 && Task.WaitAny([.. members]) is var first && !members[first].IsCompletedSuccessfully)
            members.RemoveAt(first);
        Task.WaitAny([Task.WhenAll(tasks).ContinueWith(
            static all => all.Exception, default, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default)],
                _patience);

        var failed = new Dictionary<MirrorPlace, Exception>();
        for (int at = 0; at < places.Length; at++)
        {
            if (places[at].Outcome(tasks[at]) is { } error)
                failed[places[at]] = error;
        }

        if (members.Count == 0 && failed.TryGetValue(Primary, out Exception? ofPrimary))
            ExceptionDispatchInfo.Throw(ofPrimary);
        return failed;
    }

    private void Forget(Dictionary<MirrorPlace, Exception> failed)
    {
        Remove(failed);
        foreach (MirrorPlace place in failed.Keys)
            place.Id = 0;
    }

    private void Remove(Dictionary<MirrorPlace, Exception> failed)
    {
        foreach ((MirrorPlace place, Exception error) in failed)
            Remove(place, error.Message);
    }

    private void Remove(MirrorPlace place, string? why)
    {
        if (!_members.Contains(place))
            return;
        (_members, _isStampOld) = ([.. _members.Where(member => member != place)], true);
        (place.Trouble, place.SameTables) = (why, []);
        Dropped?.Invoke(place);
    }
}
