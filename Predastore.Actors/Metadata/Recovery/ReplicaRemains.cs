using Predastore.Actors.Metadata.Replica;
using Predastore.Actors.Metadata.Storage;
using Predastore.Actors.Raft;
using Predastore.Actors.Raft.Bootstrap;
using Predastore.Actors.Raft.Core;
using Predastore.Actors.Raft.Repair;
using Predastore.Shards.Disk;

namespace Predastore.Actors.Metadata.Recovery;

/// <summary>
/// The newest metadata that can be read from the directories of stopped replicas, damaged or not. It may take the state of one
/// and the journal of another. Entries that the group may not have committed count as well: they may have been acknowledged, and
/// nobody is left who knows.
/// </summary>
public sealed class ReplicaRemains : IDisposable
{
    private static readonly OrderedKvOptions NoLog = new(WriteAheadLog: false);

    private readonly List<string> _losses = [];
    private readonly MetadataStore _store;

    private ReplicaRemains(IOrderedKvFactory databases, List<DirectoryRemains> directories, string scratch)
    {
        JournalRemains[] journals = [.. directories.SelectMany(directory => directory.Journals)];
        StateRemains[] states = [.. directories.SelectMany(directory => directory.States)];
        (StateRemains? state, JournalRemains journal) = Choose(states, journals);
        (Id, Members) = (directories.First(directory => directory.Journals.Contains(journal)).Id, journal.Members);
        SoundVoters = [.. directories.Where(one => one.CanStart && Members.IsVoter(one.Id))
            .Select(one => one.Id.Node).Distinct()];
        JournalDamage = journal.Damage;
        if (state is { IsSound: false })
            Salvage(databases, scratch, state, states, journal);
        state?.Dispose();
        _store = new MetadataStore(databases.Open(state is { IsSound: true } ? state.Directory : scratch, NoLog));
        try
        {
            Replay(journal);
            using IKvView view = _store.View();
            ClusterId = new Guid(RequireCluster(view).ClusterId.Span, bigEndian: true);
            NewestMs = RequireCluster(view).RestoredUntilMs;
        }
        catch
        {
            _store.Dispose();
            throw;
        }

        NewestMs = Math.Max(NewestMs, journals.Max(one => one.TimeMsAt(Last.Index)));
        if (journals.Select(one => one.Last).MaxBy(Order) is var known && Order(known).CompareTo(Order(Last)) > 0)
            _losses.Add($"The changes after entry {Last.Index} are lost; the journal continued to entry {known.Index}.");
    }

    /// <summary>The cluster.</summary>
    public Guid ClusterId { get; }

    /// <summary>The replica whose journal was used; none if its identity is damaged.</summary>
    public ReplicaId Id { get; }

    /// <summary>The newest entry that the rows hold.</summary>
    public LogPosition Last => new(_store.AppliedIndex, _store.AppliedTerm);

    /// <summary>The group as that replica knew it.</summary>
    public Membership Members { get; }

    /// <summary>The nodes of the voters whose directories could start without a restore.</summary>
    public IReadOnlyList<uint> SoundVoters { get; }

    /// <summary>When the newest change was proposed, in Unix milliseconds; 0 if that is not known.</summary>
    public long NewestMs { get; }

    /// <summary>Why the journal may have had entries after <see cref="Last"/>; null if it is complete.</summary>
    public string? JournalDamage { get; }

    /// <summary>What could not be read, one sentence each.</summary>
    public IReadOnlyList<string> Losses => _losses;

    /// <summary>True if a directory has a journal, a state or a quarantine.</summary>
    public static bool IsAt(IDisk disk, string path) => disk.Exists(ReplicaFolder.JournalOf(path))
        || disk.Exists(ReplicaFolder.StateOf(path)) || new Quarantine(disk, path).Entries.Any();

    /// <summary>Reads directories of one cluster.</summary>
    /// <param name="disk">Their files.</param>
    /// <param name="databases">Their databases.</param>
    /// <param name="paths">Copies: opening databases changes files.</param>
    /// <exception cref="IOException">The disk fails.</exception>
    /// <exception cref="InvalidDataException">Too little can be read.</exception>
    /// <exception cref="ArgumentException">They belong to different clusters.</exception>
    public static ReplicaRemains Open(IDisk disk, IOrderedKvFactory databases, params IReadOnlyList<string> paths)
    {
        List<DirectoryRemains> directories = [];
        try
        {
            foreach (string path in paths)
                directories.Add(new DirectoryRemains(disk, databases, path));
            if (directories.Select(directory => directory.Identity?.ClusterId).OfType<Guid>().Distinct().Count() > 1)
                throw new ArgumentException(
                    "the directories belong to different clusters; specify the directories of one cluster");
            string scratch = Path.Combine(paths[0], "salvaged");
            databases.Delete(scratch);
            return new ReplicaRemains(databases, directories, scratch);
        }
        finally
        {
            directories.ForEach(directory => directory.Dispose());
        }
    }

    /// <summary>The rows of the cluster itself.</summary>
    public QueryResult ClusterRows() => _store.Answer(new Query { GetCluster = new() });

    /// <summary>Its rows, with every entry of its log.</summary>
    public ISnapshotSource TakeState() => new SnapshotSource(_store.View(), static () => { }, static _ => { });

    /// <inheritdoc/>
    public void Dispose() => _store.Dispose();

    private static (ulong, ulong, ulong) Order(LogPosition position) => ReplicaSeed.Order(position);

    // The pair that reaches furthest, and of those the least damaged. A journal that was never cut needs no state.
    private static (StateRemains? State, JournalRemains Journal) Choose(StateRemains[] states, JournalRemains[] journals) => (
        from state in states.Append(null)
        from journal in journals
        let start = state is null ? default : state.Position ?? journal.Last
        let end = journal.After(start).Select(JournalRemains.PositionOf).LastOrDefault(start)
        orderby Order(end) descending, state is { Position: null }, state is { IsRebuilt: true }, state?.Gaps,
            journal.Damage is not null, state is { IsQuarantined: true }, start.Index descending
        select (state, journal)).First();

    private static ClusterRow RequireCluster(IKvView view)
        => new MetadataReader(view) is var rows && rows.Cluster() is { } cluster && rows.Ring(cluster.Epoch) is not null
            ? cluster
            : throw new InvalidDataException("the records of the cluster itself cannot be read. "
                + "Give 's3d recover' the directories of other replicas or a backup with --from");

    private void Salvage(
        IOrderedKvFactory databases, string scratch, StateRemains state, StateRemains[] others, JournalRemains journal)
    {
        using IOrderedKv database = databases.Open(scratch, NoLog);
        List<KeyGap> gaps = state.CopyTo(database, others);
        using (IKvView view = database.View())
        {
            byte[] schema = SchemaVersions.ToBytes(RequireCluster(view).FeatureLevel);
            database.Write(new KvBatch().Put(KeySchema.SchemaVersion, schema), sync: false);
            _losses.AddRange(gaps.Select(gap => LostRows.Describe(view, gap)).Distinct());
            if (state.Position is null)
            {
                // Applying an entry twice would do more harm than leaving it out.
                database.Write(new MetadataWriter(view).Seal(journal.Last.Index, journal.Last.Term).Sorted(), sync: false);
                _losses.Add($"The position of the state is unreadable, so changes after entry {journal.Base.Index} may be lost.");
            }
        }

        if (state.IsRebuilt)
        {
            _losses.Add("The state was reassembled from the intact table files. "
                + "If one was missing or damaged, any record may be lost or outdated, and deleted objects may be listed again.");
        }

        if (_losses.Count > 0)
            _losses.AddRange(LostRows.Reconcile(database));
        database.Flush();
    }

    private void Replay(JournalRemains journal)
    {
        try
        {
            foreach (Entry entry in journal.After(Last))
                _store.Apply([new(entry.Index, entry.Term, entry.Kind == EntryKind.EntryCommand ? entry.Data.Memory : default)]);
        }
        catch (Exception error) when (_losses.Count > 0 && error is not (IOException or UnknownCommandException))
        {
            _losses.Add($"Entry {Last.Index + 1} of the journal needs a record that is lost.");
        }
        catch (Exception error) when (ApplyFailures.IsOfEntry(error))
        {
            _losses.Add($"Entry {Last.Index + 1} of the journal cannot be applied: {error.Message.TrimEnd('.')}.");
        }
    }
}
