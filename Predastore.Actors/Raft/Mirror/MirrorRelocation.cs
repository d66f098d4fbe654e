using Predastore.Actors.Raft.Repair;
using Predastore.Shards.Disk;

namespace Predastore.Actors.Raft.Mirror;

/// <summary>
/// A disk has one place for a copy: the replica's own directory if that is on the disk, and else its mirror directory. When the
/// own directory of a stopped replica changes disks, these renames keep every copy where a start looks for it. The stamps name
/// no paths, so they still decide which copies are current.
/// </summary>
public static class MirrorRelocation
{
    /// <summary>For the disk that has the own directory now. Of two copies, the dispensable one is quarantined.</summary>
    public static void MakeOwn(IDisk disk, string own, string dataDisk)
    {
        string mirror = MirrorSettings.CopyOn(dataDisk);
        if (MirrorStamp.Read(disk, mirror) is not { } mirrored)
            return;
        MirrorStamp? stamp = MirrorStamp.Read(disk, own);
        if (stamp?.Replica != mirrored.Replica && disk.Exists(Path.Combine(own, MirrorFiles.Journal)))
            return;
        if (stamp?.Replica == mirrored.Replica && (stamp.Epoch >= mirrored.Epoch ? stamp : mirrored).Members.Contains(stamp.Self))
        {
            Absorb(disk, own, mirror);
            return;
        }

        if (disk.Exists(own))
            Absorb(disk, mirror, own);
        Rename(disk, mirror, own);
    }

    /// <summary>For a disk that had the own directory before.</summary>
    public static void MakeMirror(IDisk disk, string formerOwn, string dataDisk, string own)
    {
        string mirror = MirrorSettings.CopyOn(dataDisk);
        if (MirrorStamp.Read(disk, formerOwn) is { } stamp && stamp.Replica == MirrorStamp.Read(disk, own)?.Replica
            && !disk.Exists(mirror))
            Rename(disk, formerOwn, mirror);
    }

    private static void Absorb(IDisk disk, string kept, string other)
    {
        // The quarantine is trimmed, but only the operator deletes what a restore has set aside.
        foreach (string name in disk.List(other)
            .Where(one => one.StartsWith(MirrorSettings.SetAsidePrefix, StringComparison.Ordinal)))
            Rename(disk, Path.Combine(other, name), Path.Combine(kept, $"{name}-{MirrorSet.NewId():x}"));
        Rename(disk, other, Path.Combine(new Quarantine(disk, kept).Add([]), Path.GetFileName(other)));
    }

    private static void Rename(IDisk disk, string from, string to)
    {
        disk.CreateDurableDirectory(Path.GetDirectoryName(to)!);
        disk.Rename(from, to);
        disk.SyncDirectory(Path.GetDirectoryName(to)!);
        disk.SyncDirectory(Path.GetDirectoryName(from)!);
    }
}
