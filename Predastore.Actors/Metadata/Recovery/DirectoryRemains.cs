using Predastore.Actors.Metadata.Replica;
using Predastore.Actors.Raft.Bootstrap;
using Predastore.Actors.Raft.Core;
using Predastore.Actors.Raft.Repair;
using Predastore.Shards.Disk;

namespace Predastore.Actors.Metadata.Recovery;

/// <summary>The journals and states in the directory of a replica, with those in its quarantine.</summary>
internal sealed class DirectoryRemains : IDisposable
{
    private readonly IDisk _disk;

    /// <summary>Reads a scratch copy of a directory.</summary>
    public DirectoryRemains(IDisk disk, IOrderedKvFactory databases, string path)
    {
        _disk = disk;
        Identity = Try(() => IdentityFile.TryRead(disk, path));
        Membership? initial = Try(() => ReplicaFolder.InitialOf(disk, databases, path));
        JournalRemains own = AddJournal(path, initial);
        StateRemains? state = AddState(ReplicaFolder.StateOf(path), own);
        CanStart = Identity is { Boots: > 0 } && initial is not null && own.Damage is null
            && (own.Base.Index == 0 || (state is { IsSound: true, Position: { } at } && at.Index >= own.Base.Index))
            && !(state?.Position?.Index > own.Last.Index);
        foreach (string entry in new Quarantine(disk, path).Entries.Reverse())
        {
            JournalRemains journal = disk.Exists(ReplicaFolder.JournalOf(entry)) ? AddJournal(entry, initial) : own;
            string root = disk.Exists(ReplicaFolder.StateOf(entry)) ? ReplicaFolder.StateOf(entry) : entry;
            AddState(root, journal)?.IsQuarantined = true;
        }
    }

    /// <summary>Null if the file is missing or damaged.</summary>
    public DiskIdentity? Identity { get; }

    public ReplicaId Id => Identity is null ? ReplicaId.None : new ReplicaId(Identity.Number, Identity.Incarnation);

    /// <summary>True if the replica could start from it without help.</summary>
    public bool CanStart { get; }

    public List<JournalRemains> Journals { get; } = [];

    public List<StateRemains> States { get; } = [];

    public void Dispose() => States.ForEach(state => state.Dispose());

    private static T? Try<T>(Func<T?> read)
        where T : class
    {
        try
        {
            return read();
        }
        catch (IdentityException error) when (error.Fault == IdentityFault.Damaged)
        {
            return null;
        }
    }

    private JournalRemains AddJournal(string path, Membership? initial)
    {
        Journals.Add(new JournalRemains(ReplicaFolder.JournalOf(path), initial));
        return Journals[^1];
    }

    // A state beside the one in use may be half a snapshot, which looks sound. The oldest is always complete.
    private StateRemains? AddState(string root, JournalRemains journal)
    {
        string? name = !_disk.Exists(root) ? null : _disk.List(root).Where(one => StateDirectories.NumberOf(one) >= 0)
            .OrderBy(one => one != StateDirectories.NameOf(journal.Folder)).ThenBy(StateDirectories.NumberOf).FirstOrDefault();
        if (name is null)
            return null;
        States.Add(new StateRemains(Path.Combine(root, name), journal));
        return States[^1];
    }
}
