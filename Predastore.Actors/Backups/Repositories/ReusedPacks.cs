using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;

namespace Predastore.Actors.Backups.Repositories;

/// <summary>
/// A snapshot that builds on a damaged pack cannot be restored, although the cluster still had the data. So a run checks each
/// pack before it refers to it. It trusts a file that has the size which the parent has recorded, and reads the index of any
/// other. It reads a whole pack when that has its turn, which comes once in <see cref="ReadPeriod"/> however often backups run.
/// Single use.
/// </summary>
internal sealed class ReusedPacks(Repository repository, IEnumerable<StoredFile> listing)
{
    public static readonly TimeSpan ReadPeriod = TimeSpan.FromDays(30);

    private readonly RepositoryCheck _check = new(repository);
    private readonly ILookup<string?, StoredFile> _files = listing.ToLookup(file => RepositoryNames.PackOf(file.Name));

    // Null for a pack that is trusted as a whole.
    private readonly Dictionary<string, SlotSet?> _usable = [];

    /// <summary>What the parent has recorded.</summary>
    public required IDictionary<string, long> KnownSizes { get; init; }

    /// <summary>The packs whose turn falls between these times are read.</summary>
    public required (long SinceMs, long NowMs) Turns { get; init; }

    /// <summary>True to read every pack.</summary>
    public bool ReadsAll { get; init; }

    /// <summary>The files that have given the run a piece.</summary>
    public Dictionary<string, long> Sizes { get; } = [];

    /// <summary>The packs that have lacked a piece.</summary>
    public HashSet<string> Damaged { get; } = [];

    /// <summary>False if the piece must be copied again.</summary>
    public async ValueTask<bool> HasAsync(PackSlot slot, CancellationToken cancel)
    {
        if (!_usable.TryGetValue(slot.Pack, out SlotSet? usable))
            _usable[slot.Pack] = usable = await InspectAsync(slot.Pack, cancel).ConfigureAwait(false);
        if (usable?.Has(slot.Slot) == false)
        {
            Damaged.Add(slot.Pack);
            return false;
        }

        StoredFile? only = OnlyFileOf(slot.Pack);
        Sizes[only?.Name ?? RepositoryNames.Packs + slot.Pack] = only?.Bytes ?? 0;
        return true;
    }

    // A prune that compacts a pack leaves two files for a moment, or for longer if it is killed.
    private StoredFile? OnlyFileOf(string pack) => _files[pack].Count() == 1 ? _files[pack].First() : null;

    private async Task<SlotSet?> InspectAsync(string pack, CancellationToken cancel)
    {
        if (!ReadsAll && !HasTurn(pack) && OnlyFileOf(pack) is { Bytes: > 0 } file)
        {
            if (KnownSizes.TryGetValue(file.Name, out long bytes) && bytes == file.Bytes)
                return null;
            if (await PackIndex.ReadAsync(repository.Files, file, cancel).ConfigureAwait(false) is { } index)
            {
                var listed = new SlotSet();
                foreach (PackEntry entry in index.Entries)
                    listed.Add(entry.Slot);
                return listed;
            }
        }

        return await _check.IntactSlotsAsync(pack, cancel).ConfigureAwait(false);
    }

    private bool HasTurn(string pack)
    {
        long periodMs = (long)ReadPeriod.TotalMilliseconds;
        long shiftMs = (BinaryPrimitives.ReadInt64BigEndian(SHA256.HashData(Encoding.UTF8.GetBytes(pack))) >>> 1) % periodMs;
        return (Turns.SinceMs + shiftMs) / periodMs != (Turns.NowMs + shiftMs) / periodMs;
    }
}
