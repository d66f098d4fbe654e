using Predastore.Actors.Metadata.Storage;
using Predastore.Shards.Disk;

namespace Predastore.Actors.Metadata;

/// <summary>
/// Committed entries on their way through the stages of a <see cref="MetadataStore"/>. Its slices are prefetched at the same
/// time, and each later stage has it alone.
/// </summary>
/// <param name="entries">In log order.</param>
/// <param name="slices">Into how many parts the prefetch is divided; 0 for no prefetch.</param>
/// <param name="seen">The database stood at least at this log index before any prefetch began.</param>
internal sealed class MetadataBatch(IReadOnlyList<MetadataEntry> entries, int slices, ulong seen)
{
    private readonly Slice?[] _slices = slices == 0 ? [] : new Slice[slices];
    private volatile bool _isExecuted;

    public IReadOnlyList<MetadataEntry> Entries => entries;

    public int Slices => _slices.Length;

    public ulong Seen => seen;

    /// <summary>True once a prefetch would come too late.</summary>
    public bool IsExecuted { get => _isExecuted; set => _isExecuted = value; }

    public CommandResult[] Results { get; } = new CommandResult[entries.Count];

    /// <summary>Its atomic writes. There are several if an entry begins a comparison of the replicas.</summary>
    public List<Part> Parts { get; } = new(1);

    /// <summary>The place of the first entry of a slice.</summary>
    public int StartOf(int slice) => slice * entries.Count / Math.Max(1, Slices);

    public void Put(int slice, Slice prefetched) => Volatile.Write(ref _slices[slice], prefetched);

    /// <summary>Null if the prefetch has failed or is late.</summary>
    public Slice? Take(int slice) => slice < Slices ? Interlocked.Exchange(ref _slices[slice], null) : null;

    /// <summary>The parsed commands of a slice, and the rows that they will probably read.</summary>
    public sealed record Slice(Command?[] Commands, PrefetchedRows Rows);

    /// <summary>The writes of the entries after one log index.</summary>
    public sealed record Part(ulong After, ulong Term, PendingBatch Writes, MetadataWriter Rows)
    {
        /// <summary>Sorted at the first use.</summary>
        public KvBatch Sorted => field ??= Writes.Sorted();
    }
}
