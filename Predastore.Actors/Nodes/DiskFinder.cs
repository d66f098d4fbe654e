using System.Collections.Concurrent;
using Predastore.Shards.Disk;
using Predastore.Shards.Segments;

namespace Predastore.Actors.Nodes;

/// <summary>
/// Finds a disk among the paths of this node by its identity, so that mount points may be swapped. Thread-safe.
/// </summary>
internal sealed class DiskFinder(IDisk disk, Guid clusterId, IReadOnlyDictionary<uint, DiskPath> paths)
{
    private readonly ConcurrentDictionary<string, uint> _users = [];

    /// <summary>
    /// Returns the path that holds the disk of a storage id. If none does, it returns the path that the other disks have left
    /// for it, and waits as long as that one hangs. The path is the caller's until <see cref="Release"/>.
    /// </summary>
    /// <exception cref="DiskAbsentException">No path is left for it.</exception>
    public async Task<DiskPath> ClaimAsync(uint storageId, CancellationToken cancel)
    {
        uint? found;
        do
        {
            found = await TryFindAsync(storageId, cancel).ConfigureAwait(false);
        }
        while (found is null);

        DiskPath path = paths[found.Value];
        uint user = _users.GetOrAdd(path.Folder, storageId);
        return user == storageId ? path : throw new DiskAbsentException($"disk {user} still uses {path.Folder}");
    }

    public void Release(uint storageId)
    {
        foreach (KeyValuePair<string, uint> use in _users.Where(use => use.Value == storageId))
            _users.TryRemove(use);
    }

    private static Task SettleAsync(Task looks, CancellationToken cancel)
        => Task.WhenAny(looks.WaitAsync(DiskDeadlines.Look, cancel));

    private async Task<uint?> TryFindAsync(uint storageId, CancellationToken cancel)
    {
        Dictionary<uint, Task<uint?>> looks = new() { [storageId] = Look(paths[storageId].Folder) };
        await SettleAsync(looks[storageId], cancel).ConfigureAwait(false);
        if (HolderOf(storageId) == storageId)
            return storageId;
        foreach (DiskPath other in paths.Values.Where(path => path.Id != storageId))
            looks[other.Id] = Look(other.Folder);
        await SettleAsync(Task.WhenAll(looks.Values), cancel).ConfigureAwait(false);
        cancel.ThrowIfCancellationRequested();

        // Decide on one picture, although late looks may still end.
        Dictionary<uint, uint?> held = looks.Keys.Where(id => looks[id].IsCompleted).ToDictionary(id => id, HolderOf);
        return held.Keys.Where(id => held[id] == storageId).Min(id => (uint?)id) ?? PathLeftFor(storageId, held);

        uint? HolderOf(uint path) => looks[path].IsCompletedSuccessfully ? looks[path].Result : null;
    }

    // If the path of one entry holds the disk of another, the path of that other one is free, or holds a third.
    private uint? PathLeftFor(uint storageId, Dictionary<uint, uint?> held)
    {
        uint path = storageId;
        while (held.GetValueOrDefault(path) is uint other && paths.ContainsKey(other))
        {
            if (held.Keys.Where(id => id != path && held[id] == other).Min(id => (uint?)id) is uint twin)
            {
                throw new DiskAbsentException(
                    $"{paths[path].Folder} belongs to data disk {other}, and so does {paths[twin].Folder}: "
                    + $"mount disk {storageId} in place of the older directory, or move that one aside");
            }

            path = other;
        }

        return held.ContainsKey(path) ? path : null;
    }

    // The storage id that gets a folder reports its errors.
    private Task<uint?> Look(string folder) => DiskQueue.Of(folder).Share(this, () =>
        StorageIdentity.TryRead(disk, folder) is { Kind: IdentityKind.Storage } found && found.ClusterId == clusterId
            ? found.Number
            : (uint?)null);
}
