using System.Collections.Concurrent;
using System.Text;
using Predastore.Shards.Disk;

namespace Predastore.Actors.Nodes;

/// <summary>
/// Remembers the serial number of each disk's drive. An operator needs it most when the drive is dead, and Linux no longer
/// lists it. So the node keeps it in the file <c>disk-ID.serial</c> of its own folder. The device name is not kept, because a
/// healthy drive may have it by then. Thread-safe.
/// </summary>
/// <param name="disk">The files.</param>
/// <param name="nodeFolder">Keeps the notes; null to keep none.</param>
internal sealed class DriveNotes(IDisk disk, string? nodeFolder)
{
    private readonly ConcurrentDictionary<uint, string> _serials = [];

    /// <summary>Of the drive on which a disk was last open; empty if it is unknown. Reads no file.</summary>
    public string SerialOf(uint storageId) => _serials.GetValueOrDefault(storageId, "");

    /// <summary>Reads the note of an earlier start, unless it was read before.</summary>
    public void Recall(uint storageId) => _serials.GetOrAdd(storageId, Read);

    /// <exception cref="IOException">The note cannot be written.</exception>
    public void Note(uint storageId, string serial)
    {
        _serials[storageId] = serial;
        if (nodeFolder is not null && Read(storageId) != serial)
            disk.ReplaceFile(PathOf(storageId), ChecksummedFile.Encode(Encoding.UTF8.GetBytes(serial)));
    }

    private string Read(uint storageId)
        => Encoding.UTF8.GetString((nodeFolder is null ? null : ChecksummedFile.TryRead(disk, PathOf(storageId))) ?? []);

    private string PathOf(uint storageId) => Path.Combine(nodeFolder!, $"disk-{storageId}.serial");
}
