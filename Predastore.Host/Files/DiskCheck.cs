using Predastore.Actors.Nodes;
using Predastore.Host.Config;
using Predastore.Host.Plans;
using Predastore.Shards.Disk;
using Predastore.Shards.Segments;

namespace Predastore.Host.Files;

/// <summary>
/// Looks at all disks of a node at once, before it starts. The node goes on without those that are not mounted, fail or hang. It
/// reports them itself, and takes them when they work.
/// </summary>
internal static class DiskCheck
{
    /// <summary>Returns the disks whose folders can be locked now.</summary>
    /// <param name="plan">The node.</param>
    /// <param name="checkRoom">Refuses a folder that has too little space.</param>
    /// <exception cref="StartupException">No disk works.</exception>
    public static async Task<IEnumerable<DiskPath>> FindWorkingAsync(NodePlan plan, Action<string> checkRoom)
    {
        Task<string?>[] looks =
            [.. plan.Disks.Select(storage => DiskQueue.Of(storage.Folder).Call(() => WhyNot(plan, storage, checkRoom)))];
        await Task.WhenAny(Task.WhenAll(looks).WaitAsync(DiskDeadlines.Look));
        if (looks.Length > 0 && looks.All(look => look is { IsCompletedSuccessfully: true, Result: not null }))
            throw new StartupException($"node {plan.Node} cannot find any of its disks. {await looks[0]}");
        return [.. plan.Disks.Where((_, i) => looks[i] is { IsCompletedSuccessfully: true, Result: null })];
    }

    private static string? WhyNot(NodePlan plan, DiskPath storage, Action<string> checkRoom)
    {
        if (plan.Self.FencedDisks.TryGetValue(storage.Id, out string? fence))
            return fence;
        var disk = new FileDisk();
        try
        {
            // Look first, so that nothing is written into a bare mount point.
            if (!plan.Of(NodeSetting.NewDisks).Contains(storage.Id)
                && new DiskPlaces(disk, plan.Self.Folder, MountTable.Read)
                    .WhyUnmounted(storage.Id, storage.Folder) is { } why)
                return why;
            checkRoom(storage.Folder);
            disk.CreateDurableDirectory(storage.Folder);
            string own = Path.Combine(storage.Folder, FolderLocks.FileName);
            disk.Open(own, disk.Exists(own) ? DiskOpenMode.Existing : DiskOpenMode.CreateNew).Dispose();
            if (Path.Combine(storage.Folder, SegmentStore.IndexFolder, "LOCK") is var index && disk.Exists(index))
                disk.Open(index, DiskOpenMode.Existing).Dispose();
            return null;
        }
        catch (StartupException refused)
        {
            return refused.Message;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return $"cannot write to {storage.Folder}: {error.Message}; correct the path or the permissions of the directory";
        }
    }
}
