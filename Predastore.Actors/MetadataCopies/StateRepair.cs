using Predastore.Shards.Disk;

namespace Predastore.Actors.MetadataCopies;

/// <summary>Rebuilds the damaged state of a replica from the copies on its node, before the node has opened its disks.</summary>
internal sealed class StateRepair(MetadataCopyServices services, IOrderedKvFactory databases, RecentLog recent)
{
    private const string ScratchName = "scratch";

    /// <summary>The states that reach an index, the newest first. The caller disposes each before it takes the next.</summary>
    public IEnumerable<RebuiltState> StatesFrom(IEnumerable<string> disks, ulong index, Action? advanced = null)
    {
        // Two restores of one backup use the same log positions, but not the same incarnation. After a rollback only the
        // history that began last belongs to the journal.
        MetadataCopy[] copies = [.. disks.SelectMany(CopiesOn).Where(copy => copy.Manifest?.Replica == services.Replica())];
        uint? origin = copies.MaxBy(copy => copy.Manifest!.RestoredMs)?.Manifest!.Origin;
        return copies.Where(copy => copy.Manifest!.Origin == origin).OrderByDescending(copy => (copy.End.Index, copy.Start.Index))
            .Select(copy => TryRebuild(copy, index, advanced)).OfType<RebuiltState>();
    }

    private IReadOnlyList<MetadataCopy> CopiesOn(string disk)
    {
        try
        {
            return DiskQueue.Of(disk).Call(() => MetadataCopy.On(services.Disk, disk)).WaitAsync(DiskDeadlines.Hung)
                .GetAwaiter().GetResult();
        }
        catch (Exception error) when (error is IOException or TimeoutException)
        {
            Log.Damaged(services.Log, disk, error.Message);
            return [];
        }
    }

    private RebuiltState? TryRebuild(MetadataCopy copy, ulong index, Action? advanced)
    {
        RebuiltState? state = null;
        try
        {
            string scratch = Path.Combine(Path.GetDirectoryName(copy.Directory)!, ScratchName);
            state = RebuiltState.From(
                copy, services.Masters, services.Disk, databases, scratch, CancellationToken.None, advanced);

            // The journal may have been truncated before the disks were opened, so that only the buffer has these entries.
            while (state.End.Index < index && recent.Read(state.End.Request(all: true)).Entries is [_, ..] entries)
                state.Apply(entries);
            return state.End.Index >= index ? state
                : throw new InvalidDataException($"it ends at entry {state.End.Index}, and the journal begins after {index}");
        }
        catch (Exception error) when (error is IOException or InvalidDataException)
        {
            state?.Dispose();
            Log.Damaged(services.Log, copy.Directory, error.Message);
            return null;
        }
    }
}
