using System.Text;
using Predastore.Actors.Raft.Core;
using Predastore.Shards.Disk;

namespace Predastore.Actors.Raft.Journal;

/// <summary>
/// Verifies one copy of a journal on disk, and changes nothing. Members throw a <see cref="KvException"/> for damage, so that a
/// mirror falls back to its other copies.
/// </summary>
internal static class JournalCheck
{
    /// <summary>Opens a journal for writing only if it is complete.</summary>
    public static OrderedKvOptions Options { get; } = new(WriteAheadLog: true)
    {
        SweepsDeletions = false,
        Precheck = (directory, view) => Events(directory, view, JournalEnd.Read(new FileDisk(), directory)),
    };

    /// <summary>Reads the journal of a replica, which may be running.</summary>
    public static JournalFold Read(string directory, Membership? initial = null)
    {
        // Read first, because a running replica raises it after each write.
        long? synced = JournalEnd.Read(new FileDisk(), directory);
        using RocksReader view = RocksReader.Open(directory) ?? throw Damaged($"{directory} is missing or empty");
        var fold = new JournalFold(initial);
        foreach (JournalRecord record in Events(directory, view, synced))
            fold.Add(JournalEvent.Parser.ParseFrom(record.Payload));
        return fold;
    }

    // Checks all events, and returns those of the replica.
    private static List<JournalRecord> Events(string directory, IKvView? view, long? synced)
    {
        // An empty journal made here would displace the complete one that is about to take this name.
        if (view is null && Directory.Exists(JournalRewrite.NextOf(directory)))
            throw new KvException(KvFailure.Io, $"the replacement of {directory} was not finished: restart the node");
        try
        {
            JournalEnd.Require(new FileDisk(), directory, JournalRows.BatchesOf(view?.Get(JournalRows.BatchesKey)), synced);
            if (view is null)
                return [];
            (view as RocksReader)?.VerifyBlocks();
            return IdsOf(view).ToDictionary(id => id, new JournalReader(view).Events).GetValueOrDefault(RaftActor.JournalId, []);
        }
        catch (JournalDamagedException error)
        {
            throw Damaged($"{directory}: {error.What}");
        }
    }

    private static IEnumerable<string> IdsOf(IKvView view)
    {
        byte[] prefix = JournalRows.HeadKey("");
        using IKvCursor cursor = view.Cursor();
        for (cursor.Seek(prefix); cursor.Valid && cursor.Key.StartsWith(prefix); cursor.Next())
            yield return Encoding.UTF8.GetString(cursor.Key[prefix.Length..]);
    }

    private static KvException Damaged(string what) => new(KvFailure.Damaged, what);
}
