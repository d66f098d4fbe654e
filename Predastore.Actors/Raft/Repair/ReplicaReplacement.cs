using System.Buffers.Binary;
using Predastore.Actors.Raft.Mirror;
using Predastore.Shards.Disk;

namespace Predastore.Actors.Raft.Repair;

/// <summary>
/// Moves a whole replica and its mirrors into their quarantines. The running node only writes the file <c>quarantine/replace</c>.
/// The next start moves the files before it opens any, and deletes that file last, so half a replica is never opened.
/// <code>
/// offset size  field
///      0    4  number of the quarantine entry, big-endian
///      4    1  bit 0: the host was rolled back; bit 1: move to set-aside-INCARNATION instead, which is never trimmed
///      5    8  incarnation in the directory, big-endian; 0 if it was unreadable
///     13    4  CRC32C
/// </code>
/// </summary>
/// <param name="disk">The disk itself, not a mirror.</param>
/// <param name="folder">The directory of the replica.</param>
/// <param name="dataDisks">The directories of the node's disks.</param>
internal sealed class ReplicaReplacement(IDisk disk, string folder, IEnumerable<string> dataDisks)
{
    private const int RolledBack = 1, KeptForGood = 2;

    /// <summary>The quarantine in the directory of the replica.</summary>
    public Quarantine Own { get; } = new(disk, folder);

    private string RequestPath => Path.Combine(folder, Quarantine.DirectoryName, "replace");

    // A data disk that fails or hangs is left out. If it returns, its mirror belongs to a replica that the group has dropped.
    private IEnumerable<string> Mirrors => dataDisks.Select(MirrorSettings.CopyOn)
        .Where(mirror => DiskQueue.Of(mirror).AnswerOr(false, () => disk.Exists(mirror)));

    /// <summary>Makes the next start begin with an empty replica. Returns the directory that will keep the old one.</summary>
    public string Request(bool isRolledBack, bool mayHaveOwnWrites = false)
    {
        int number = Mirrors.Select(mirror => DiskQueue.Of(mirror).AnswerOr(0, () => new Quarantine(disk, mirror).NextNumber))
            .Append(Own.NextNumber).Max();
        int flags = (isRolledBack ? RolledBack : 0) | (mayHaveOwnWrites ? KeptForGood : 0);
        byte[] request = [0, 0, 0, 0, (byte)flags, .. new byte[sizeof(ulong)]];
        BinaryPrimitives.WriteUInt64BigEndian(request.AsSpan(5), ReadIncarnation() ?? 0);
        BinaryPrimitives.WriteInt32BigEndian(request, number);
        disk.CreateDurableDirectory(Path.GetDirectoryName(RequestPath)!);
        disk.CreateDurableDirectory(TargetIn(folder, request));
        disk.ReplaceFile(RequestPath, ChecksummedFile.Encode(request));
        return TargetIn(folder, request);
    }

    /// <summary>Carries out a request, if there is one. Returns true if it was for a rolled-back host.</summary>
    public bool Finish()
    {
        if (ChecksummedFile.TryRead(disk, RequestPath) is not { Length: 13 } request)
            return false;

        // The drive may have been away since, and hold a later replica by now.
        bool applies = ReadIncarnation() is not { } found || found == BinaryPrimitives.ReadUInt64BigEndian(request.AsSpan(5));
        bool isRolledBack = applies && (request[4] & RolledBack) != 0;
        foreach (string directory in isRolledBack ? dataDisks : [])
            DiskQueue.Of(directory).AnswerOr(false, () => MarkOlder(directory));
        if (applies)
        {
            foreach (string mirror in Mirrors)
                IgnoreDriveFault(() => Move(mirror, request));
            Move(folder, request);
        }

        disk.DeleteFile(RequestPath);
        disk.SyncDirectory(Path.GetDirectoryName(RequestPath)!);
        return isRolledBack;
    }

    /// <inheritdoc cref="Quarantine.Trim"/>
    public void Trim()
    {
        foreach (string directory in Mirrors.Append(folder))
            IgnoreDriveFault(new Quarantine(disk, directory).Trim);
    }

    private static void IgnoreDriveFault(Action change)
    {
        try
        {
            change();
        }
        catch (IOException error) when (DiskHealth.IsDriveFault(error))
        {
            // The node reports the disk when it uses it.
        }
    }

    private ulong? ReadIncarnation()
        => DiskQueue.Of(folder).AnswerOr(null, () => IdentityFile.TryRead(disk, folder)?.Incarnation);

    private string TargetIn(string directory, byte[] request) => (request[4] & KeptForGood) != 0
        ? Path.Combine(directory, MirrorSettings.SetAsidePrefix + Convert.ToHexStringLower(request, 5, sizeof(ulong)))
        : new Quarantine(disk, directory).PathOf(BinaryPrimitives.ReadInt32BigEndian(request));

    private void Move(string directory, byte[] request)
    {
        // The stamp goes last: without it, the rest of a mirror would count as a complete replica.
        string[] paths = [.. MirrorFiles.Entries(disk, directory).Append(MirrorStamp.FileName)
            .Select(name => Path.Combine(directory, name)).Where(disk.Exists)];
        if (paths.Length > 0)
            new Quarantine(disk, directory).Move(paths, TargetIn(directory, request));
    }

    // A disk went back with its host, even if its own boot count does not show it. The cluster heals a disk with a low count.
    private bool MarkOlder(string directory)
    {
        if (IdentityFile.TryRead(disk, directory) is not { } identity)
            return false;
        IdentityFile.Write(disk, directory, identity with { Boots = 0 });
        return true;
    }
}
