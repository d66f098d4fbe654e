using HashDepot;
using Predastore.Actors.Migration;

namespace Predastore.Http.Minio.Volume;

/// <summary>A drive that MinIO had.</summary>
/// <param name="Id">Its UUID.</param>
/// <param name="Host">Null if no host has reported it.</param>
/// <param name="State">What that host has reported.</param>
internal sealed record DriveSlot(string Id, IDriveHost? Host = null, DriveState? State = null)
{
    /// <summary>False if what it lacks means nothing, because it is offline or MinIO was still refilling it.</summary>
    public bool IsComplete => State is { IsHealing: false };
}

/// <summary>
/// The pools and erasure sets of a MinIO, and where each drive is now. Drives may be anywhere, in any order. Pure.
/// </summary>
internal sealed class DriveMap
{
    private readonly byte[] _hashKey;

    private DriveMap(Guid id, DriveSlot[][][] pools, List<string> refusals, List<string> failures)
        => (Id, Pools, Refusals, Failures, _hashKey) = (id, pools, refusals, failures, id.ToByteArray(bigEndian: true));

    /// <summary>The deployment ID; empty if no drive has a format.</summary>
    public Guid Id { get; }

    /// <summary>The drives of each set of each pool. A pool of which no drive responds is missing.</summary>
    public IReadOnlyList<IReadOnlyList<DriveSlot[]>> Pools { get; }

    public IEnumerable<DriveSlot[]> Sets => Pools.SelectMany(pool => pool);

    public IEnumerable<DriveSlot> Drives => Sets.SelectMany(set => set);

    /// <summary>Clauses about directories that are not used, because they are foreign, duplicates or of an old format.</summary>
    public IReadOnlyList<string> Refusals { get; }

    /// <summary>Clauses about directories that cannot be read.</summary>
    public IReadOnlyList<string> Failures { get; }

    /// <summary>The directories that have no <c>format.json</c>.</summary>
    public IReadOnlyList<string> Unformatted { get; private init; } = [];

    /// <summary>When MinIO last used any drive that responds, in ticks.</summary>
    public long LastUsed => Drives.Select(drive => drive.State?.LastUsed ?? 0).DefaultIfEmpty().Max();

    /// <param name="reported">The directories of all hosts that respond.</param>
    /// <param name="expected">The deployment ID; null for that of most drives.</param>
    public static DriveMap Of(IEnumerable<(IDriveHost Host, DriveState State)> reported, Guid? expected)
    {
        List<string> refusals = [], failures = [], empty = [];
        List<(DriveFormat Format, DriveSlot Slot)> found = [];
        foreach ((IDriveHost host, DriveState state) in reported)
        {
            try
            {
                if (DriveFormat.Of(state) is { } format)
                    found.Add((format, new DriveSlot(format.Drive, host, state)));
                else if (state.Failure.Length > 0)
                    failures.Add(state.Failure);
                else
                    empty.Add(state.Path);
            }
            catch (MinioVolumeException error)
            {
                (error.InnerException is null ? refusals : failures).Add(error.Message);
            }
        }

        Guid id = expected
            ?? found.CountBy(one => one.Format.Deployment).OrderByDescending(one => one.Value).FirstOrDefault().Key;
        refusals.AddRange(found.Where(one => one.Format.Deployment != id).Select(one => $"{one.Slot.State!.Path} is a drive of "
            + $"another MinIO, with the deployment ID {one.Format.Deployment} instead of {id}; specify the right drives"));
        found.RemoveAll(one => one.Format.Deployment != id);

        // The file has no checksum. A wrong list of sets would mix up shards or hide keys, so most drives of the pool decide.
        HashSet<string> placed = [];
        foreach (var same in found.GroupBy(one => one.Format.Layout).OrderByDescending(same => same.Count()).ToList())
        {
            string[] drives = [.. same.First().Format.Sets.SelectMany(set => set)];
            if (!placed.Overlaps(drives))
            {
                placed.UnionWith(drives);
                continue;
            }

            refusals.AddRange(same.Select(one => $"{one.Slot.State!.Path} has another list of erasure sets than the other drives "
                + $"of its pool; restore its {MinioDrive.FormatName}, or let MinIO heal the drive"));
            found.RemoveAll(same.Contains);
        }

        // One of two copies is outdated, and nothing tells which.
        ILookup<string, DriveSlot> slots = found.ToLookup(one => one.Slot.Id, one => one.Slot);
        refusals.AddRange(slots.Where(same => same.Count() > 1)
            .Select(same => string.Join(" and ", same.Select(one => one.State!.Path)))
            .Select(paths => $"{paths} are the same drive of MinIO, or copies of it; specify each drive once"));
        DriveSlot[][][] pools =
        [
            .. found.Select(one => one.Format).DistinctBy(format => format.Pool)
                .OrderBy(format => format.Pool, StringComparer.Ordinal)
                .Select(format => Array.ConvertAll(format.Sets, set => Array.ConvertAll(set, SlotOf))),
        ];
        return new DriveMap(id, pools, refusals, failures) { Unformatted = empty };

        DriveSlot SlotOf(string drive) => slots[drive].ToArray() is [var only] ? only : new DriveSlot(drive);
    }

    /// <summary>The set of each pool that can have a key. The bucket is not part of the hash.</summary>
    public IEnumerable<DriveSlot[]> SetsOf(string key)
    {
        ulong hash = SipHash24.Hash64(System.Text.Encoding.UTF8.GetBytes(KeyTree.StoredName(key)), _hashKey);
        return Pools.Select(pool => pool[(int)(hash % (ulong)pool.Count)]);
    }

    /// <summary>True if MinIO has started or written since <see cref="LastUsed"/> had a value.</summary>
    public bool HasRunSince(long lastUsed)
        => LastUsed > lastUsed || (LastUsed != lastUsed && Pools.Count == 1 && Drives.All(drive => drive.State is not null));
}
