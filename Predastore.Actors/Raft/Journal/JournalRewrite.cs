using Predastore.Actors.Raft.Repair;
using Predastore.Shards.Disk;

namespace Predastore.Actors.Raft.Journal;

/// <summary>
/// Replaces a journal that was damaged while its replica ran. The replica has its vote and its log in memory, and writes them as
/// one event. That event begins a new journal beside the old one, which then goes into the quarantine.
/// </summary>
/// <param name="disk">The disk itself, not a mirror.</param>
/// <param name="databases">Opens databases on that disk.</param>
/// <param name="journal">The directory of the damaged journal.</param>
/// <param name="incarnation">Of the replica.</param>
internal sealed class JournalRewrite(IDisk disk, IOrderedKvFactory databases, string journal, ulong incarnation)
{
    /// <summary>Where the new journal is written.</summary>
    public static string NextOf(string journal) => journal + ".new";

    /// <summary>Ends a replacement that a crash has interrupted. The old journal leaves only when the new is complete.</summary>
    public static void Resume(IDisk disk, string journal)
    {
        if (!disk.Exists(NextOf(journal)))
            return;
        if (disk.ExistsOrThrow(journal))
            disk.DeleteDirectory(NextOf(journal));
        else
            disk.Rename(NextOf(journal), journal);
        disk.SyncDirectory(Path.GetDirectoryName(journal)!);
    }

    /// <summary>Writes the new journal. If the disk fails, the old one stays in use, and the scrub goes on warning.</summary>
    public bool TryWrite(string persistenceId, IReadOnlyList<JournalRecord> records, long batches)
    {
        string next = NextOf(journal);
        try
        {
            databases.Delete(next);
            JournalMarker.Write(databases, next, incarnation);
            using IOrderedKv database = databases.Open(next, JournalCheck.Options);
            using JournalEnd end = JournalEnd.Open(disk, next, 0);
            long before = records[0].SequenceNr - 1;
            JournalHead head = JournalHead.Empty with { Highest = before, Deleted = before };
            database.Write(new KvBatch().Put(JournalRows.HeadKey(persistenceId), head.Encode()), sync: false);
            KvBatch batch = new KvBatch().Put(JournalRows.BatchesKey, JournalRows.Batches(batches));
            new JournalWriter().Append(database, batch, persistenceId, records);
            database.Write(batch, sync: true);
            end.Advance(batches);
            return true;
        }
        catch (IOException)
        {
            databases.Delete(next);
            return false;
        }
    }

    /// <summary>Puts the new journal in the place of the old one, which must be closed.</summary>
    public void Swap()
    {
        try
        {
            new Quarantine(disk, Path.GetDirectoryName(journal)!).Add([journal]);
        }
        finally
        {
            Resume(disk, journal);
        }
    }
}
