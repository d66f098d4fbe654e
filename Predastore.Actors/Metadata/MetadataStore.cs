using Predastore.Shards;
using Predastore.Actors.Metadata.Apply;
using Predastore.Actors.Metadata.Queries;
using Predastore.Actors.Metadata.Storage;
using Predastore.Actors.Raft;
using Predastore.Shards.Disk;

namespace Predastore.Actors.Metadata;

/// <summary>
/// The deterministic metadata state machine over one ordered database. The same entries make the same rows, whatever the batches and
/// however often they are replayed. The database needs no write-ahead log: every batch carries the applied position, so after a
/// crash it stands at an earlier one and the entries after it are applied again. <see cref="Apply"/> has one caller at a time;
/// queries run from any thread. Under load, batches pass its stages one by one instead, each stage on another thread.
/// </summary>
public sealed class MetadataStore : IDisposable
{
    private readonly HotRowsKv _database;
    private readonly IOrderedKv _inner;
    private readonly uint _levelMax;
    private readonly BatchPrefetcher _prefetcher;
    private BatchExecutor? _executor;
    private ulong _appliedIndex, _prefetchedTo;

    /// <summary>Takes over an open database, also if it throws, and writes the schema version into an empty one.</summary>
    /// <param name="database">The database.</param>
    /// <param name="levelMax">Highest feature level of a cluster whose commands it applies; a test of an older program gives a lower one.</param>
    /// <exception cref="InvalidDataException">The database has a schema version that this program does not know, or rows without one.</exception>
    public MetadataStore(IOrderedKv database, uint levelMax = FeatureLevels.Max)
    {
        _database = new HotRowsKv(database, MachineLimits.Current.Scaled(HotRowsKv.FullBytes));
        (_inner, _levelMax, _prefetcher) = (database, levelMax, new BatchPrefetcher(levelMax));
        try
        {
            (_appliedIndex, AppliedTerm) = Open(database, levelMax);

            // Begin at the log index, so that the news differ from those of the rows that a snapshot replaces.
            using IKvView view = database.View();
            var rows = new MetadataReader(view);
            News = new MetadataNews(AppliedIndex, 0, false, false).After(0, 0, rows.Counters(), rows.Cluster()?.Epoch);
        }
        catch
        {
            database.Dispose();
            throw;
        }
    }

    /// <summary>Called after a batch that changed an outbox, on the thread that writes.</summary>
    public Action? OutboxChanged { get; init; }

    /// <summary>Called on the thread that writes, while the rows stand at an entry that begins a comparison.</summary>
    public Action<MetadataStore>? ComparisonBegan { get; init; }

    /// <summary>Hear of the changes of objects as they are applied; null for nobody.</summary>
    public BucketListeners? Listeners { get; init; }

    /// <summary>What was applied, in brief.</summary>
    public MetadataNews News { get; private set; }

    /// <inheritdoc cref="IOrderedKv.IsStalled"/>
    public bool IsStalled => _inner.IsStalled;

    /// <inheritdoc cref="IOrderedKv.Scale"/>
    public int Scale => _inner.Scale;

    /// <summary>Log index that the rows stand at.</summary>
    public ulong AppliedIndex => Volatile.Read(ref _appliedIndex);

    /// <summary>Term of the entry at <see cref="AppliedIndex"/>.</summary>
    public ulong AppliedTerm { get; private set; }

    /// <summary>
    /// Applies committed entries as one batch and returns a result for each; entries at or below <see cref="AppliedIndex"/> are skipped
    /// and get an empty result. An entry that begins a comparison of the replicas ends a batch, and the rest is another.
    /// </summary>
    /// <exception cref="UnknownCommandException">The replica must halt. Nothing of the batch was written.</exception>
    public CommandResult[] Apply(IReadOnlyList<MetadataEntry> entries) => Apply(Begin(entries, slices: 0));

    /// <summary>Runs the remaining stages at once. All earlier batches must have been written.</summary>
    internal CommandResult[] Apply(MetadataBatch batch)
    {
        try
        {
            Execute(batch);
            Write(batch);
            return batch.Results;
        }
        catch
        {
            _executor = null;
            throw;
        }
    }

    /// <summary>The first stage. It reads nothing.</summary>
    internal MetadataBatch Begin(IReadOnlyList<MetadataEntry> entries, int slices)
    {
        if (slices > 0)
            Volatile.Write(ref _prefetchedTo, entries[^1].Index);
        return new MetadataBatch(entries, slices, AppliedIndex);
    }

    /// <inheritdoc cref="BatchPrefetcher.Prefetch"/>
    internal void Prefetch(MetadataBatch batch, int slice)
    {
        if (batch.IsExecuted) return;
        using IKvView view = _database.View();
        _prefetcher.Prefetch(batch, slice, view);
    }

    /// <summary>Decides the commands. Batches must come in log order, and none after a failure.</summary>
    /// <exception cref="UnknownCommandException">The replica must halt.</exception>
    internal void Execute(MetadataBatch batch)
    {
        _executor ??= new BatchExecutor(AppliedIndex, _levelMax, Listeners);

        // A prefetch is of use only while all writes since its view are in memory.
        bool isPrefetchAhead = Volatile.Read(ref _prefetchedTo) > _executor.Index;
        ulong written = batch.Slices > 0 || !isPrefetchAhead ? batch.Seen : 0;
        using IKvView view = _database.View();
        _executor.Execute(batch, view, written);
        batch.IsExecuted = true;
    }

    /// <summary>Writes the rows, which makes them visible to queries. Batches must come in log order.</summary>
    internal void Write(MetadataBatch batch)
    {
        foreach (MetadataBatch.Part part in batch.Parts)
        {
            if (part.After != AppliedIndex)
                throw new InvalidOperationException($"The rows stand at entry {AppliedIndex}, and the batch follows {part.After}.");
            _database.Write(part.Sorted, sync: false);
            AppliedTerm = part.Term;
            Volatile.Write(ref _appliedIndex, part.Writes.Index);
            News = News.After(part.Rows.Changes, part.Rows.Bookkeeping, part.Rows.Counters(), part.Rows.RingEpoch);
            if (part.Rows.ChangedOutbox) OutboxChanged?.Invoke();
            if (part.Rows.BeganComparison) ComparisonBegan?.Invoke(this);
        }
    }

    /// <summary>Answers a query from the rows as they stand. Never throws for what a query says: that is a code in the result.</summary>
    public QueryResult Answer(Query query)
    {
        using IKvView view = _database.View();
        return new MetadataQueries(view).Answer(query);
    }

    /// <summary>A consistent view of all rows; the caller disposes it.</summary>
    public IKvView View() => _database.View();

    /// <summary>On return everything applied survives a crash.</summary>
    public void Flush() => _database.Flush();

    /// <summary>As <see cref="IOrderedKv.SaveCheckpoint"/>, with the applied position as the mark.</summary>
    internal KvCheckpoint? SaveCheckpoint(string directory) => _inner.SaveCheckpoint(directory, KeySchema.Applied);

    /// <summary>The hash of all rows: equal on replicas that applied the same entries.</summary>
    public static byte[] Hash(IKvView view)
    {
        using var hasher = new StateHasher(view);
        return hasher.Step(long.MaxValue)!;
    }

    /// <inheritdoc/>
    public void Dispose() => _database.Dispose();

    // Where the rows stand: index and term.
    private static (ulong Index, ulong Term) Open(IOrderedKv database, uint levelMax)
    {
        using IKvView view = database.View();
        if (SchemaVersions.Of(view) is { } version)
        {
            SchemaVersions.Require(version, "the metadata database", levelMax);
        }
        else
        {
            using IKvCursor cursor = view.Cursor();
            cursor.Seek([]);
            if (cursor.Valid) throw new InvalidDataException("the metadata database has records but no schema version");
            database.Write(new KvBatch().Put(KeySchema.SchemaVersion, SchemaVersions.ToBytes(KeySchema.FirstVersion)), sync: false);
        }

        return new MetadataReader(view).Applied();
    }
}
