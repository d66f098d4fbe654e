using System.Globalization;
using Predastore.Actors.Metadata.Storage;
using Predastore.Actors.Raft.Bootstrap;
using Predastore.Actors.Raft.Journal;
using Predastore.Actors.Raft.Repair;
using Predastore.Shards.Disk;

namespace Predastore.Actors.Metadata.Replica;

/// <summary>The directories <c>state-N</c> of a replica, of which its journal names one.</summary>
internal sealed class StateDirectories(string root, IDisk disk, IOrderedKvFactory databases, Quarantine quarantine)
{
    private const string Prefix = "state-", OutgoingPrefix = ReplicaFolder.OutgoingPrefix;

    // An empty file in a directory whose snapshot has not arrived completely.
    private const string IncomingMark = "INCOMING";

    private int _outgoing;

    /// <summary>The directory that a journal means by a name, which is empty before the first snapshot.</summary>
    public static string NameOf(string folder) => folder.Length == 0 ? Prefix + "0" : folder;

    /// <summary>The N of <c>state-N</c>; -1 for any other name.</summary>
    public static int NumberOf(string name) => name.StartsWith(Prefix, StringComparison.Ordinal)
        && int.TryParse(name.AsSpan(Prefix.Length), CultureInfo.InvariantCulture, out int number) ? number : -1;

    /// <summary>The last log entry that a state holds; 0 if there is no state.</summary>
    public static ulong AppliedOf(IKvView? view) => view is null ? 0 : new MetadataReader(view).Applied().Index;

    /// <exception cref="KvException">The state lacks entries that the journal has dropped.</exception>
    public static void RequireApplied(string path, IKvView? view, ulong needed)
    {
        if (AppliedOf(view) is var applied && applied < needed)
        {
            string what = applied == 0 ? "is missing or empty" : $"ends at entry {applied}";
            throw new KvException(KvFailure.Damaged, $"{path} {what}, and the journal begins only after entry {needed}");
        }
    }

    public string PathOf(string name) => Path.Combine(root, name);

    public string NextName()
        => Prefix + (Names().Select(NumberOf).Append(0).Max() + 1).ToString(CultureInfo.InvariantCulture);

    /// <summary>All directories but the one that the journal names.</summary>
    /// <exception cref="JournalDamagedException">They show that the journal is an older copy.</exception>
    public string[] Others(string name)
    {
        // A state is deleted only after the journal has named its successor.
        string[] others = [.. Names().Where(other => other != name)];
        return !disk.ExistsOrThrow(PathOf(name))
            && Array.Find(others, other => NumberOf(other) > NumberOf(name) && Tables(other) > 0) is { } newer
            ? throw new JournalDamagedException($"it is outdated, because it names {name}, which {PathOf(newer)} has replaced")
            : others;
    }

    /// <summary>How many files with rows a directory has.</summary>
    public int Tables(string name)
        => disk.ExistsOrThrow(PathOf(name)) ? disk.List(PathOf(name)).Count(file => Path.GetExtension(file) == ".sst") : 0;

    /// <summary>Quarantines a directory, and returns where it is now. One without any rows is deleted.</summary>
    /// <param name="name">The directory.</param>
    /// <param name="wasInUse">False if it may be half a snapshot, which a restore must not take for a state.</param>
    public string? SetAside(string name, bool wasInUse)
    {
        if (Tables(name) > 0 && !name.EndsWith(RocksKvFactory.DeletingSuffix, StringComparison.Ordinal))
            return quarantine.Add([PathOf(name)], wasInUse ? "" : "unused");
        Delete(name);
        return null;
    }

    public IOrderedKv Open(string name, Action<string, IKvView?>? precheck = null)
    {
        disk.CreateDirectory(PathOf(name));
        return databases.Open(PathOf(name), new OrderedKvOptions(WriteAheadLog: false) { Precheck = precheck });
    }

    /// <summary>Creates the directory for a snapshot. Without <see cref="EndIncoming"/>, the next start deletes it.</summary>
    public void BeginIncoming(string name)
    {
        // After a power loss an old database may exist under a new name. Its rows must not mix with the new ones.
        Delete(name);
        disk.CreateDirectory(PathOf(name));
        disk.Open(MarkOf(name), DiskOpenMode.CreateNew).Dispose();
        disk.SyncDirectory(PathOf(name));
    }

    /// <summary>Makes a received snapshot a state, durably.</summary>
    public void EndIncoming(string name)
    {
        disk.DeleteFile(MarkOf(name));
        disk.SyncDirectory(PathOf(name));
        disk.SyncDirectory(root);
    }

    /// <summary>Takes a checkpoint beside the states. Null if the rows have to be sent instead.</summary>
    public TableSource? TakeTables(MetadataStore store, Action<KvException> damaged)
    {
        string path = PathOf(OutgoingPrefix + Interlocked.Increment(ref _outgoing).ToString(CultureInfo.InvariantCulture));
        TableSource? source = null;
        try
        {
            // Tables of earlier releases have checksums only in their blocks, which a copy does not verify.
            if (store.SaveCheckpoint(path) is { } checkpoint && checkpoint.Tables.Values.All(written => written is not null))
                source = new TableSource(disk, path, checkpoint, damaged);
            return source;
        }
        finally
        {
            if (source is null && disk.Exists(path))
                disk.DeleteDirectory(path);
        }
    }

    /// <summary>Deletes what a crash has left of sent and received snapshots. It would block the next one.</summary>
    /// <param name="inUse">The directory that the journal names.</param>
    public void DeleteTransfers(string inUse)
    {
        foreach (string name in Names().Where(name => name != inUse && disk.Exists(MarkOf(name))))
            Delete(name);
        foreach (string name in disk.List(root).Where(name => name.StartsWith(OutgoingPrefix, StringComparison.Ordinal)))
            disk.DeleteDirectory(PathOf(name));
    }

    public void Delete(string name)
    {
        databases.Delete(PathOf(name));
        disk.DeleteDirectory(PathOf(name));
    }

    private string MarkOf(string name) => Path.Combine(PathOf(name), IncomingMark);

    private IEnumerable<string> Names() => disk.List(root).Where(name => name.StartsWith(Prefix, StringComparison.Ordinal));
}
