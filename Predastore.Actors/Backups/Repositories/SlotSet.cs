using System.Collections;

namespace Predastore.Actors.Backups.Repositories;

/// <summary>A set of slots of one pack, as a bitmap.</summary>
internal sealed class SlotSet
{
    private readonly BitArray _slots = new(0);

    /// <summary>The approximate size of a pack that has only these slots.</summary>
    public long Bytes { get; private set; } = PackIndex.TrailerBytes;

    public IEnumerable<int> Slots => Enumerable.Range(0, _slots.Length).Where(Has);

    public bool Has(int slot) => slot < _slots.Length && _slots[slot];

    public void Add(PackExtent extent)
    {
        if (!Has(extent.Slot))
            Bytes += extent.Bytes + ((long)extent.Count * PackIndex.EntryBytes);
        for (int slot = extent.Slot; slot < extent.Slot + extent.Count; slot++)
            Add(slot);
    }

    public void Add(int slot)
    {
        if (slot >= _slots.Length)
            _slots.Length = 2 * (slot + 1);
        _slots[slot] = true;
    }
}
