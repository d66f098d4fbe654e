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
/// queries run from any thread.
/// </summary>
public sealed class MetadataStore : IDisposable
{
    private readonly HotRowsKv _database;
    private readonly IOrderedKv _inner;
    private readonly uint _levelMax;
    private readonly RingHosts _hosts = new();
    private readonly ParsedRows _parsed = new();

    /// <summary>Takes over an open database, also if it throws, and writes the schema version into an empty one.</summary>
    /// <param name="database">The database.</param>
    /// <param name="levelMax">Highest feature level of a cluster whose commands it applies; a test of an older program gives a lower one.</param>
    /// <exception cref="InvalidDataException">The database has a schema version that this program does not know, or rows without one.</exception>
    public MetadataStore(IOrderedKv database, uint levelMax = FeatureLevels.Max)
    {
        _database = new HotRowsKv(database, MachineLimits.Current.Scaled(HotRowsKv.FullBytes));
        (_inner, _levelMax) = (database, levelMax);
        try
        {
            (AppliedIndex, AppliedTerm) = Begin(database, levelMax);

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

    /// <summary>Called after a batch that changed an outbox, on the thread that applies.</summary>
    public Action? OutboxChanged { get; init; }

    /// <summary>Called on the thread that applies, while the rows stand at an entry that begins a comparison.</summary>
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
    public ulong AppliedIndex { get; private set; }

    /// <summary>Term of the entry at <see cref="AppliedIndex"/>.</summary>
    public ulong AppliedTerm { get; private set; }

    /// <summary>
    /// Applies committed entries as one batch and returns a result for each; entries at or below <see cref="AppliedIndex"/> are skipped
    /// and get an empty result. An entry that begins a comparison of the replicas ends a batch, and the rest is another.
    /// </summary>
    /// <exception cref="UnknownCommandException">The replica must halt. Nothing of the batch was written.</exception>
    public CommandResult[] Apply(IReadOnlyList<MetadataEntry> entries)
    {
        var results = new CommandResult[entries.Count];
        for (int next = 0; next < entries.Count;)
            next = ApplyBatch(entries, next, results);
        return results;
    }

    // Returns the position of the first entry that is left.
    private int ApplyBatch(IReadOnlyList<MetadataEntry> entries, int first, CommandResult[] results)
    {
        using IKvView view = _database.View();
        var rows = new MetadataWriter(view) { Listeners = Listeners, Hosts = _hosts, Parsed = _parsed };
        ulong index = AppliedIndex;
        ulong term = AppliedTerm;
        int i = first;
        for (; i < entries.Count && !rows.BeganComparison; i++)
        {
            MetadataEntry entry = entries[i];
            if (entry.Index <= index)
            {
                results[i] = new CommandResult { Index = entry.Index };
                continue;
            }

            results[i] = CommandApplier.Apply(rows, entry.Data.Span, entry.Index, _levelMax);
            index = entry.Index;
            term = entry.Term;
        }

        if (index == AppliedIndex) return i;
        _database.Write(rows.ToBatch(Planted.Has(PlantedBug.ReplayedTwice) ? index - 1 : index, term), sync: false);
        (AppliedIndex, AppliedTerm) = (index, term);
        News = News.After(rows.Changes, rows.Bookkeeping, rows.Counters(), rows.RingEpoch);
        if (rows.ChangedOutbox) OutboxChanged?.Invoke();
        if (rows.BeganComparison) ComparisonBegan?.Invoke(this);
        return i;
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

    /// <summary>The hash of all rows: equal on replicas that applied the same entries.</summary>
    public static byte[] Hash(IKvView view)
    {
        using var hasher = new StateHasher(view);
        return hasher.Step(long.MaxValue)!;
    }

    /// <inheritdoc/>
    public void Dispose() => _database.Dispose();

    // Where the rows stand: index and term.
    private static (ulong Index, ulong Term) Begin(IOrderedKv database, uint levelMax)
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
