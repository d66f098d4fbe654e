using Predastore.Actors.Raft;
using Predastore.Actors.Raft.Bootstrap;
using Predastore.Actors.Raft.Core;
using Predastore.Actors.Raft.Journal;
using Predastore.Shards.Disk;

namespace Predastore.Actors.DiskCopies;

/// <summary>The journal of a stopped replica whose state or identity may be lost.</summary>
/// <param name="Directory">The metadata directory.</param>
/// <param name="Incarnation">Of the replica; null if its identity is unreadable.</param>
/// <param name="Log">Its entries. Those that may not be committed count too, because they may have been acknowledged.</param>
public sealed record OldJournal(string Directory, ulong? Incarnation, RaftLog Log)
{
    /// <summary>Null if the directory has no journal. Opening a database changes it, so this reads a duplicate.</summary>
    /// <param name="directory">A metadata directory on the real file system.</param>
    /// <param name="scratch">A directory that does not exist yet.</param>
    /// <exception cref="IOException">The journal is damaged.</exception>
    /// <exception cref="InvalidDataException">Its events do not fit together.</exception>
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
            using var journal = new JournalStore(new RocksKvFactory(), scratch);
            List<JournalRecord> records = journal.ReadAsync(reader => reader.Events(RaftActor.JournalId)).GetAwaiter().GetResult();
            return new OldJournal(
                directory, DiskThread.AnswerOr(null, () => IdentityFile.TryRead(disk, directory))?.Incarnation,
                RaftState.Replay(records.Select(record => JournalEvent.Parser.ParseFrom(record.Payload))).Log);
        }
        finally
        {
            disk.DeleteDirectory(scratch);
        }
    }
}
