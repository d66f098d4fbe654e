using System.Diagnostics.CodeAnalysis;
using Predastore.Shards.Disk;

namespace Predastore.Actors.Raft.Mirror;

/// <summary>Opens the databases of a replica's own folder on its copies. Thread-safe.</summary>
[SuppressMessage("Reliability", "CA1001", Justification = "Whoever opens a database closes it")]
internal sealed class MirrorDatabases(MirrorSet set, IOrderedKvFactory databases, TimeSpan patience) : IOrderedKvFactory
{
    private volatile MirroredJournal? _journal;
    private volatile MirroredState[] _states = [];

    /// <summary>The journal, while it is open.</summary>
    public MirroredJournal? Journal => _journal is { IsOpen: true } open ? open : null;

    /// <summary>The states that are open. There are two while one takes the place of the other.</summary>
    public MirroredState[] States => [.. _states.Where(state => state.IsOpen)];

    /// <summary>The last state that is open. That of a discarded snapshot is newer, but closed.</summary>
    public MirroredState Applying => Array.FindLast(_states, static state => state.IsOpen) ?? _states[^1];

    /// <summary>The state of the primary; null while it changes. A dropped member that hangs may still have one.</summary>
    public MirroredState? Running => Array.FindAll(States, state => state.Place == set.Primary) is [var only] ? only : null;

    /// <summary>
    /// Drops a member whose database has failed, and returns what to throw. While there is another member that is never damage,
    /// because the replica would give up a damaged state, and stop for good at a damaged journal.
    /// </summary>
    public static KvException Failed(MirrorSet set, MirrorPlace place, KvException error)
    {
        place.IsSuspect |= error.Failure == KvFailure.Damaged;
        return set.Drop(place, error.Message)
            ? new KvException(KvFailure.Io, $"the copy of the metadata in {place.Folder} has failed: {error.Message}", error)
            : error;
    }

    public IOrderedKv Open(string directory, OrderedKvOptions options)
    {
        string? name = set.Inside(directory);
        if (name != MirrorFiles.Journal && Path.GetDirectoryName(name) != MirrorFiles.State)
            return databases.Open(name is null ? directory : set.Primary[name], options);

        while (true)
        {
            int members = set.Members.Count;
            try
            {
                return name == MirrorFiles.Journal
                    ? _journal = new MirroredJournal(set, databases, options)
                    : OpenState(name!, options);
            }
            catch (KvException) when (set.Members.Count < members)
            {
                // The next member takes over.
            }
        }
    }

    public void Delete(string directory)
    {
        string? name = set.Inside(directory);
        IReadOnlyList<MirrorPlace> members = set.Members;
        databases.Delete(name is null ? directory : members[0][name]);

        // A snapshot of the leader replaces the state on all members, and the name of a discarded one is used again.
        foreach (MirrorPlace place in Path.GetDirectoryName(name) == MirrorFiles.State ? members.Skip(1) : [])
        {
            Task deleting = place.Queue.Call(() => databases.Delete(place[name!]));
            Task.WaitAny([deleting], patience);
            if (place.Outcome(deleting) is { } error)
                set.Drop(place, error.Message);
        }
    }

    private MirroredState OpenState(string name, OrderedKvOptions options)
    {
        MirrorPlace place = set.Primary;
        IOrderedKv database;
        try
        {
            // RocksDB would make an empty one.
            if (!Has(place) && set.Members.Any(Has))
                throw new KvException(KvFailure.Damaged, $"{place[name]} is missing");
            set.Disk.CreateDirectory(place[MirrorFiles.State]);
            database = databases.Open(place[name], options);
        }
        catch (IOException error) when (error is not KvException { Failure: KvFailure.Locked })
        {
            throw Failed(set, place, error as KvException ?? new KvException(KvFailure.Io, error.Message, error));
        }

        lock (set.Gate)
        {
            if (set.Primary != place)
            {
                database.Dispose();
                throw new KvException(KvFailure.Io, $"the copy of the metadata in {place.Folder} has failed");
            }

            foreach (MirrorPlace any in set.Places)
                any.SameTables = [];
            var state = new MirroredState(set, place, name, database, patience);
            _states = [.. States, state];
            return state;
        }

        bool Has(MirrorPlace member) => set.Disk.Exists(RocksKvFactory.MarkOf(member[name]));
    }
}
