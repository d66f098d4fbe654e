using Predastore.Actors.Metadata.Recovery;
using Predastore.Actors.Raft;
using Predastore.Actors.Raft.Bootstrap;
using Predastore.Shards.Disk;

namespace Predastore.Actors.DiskCopies;

/// <summary>
/// What is readable of the journal of a stopped replica, whose state or identity may be lost. Entries that may not be committed
/// count too, because they may have been acknowledged.
/// </summary>
public sealed class OldJournal
{
    private readonly ulong? _incarnation;

    private OldJournal(string directory, ulong? incarnation, JournalRemains entries)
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
    public static OldJournal? Read(string directory, string scratch)
    {
        (FileDisk disk, string source) = (new FileDisk(), ReplicaFolder.JournalOf(directory));
        if (!disk.Exists(source))
            return null;
        disk.CreateDirectory(scratch);
        try
        {
            foreach (string name in disk.List(source).Where(name => File.Exists(Path.Combine(source, name))))
                File.Copy(Path.Combine(source, name), Path.Combine(scratch, name));
            DiskIdentity? identity = DiskThread.AnswerOr(null, () => IdentityFile.TryRead(disk, directory));
            return new OldJournal(directory, identity?.Incarnation, new JournalRemains(scratch, null));
        }
        finally
        {
            disk.DeleteDirectory(scratch);
        }
    }

    /// <summary>True if a restored replica wrote it after the end of a state. That history may have no copy.</summary>
    public bool Supersedes(RebuiltState state)
        => _incarnation != state.Copy.Manifest!.Replica && Entries.TimeMsAt(Last.Index) > state.End.TimeMs;

    /// <summary>True if it has come as far as a state, in the same history. It may lack the entries in between.</summary>
    public bool Reaches(RebuiltState state)
    {
        // Two restores of one backup use the same positions, so a position alone does not prove the history.
        (CopyEnd end, bool isOfWriter) = (state.End, _incarnation == state.Copy.Manifest!.Replica);
        return Entries.At(end.Index) is { } same
            ? end.Matches(same) && (isOfWriter || end.Checksum != 0)
            : isOfWriter && Last.Index >= end.Index && (Entries.Base.Index != end.Index || Entries.Base.Term == end.Term);
    }
}
