using Predastore.Actors.Raft.Bootstrap;
using Predastore.Actors.Raft.Journal;
using Predastore.Shards.Disk;

namespace Predastore.Actors.Metadata.Replica;

/// <summary>The damage in the databases of one directory of a replica. A sound part has null.</summary>
internal sealed record ReplicaCheck(string Directory, string? Journal, string? State)
{
    /// <summary>The name of the state that was read.</summary>
    public string StateName { get; private init; } = "";

    public string? Damage => Journal ?? State;

    /// <summary>True if the disk returned an error, so the files may be intact.</summary>
    public bool IsUnreadable => RocksVerifier.IsReadError(Journal) || RocksVerifier.IsReadError(State);

    /// <summary>Reads journal and state from the disk, and changes nothing. The replica may be running.</summary>
    /// <param name="directory">The replica's own directory, or that of a mirror member.</param>
    /// <param name="expected">Tells the state in use, and the last entry that the journal has dropped.</param>
    /// <param name="read">Gets the size of each piece that was read. It may wait, or throw to cancel.</param>
    /// <exception cref="IOException">The check could not tell.</exception>
    public static ReplicaCheck Of(string directory, Func<(string Name, ulong BaseIndex)> expected, Action<int> read)
    {
        string name = "";
        string? journal = RocksVerifier.FindDamage(() => JournalCheck.Read(ReplicaFolder.JournalOf(directory)));
        string? state = RocksVerifier.FindDamage(() =>
        {
            (name, ulong needed) = expected();
            string path = Path.Combine(ReplicaFolder.StateOf(directory), name);
            using (RocksReader? view = RocksReader.Open(path, opensTables: false))
                StateDirectories.RequireApplied(path, view, needed);
            RocksVerifier.VerifyTables(path, read);
        });
        return new ReplicaCheck(directory, journal, state) { StateName = name };
    }
}
