using Predastore.Actors.Raft;
using Predastore.Shards.Disk;

namespace Predastore.Actors.DiskCopies;

/// <summary>Rebuilds the damaged state of a replica from the copies on its node, before the node has opened its disks.</summary>
internal sealed class StateRepair(CopyParts parts, IOrderedKvFactory databases, RecentLog recent)
{
    private const string ScratchName = "scratch";

    /// <summary>The states that reach an index, the newest first. The caller disposes each before it takes the next.</summary>
    public IEnumerable<RebuiltState> StatesFrom(IEnumerable<string> disks, ulong index)
    {
        // Two restores of one backup use the same log positions, but not the same incarnation. After a rollback only the
        // history that began last belongs to the journal.
        StoredCopy[] copies = [.. disks.SelectMany(CopiesOn).Where(copy => copy.Manifest?.Replica == parts.Replica())];
        uint? origin = copies.MaxBy(copy => copy.Manifest!.RestoredMs)?.Manifest!.Origin;
        return copies.Where(copy => copy.Manifest!.Origin == origin).OrderByDescending(copy => (copy.End.Index, copy.Start.Index))
            .Select(copy => TryRebuild(copy, index)).OfType<RebuiltState>();
    }

    private IReadOnlyList<StoredCopy> CopiesOn(string disk)
    {
        try
        {
            return DiskThread.Start(() => StoredCopy.On(parts.Disk, disk)).WaitAsync(CopyDisk.HangsAfter)
                .GetAwaiter().GetResult();
        }
        catch (Exception error) when (error is IOException or TimeoutException)
        {
            Log.Damaged(parts.Log, disk, error.Message);
            return [];
        }
    }

    private RebuiltState? TryRebuild(StoredCopy copy, ulong index)
    {
        RebuiltState? state = null;
        try
        {
            string scratch = Path.Combine(Path.GetDirectoryName(copy.Directory)!, ScratchName);
            state = RebuiltState.From(copy, parts.Masters, parts.Disk, databases, scratch, CancellationToken.None);

            // The journal may have been cut while the disks were not open yet.
            while (state.End.Index < index && recent.Read(state.End.Request(all: true)).Entries is [_, ..] entries)
                state.Apply(entries);
            return state.End.Index >= index ? state
                : throw new InvalidDataException($"it ends at entry {state.End.Index}, and the journal begins after {index}");
        }
        catch (Exception error) when (error is IOException or InvalidDataException)
        {
            state?.Dispose();
            Log.Damaged(parts.Log, copy.Directory, error.Message);
            return null;
        }
    }
}
