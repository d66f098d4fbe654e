using System.Globalization;
using Predastore.Actors.Raft.Bootstrap;
using Predastore.Shards.Disk;

namespace Predastore.Actors.Raft.Repair;

/// <summary>
/// Keeps damaged and unexplained parts of a replica in <c>quarantine/NUMBER/</c>, where <c>s3d recover</c> can still read them.
/// </summary>
/// <param name="disk">Has the directory.</param>
/// <param name="parent">The directory of the replica.</param>
internal sealed class Quarantine(IDisk disk, string parent)
{
    public const string DirectoryName = "quarantine";
    public const int EntriesMax = 2;

    private readonly string _root = Path.Combine(parent, DirectoryName);

    /// <summary>The directories of the entries, the oldest first.</summary>
    public IEnumerable<string> Entries => Numbers().Select(PathOf);

    public int NextNumber => Numbers().LastOrDefault() + 1;

    /// <summary>Moves files and directories into another directory of the replica, durably.</summary>
    public void Move(IEnumerable<string> paths, string target)
    {
        disk.CreateDurableDirectory(target, existing: parent);
        foreach (string path in paths)
        {
            disk.Rename(path, Path.Combine(target, Path.GetFileName(path)));
            disk.SyncDirectory(target);
            disk.SyncDirectory(Path.GetDirectoryName(path)!);
        }
    }

    /// <summary>Moves files and directories into a new entry, and returns its directory. It deletes nothing.</summary>
    public string Add(string[] paths, string subdirectory = "")
    {
        string entry = Path.Combine(PathOf(NextNumber), subdirectory);
        Move(paths, entry);
        return entry;
    }

    /// <summary>
    /// Deletes all but the newest entries, and those too while the disk is nearly full. The caller must have verified a complete
    /// and current state just now: without one, any entry may be the last copy.
    /// </summary>
    public void Trim()
    {
        var entries = new Queue<string>(Entries);
        while (entries.Count > EntriesMax || (entries.Count > 0 && IsNearlyFull()))
            disk.DeleteDirectory(entries.Dequeue());
    }

    /// <summary>True if it has entries, and the replica lacks the room to grow to their size.</summary>
    public bool IsInTheWay() => Entries.Any() && IsNearlyFull(Math.Max(0, Entries.Max(BytesOf) - BytesOf(parent)));

    /// <summary>Deletes the oldest entries while it <see cref="IsInTheWay"/>. Other replicas must have proved a quorum.</summary>
    public void MakeRoom()
    {
        foreach (string entry in Entries.TakeWhile(_ => IsInTheWay()))
            disk.DeleteDirectory(entry);
    }

    /// <summary>Deletes the oldest entry, for a snapshot that does not fit. Other replicas must have proved a quorum.</summary>
    public void DeleteOldest()
    {
        if (Entries.FirstOrDefault() is { } entry)
            disk.DeleteDirectory(entry);
    }

    private long BytesOf(string replica)
        => disk.UsedBytes(ReplicaFolder.StateOf(replica)) + disk.UsedBytes(ReplicaFolder.JournalOf(replica));

    private bool IsNearlyFull(long afterBytes = 0) => !SpaceBudget.Of(disk, _root).Allows(SpaceUse.Shards, afterBytes);

    private IEnumerable<int> Numbers() => !disk.Exists(_root) ? [] : disk.List(_root)
        .Select(name => int.TryParse(name, NumberStyles.None, CultureInfo.InvariantCulture, out int number) ? number : 0)
        .Where(number => number > 0).Order();

    public string PathOf(int number) => Path.Combine(_root, number.ToString(CultureInfo.InvariantCulture));
}
