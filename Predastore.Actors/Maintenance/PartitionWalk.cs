using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using Google.Protobuf;
using Predastore.Actors.Maintenance.Wire;
using Predastore.Actors.Metadata;
using Predastore.Actors.Metadata.Queries;
using Predastore.Actors.Metadata.Storage;

namespace Predastore.Actors.Maintenance;

/// <summary>Says what is to be done for the rows of a page, in their order.</summary>
internal delegate Task<IEnumerable<RowTask>> PlanRows(IReadOnlyList<DataRow> rows);

/// <summary>
/// Walks the data rows of one partition in laps. A lap begins where the walk stands, so a new reason never sends it back over
/// rows that it has just done. Rows that failed are tried again by their ids. The position is stored in the metadata, so another
/// process goes on from there. One call at a time.
/// </summary>
/// <param name="parts">What maintenance works with.</param>
/// <param name="name">Names the stored position, together with the partition. It never changes.</param>
/// <param name="partition">The partition.</param>
internal sealed class PartitionWalk(MaintenanceParts parts, string name, uint partition)
{
    private const int AboutBytes = 8;
    private const int FailedMax = 500;
    private const int PagesOfBatch = 4;

    // The laps and rows that a node repeats take at most this part of its time.
    private const int RestPerWork = 20;
    private static readonly TimeSpan SaveInterval = TimeSpan.FromSeconds(30);

    // A read that takes longer has waited, perhaps for a leader. That is no work to rest from.
    private static readonly TimeSpan ReadingMax = TimeSpan.FromMilliseconds(100);

    private readonly List<ByteString> _failed = [];
    private readonly List<RowTask> _planned = [];
    private readonly string _cursor = $"{name}-{partition}";
    private WalkState? _state;
    private bool _isStored;
    private bool _inLanes;
    private long _savedAt = parts.Time.GetTimestamp();
    private long _endedAt = parts.Time.GetTimestamp();
    private (long Rows, long Since) _stuck;
    private (ByteString After, bool IsEnd) _read;
    private (long At, TimeSpan Reading) _retried;
    private (TimeSpan Reading, int Pages, long Tasks, double From) _lap;

    /// <summary>True once the laps have ended.</summary>
    public bool HasEnded => _state is { Ended: true };

    /// <summary>True if they have ended, and every row is done.</summary>
    public bool IsWhole => _state is { Ended: true, Left: false } && _failed.Count == 0;

    /// <summary>An estimate of the rows that this lap will still work on.</summary>
    public long RowsLeft => _state is { Ended: false } && Share - _lap.From is > 0 and double done
        ? (long)Math.Ceiling(_lap.Tasks * (1 - Share) / done) + _failed.Count
        : _failed.Count;

    /// <summary>How much of the lap is done; 100 only if <see cref="IsWhole"/>.</summary>
    public uint Percent => IsWhole ? 100 : (uint)Math.Clamp(HasEnded ? 99 : 100 * Share, 0, 99);

    /// <summary>The rows that wait for another attempt, as far as they are remembered.</summary>
    public uint Failed => (uint)_failed.Count;

    // How much of the lap is done. Data ids are hashes, so they lie evenly.
    private double Share => (_state!.Wrapped ? 1 : 0) + PlaceOf(_state.After) - PlaceOf(_state.Start);

    /// <summary>Begins laps unless the walk is about this already.</summary>
    /// <param name="about">What the decisions of the walk rest on, besides the rows.</param>
    /// <param name="namedMax">The first lap takes only rows that name so many of the disks, the next those with one less.</param>
    /// <param name="cancel">Ends the wait for the metadata.</param>
    public async Task AimAsync(string about, int namedMax, CancellationToken cancel)
    {
        // Older replicas know only the order of the ids. A lap that changed its order half-way would miss rows.
        _inLanes = parts.Cluster.Require().FeatureLevel >= Feature.RowBatches;
        _state ??= await LoadAsync(cancel).ConfigureAwait(false);
        var digest = ByteString.CopyFrom(SHA256.HashData(Encoding.UTF8.GetBytes($"{about}/{_inLanes}")), 0, AboutBytes);
        if (_state.About == digest)
            return;
        _state.About = digest;
        Begin(namedMax);
        if (_isStored)
            await SaveAsync(cancel).ConfigureAwait(false);
    }

    /// <summary>
    /// Begins another lap if this one has left more rows than it can remember, once it has ended long enough ago.
    /// </summary>
    public void RepeatIfLeft()
    {
        if (_state is { Left: true })
            Repeat();
    }

    /// <summary>Begins another lap if the cluster has rows to do, and no other walk makes them fewer.</summary>
    /// <param name="rows">How many the cluster has in all partitions.</param>
    /// <param name="patience">How long that number may stand still.</param>
    public void RepeatIfStuck(long rows, TimeSpan patience)
    {
        bool fell = rows < _stuck.Rows;
        _stuck = (rows, fell || !HasEnded ? parts.Time.GetTimestamp() : _stuck.Since);
        if (rows > 0 && !fell && parts.Time.GetElapsedTime(_stuck.Since) >= patience)
            Repeat();
    }

    /// <summary>Goes on for the time of one round.</summary>
    /// <param name="disks">Only rows that name one of these; empty for all.</param>
    /// <param name="plan">Says what is to be done.</param>
    /// <param name="cancel">Ends the work.</param>
    public async Task RunAsync(IReadOnlyCollection<uint> disks, PlanRows plan, CancellationToken cancel)
    {
        long started = parts.Time.GetTimestamp();
        if (HasEnded)
        {
            if (await RetryAsync(plan, started, cancel).ConfigureAwait(false) && _isStored)
                await SaveAsync(cancel).ConfigureAwait(false);
            return;
        }

        do
            await StepAsync(disks, plan, started, cancel).ConfigureAwait(false);
        while (!HasEnded && !parts.IsOver(started));

        // A partition of a few pages is read again sooner than its position is stored.
        if (HasEnded ? _isStored || _lap.Pages > PagesOfBatch : parts.Time.GetElapsedTime(_savedAt) >= SaveInterval)
            await SaveAsync(cancel).ConfigureAwait(false);
    }

    private double PlaceOf(ByteString dataId) => dataId.IsEmpty
        ? 0
        : (BinaryPrimitives.ReadUInt64BigEndian(dataId.Span) << (_inLanes ? 12 : 6)) / (double)ulong.MaxValue;

    private ReadOnlySpan<byte> SortKeyOf(ByteString dataId)
        => _inLanes && !dataId.IsEmpty ? LaneOrder.KeyOf(dataId.Span) : dataId.Span;

    private TimeSpan ReadingSince(long began)
        => parts.Time.GetElapsedTime(began) is var took && took < ReadingMax ? took : ReadingMax;

    private bool HasRested(long since, TimeSpan work)
        => parts.Time.GetElapsedTime(since) >= work * RestPerWork * KeySchema.Partitions / parts.Cluster.Require().StorageNodes;

    private void Repeat()
    {
        if (HasEnded && HasRested(_endedAt, _lap.Reading))
            Begin(1);
    }

    private void Begin(int namedMin)
    {
        WalkState state = _state!;
        (state.Start, state.Wrapped, state.NamedMin) = (state.After, false, (uint)Math.Max(1, namedMin));
        (state.Left, state.Ended, _lap) = (false, false, default);
        _failed.Clear();
        _planned.Clear();
    }

    private async Task StepAsync(IReadOnlyCollection<uint> disks, PlanRows plan, long started, CancellationToken cancel)
    {
        WalkState state = _state!;
        if (_planned.Count == 0)
            await ReadAsync(disks, plan, started, cancel).ConfigureAwait(false);
        int begun = await WorkAsync(_planned, started, cancel).ConfigureAwait(false);
        state.After = begun == _planned.Count ? _read.After : begun > 0 ? _planned[begun - 1].DataId : state.After;
        _lap.Tasks += begun;
        _planned.RemoveRange(0, begun);
        if (_planned.Count == 0 && _read.IsEnd)
            Turn(state);
    }

    // Plans a batch. What a round does not get to stays for the next one, so no row is read twice.
    private async Task ReadAsync(IReadOnlyCollection<uint> disks, PlanRows plan, long started, CancellationToken cancel)
    {
        WalkState state = _state!;
        _read = (state.After, false);
        do
        {
            long reading = parts.Time.GetTimestamp();
            var walk = new WalkData { Partition = partition, After = _read.After, Limit = parts.Settings.PageRows };
            walk.StorageIds.AddRange(disks);
            (walk.NamedMin, walk.InLanes) = (state.NamedMin, _inLanes);
            QueryResult page = await parts.QueryAsync(new Query { WalkData = walk }, cancel).ConfigureAwait(false);
            _planned.AddRange(await plan([.. page.DataRows.Where(row => !IsPastStart(row.DataId))]).ConfigureAwait(false));
            _read = (page.NextCursor, !page.Truncated || IsPastStart(page.NextCursor));
            _lap.Pages++;
            _lap.Reading += ReadingSince(reading);
        }
        while (!_read.IsEnd && _planned.Count < PagesOfBatch * parts.Settings.PageRows && !parts.IsOver(started));

        bool IsPastStart(ByteString dataId) => state.Wrapped && SortKeyOf(dataId).SequenceCompareTo(SortKeyOf(state.Start)) > 0;
    }

    // At the end of the partition, or of the lap.
    private void Turn(WalkState state)
    {
        if (!state.Wrapped && !state.Start.IsEmpty)
        {
            (state.After, state.Wrapped) = (ByteString.Empty, true);
            return;
        }

        state.After = state.Start;
        if (state.NamedMin > 1)
            Begin((int)state.NamedMin - 1);
        else
            (state.Ended, _endedAt) = (true, parts.Time.GetTimestamp());
    }

    private async Task<int> WorkAsync(List<RowTask> tasks, long started, CancellationToken cancel)
    {
        bool[] done = tasks.Count == 0 ? [] : await RowBatch.RunAsync(parts, tasks, started, cancel).ConfigureAwait(false);
        foreach (RowTask task in tasks.Take(done.Length).Where((_, i) => !done[i]))
            Fail(task.DataId);
        return done.Length;
    }

    private void Fail(ByteString dataId)
    {
        if (_failed.Count < FailedMax)
            _failed.Add(dataId);
        else
            _state!.Left = true;
    }

    // True if the last of the rows that had failed is done now.
    private async Task<bool> RetryAsync(PlanRows plan, long started, CancellationToken cancel)
    {
        if (_failed.Count == 0 || !HasRested(_retried.At, _retried.Reading))
            return false;
        ByteString[] ids = [.. _failed];
        QueryResult[] rows = await Task.WhenAll(
            ids.Select(id => parts.QueryAsync(new Query { GetData = new GetData { DataId = id } }, cancel)))
                .ConfigureAwait(false);
        List<RowTask> tasks = [.. await plan([.. rows.Select(row => row.Data).OfType<DataRow>()]).ConfigureAwait(false)];
        _retried = (parts.Time.GetTimestamp(), ReadingSince(started));
        bool[] done = tasks.Count == 0 ? [] : await RowBatch.RunAsync(parts, tasks, started, cancel).ConfigureAwait(false);
        _failed.Clear();
        foreach (RowTask task in tasks.Where((_, i) => i >= done.Length || !done[i]))
            Fail(task.DataId);
        return _failed.Count == 0;
    }

    private async Task<WalkState> LoadAsync(CancellationToken cancel)
    {
        string stored = await parts.Cursors.ReadAsync(_cursor, cancel).ConfigureAwait(false);
        WalkState state = WalkState.Parser.ParseFrom(Convert.FromBase64String(stored));
        (_isStored, _state) = (stored.Length > 0, state);
        _lap.From = Share;
        return state;
    }

    private async Task SaveAsync(CancellationToken cancel)
    {
        WalkState stored = _state!.Clone();
        stored.Left |= _failed.Count > 0;
        await parts.Cursors.WriteAsync(_cursor, Convert.ToBase64String(stored.ToByteArray()), cancel).ConfigureAwait(false);
        (_isStored, _savedAt) = (true, parts.Time.GetTimestamp());
    }
}
