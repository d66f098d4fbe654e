using Predastore.Actors.Metadata.Recovery;
using Predastore.Actors.Raft;
using Predastore.Actors.Raft.Bootstrap;
using Predastore.Shards.Disk;

namespace Predastore.Actors.MetadataCopies;

/// <summary>
/// The readable part of a stopped replica's Raft journal. It can extend a copy with the last entries, even if the replica's state
/// or identity is lost. Entries that may be uncommitted are included, because they may have been acknowledged.
/// </summary>
public sealed class SurvivingJournal
{
    private readonly ulong? _incarnation;

    private SurvivingJournal(string directory, ulong? incarnation, JournalRemains entries)
        => (Directory, _incarnation, Entries) = (directory, incarnation, entries);

    /// <summary>The metadata directory.</summary>
    public string Directory { get; }

    /// <summary>Its last readable entry.</summary>
    public LogPosition Last => Entries.Last;

    /// <summary>True if entries may be missing.</summary>
    public bool IsDamaged => Entries.Damage is not null;

    internal JournalRemains Entries { get; }

    /// <summary>Null if the directory has no journal. Reading a damaged one changes it, so this reads a duplicate.</summary>
    /// <param name="directory">A metadata directory on the real file system.</param>
    /// <param name="scratch">A directory that does not exist yet.</param>
    /// <exception cref="IOException">A file cannot be read.</exception>
    public static SurvivingJournal? Read(string directory, string scratch)
    {
        (FileDisk disk, string source) = (new FileDisk(), ReplicaFolder.JournalOf(directory));
        if (!disk.Exists(source))
            return null;
        disk.CreateDirectory(scratch);
        try
        {
            foreach (string name in disk.List(source).Where(name => File.Exists(Path.Combine(source, name))))
                File.Copy(Path.Combine(source, name), Path.Combine(scratch, name));
            DiskIdentity? identity = DiskQueue.Of(directory).AnswerOr(null, () => IdentityFile.TryRead(disk, directory));
            return new SurvivingJournal(directory, identity?.Incarnation, new JournalRemains(scratch, null));
        }
        finally
        {
            disk.DeleteDirectory(scratch);
        }
    }

    /// <summary>
    /// True if another incarnation of the replica wrote it after the end of a state. That history may have no copy.
    /// </summary>
    public bool Supersedes(RebuiltState state)
        => _incarnation != state.Copy.Manifest!.Replica && Entries.TimeMsAt(Last.Index) > state.End.TimeMs;

    /// <summary>True if it has the same history as a state, and is at least as far. It may lack the entries in between.</summary>
    public bool Reaches(RebuiltState state)
    {
        // Two restores of one backup use the same positions, so a position alone does not prove the history.
        MetadataCopyEnd end = state.End;
        bool isSameReplica = _incarnation == state.Copy.Manifest!.Replica;
        if (Entries.At(end.Index) is { } entry)
            return end.Matches(entry) && (isSameReplica || end.Checksum != 0);
        return isSameReplica && Last.Index >= end.Index && (Entries.Base.Index != end.Index || Entries.Base.Term == end.Term);
    }
}
