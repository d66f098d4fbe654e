using Predastore.Actors.Metadata;
using Predastore.Actors.Stores;
using Predastore.Actors.Tracing;
using Predastore.Shards.Crypto;
using Predastore.Shards.Protocol;
using Predastore.Shards.Striping;

namespace Predastore.Actors.Objects;

/// <summary>
/// Reads ranges of one write from its shards: the K nearest, and others for those that are missing, damaged or late. Every byte
/// it returns was authenticated, and none is decompressed. Thread-safe unless it streams; owns the data key.
/// </summary>
internal sealed class DataReader : IPieceReader
{
    /// <summary>
    /// How long a read waits for disks that do not answer. It waits because a node may be reachable again after a pause, and a response that has
    /// begun cannot be started again.
    /// </summary>
    public static readonly TimeSpan SilenceMax = TimeSpan.FromSeconds(2);

    private const int PieceBytesTarget = 512 << 10;

    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(100);

    private readonly IShardAccess _shards;
    private readonly Func<CancellationToken, Task<DataRow?>>? _reread;
    private readonly DataKey _key;
    private readonly HedgeDelay _hedge;
    private readonly Action<ShardFault> _onFault;
    private readonly ObjectHash _objectHash;
    private readonly StripeLayout _layout;
    private ShardStreams? _streams;
    private volatile DataRow _row;
    private volatile bool _disposed;

    /// <param name="shards">Shards wherever they are.</param>
    /// <param name="row">The row as the version's rows were read.</param>
    /// <param name="key">Its data key, owned from here on.</param>
    /// <param name="hedge">When to ask for parity.</param>
    /// <param name="onFault">Hears of missing and damaged shards.</param>
    /// <param name="reread">Reads the row again, in case shards were moved since. Null if the row cannot change.</param>
    public DataReader(
        IShardAccess shards, DataRow row, DataKey key, HedgeDelay hedge, Action<ShardFault> onFault,
        Func<CancellationToken, Task<DataRow?>>? reread = null)
    {
        (_shards, _row, _key, _hedge, _onFault, _reread) = (shards, row, key, hedge, onFault, reread);
        _objectHash = new ObjectHash(row.ObjectHash.Span);
        _layout = row.Layout;
        Choice = new ShardChoice(shards, _layout.Geometry.Total);
    }

    /// <summary>How the object is cut.</summary>
    public StripeLayout Layout => _layout;

    /// <summary>The trace of the request that reads; null if it has none.</summary>
    public RequestTrace? Trace { get; set; }

    /// <summary>Plain bytes that one read should cover: whole stripes, about half a mebibyte.</summary>
    public int PieceBytes => Math.Max(1, PieceBytesTarget / _layout.StripeBytes) * _layout.StripeBytes;

    /// <summary>If false, parity is read only in the place of a data shard that fails or is late.</summary>
    public bool PrefersNear { get; set; } = true;

    /// <summary>If true, the chosen shards stay encrypted until the bytes of their piece are asked for.</summary>
    public bool DefersDecryption { get; set; }

    /// <summary>True if a client has supplied the row. A disk then confirms its geometry before shards are computed.</summary>
    public bool DistrustsRow { get; set; }

    /// <summary>If set, it times the reads, and a missing shard is computed from the fastest disks.</summary>
    public DiskSpeeds? Speeds { get; init; }

    /// <summary>True for disks that are read only if the others do not suffice.</summary>
    public Func<uint, bool>? Avoids { get; init; }

    /// <summary>Which shards this reader prefers.</summary>
    internal ShardChoice Choice { get; }

    /// <summary>
    /// Says that the following reads come one after the other and end at an offset of the object. Each shard is then asked once for all of them.
    /// </summary>
    /// <param name="end">The offset after the last byte.</param>
    /// <param name="tryPermit">Bounds the streams from other nodes. A shard without a permit is asked for each piece.</param>
    public void StreamUntil(long end, Func<uint, IDisposable?> tryPermit)
    {
        (long offset, long length) = FragmentLayout.SealedRange(_layout.ShardBytes, FragmentsOfStripes(end - 1, 1));
        _streams = new ShardStreams(_shards, tryPermit, offset + length);
    }

    /// <summary>Reads a range of at most <see cref="PieceBytes"/>. Cut at their multiples, no fragment is read twice.</summary>
    /// <exception cref="StoreException">
    /// Fewer than K shards can be read or opened: <see cref="StoreFailure.Busy"/> if some only got no permit,
    /// <see cref="StoreFailure.Unavailable"/> if some did not answer in <see cref="SilenceMax"/>, else <see cref="StoreFailure.Damaged"/>.
    /// </exception>
    public async Task<PlainPiece> ReadAsync(long offset, int length, CancellationToken cancel)
    {
        List<CellSlice> slices = [.. _layout.Cut(offset, length)];
        var wanted = new IndexRange?[_layout.Geometry.Total];

        // A stream cannot leave bytes out, so it reads whole stripes.
        if (_streams is not null)
            wanted.AsSpan(0, _layout.Geometry.K).Fill(FragmentsOfStripes(offset, length));
        else
            AddFragments(slices, wanted);
        long started = _hedge.Time.GetTimestamp();
        for (bool again = false; ; again = true)
        {
            try
            {
                ShardRuns runs = await ReadShardsAsync(wanted, PrefersNear, again, cancel).ConfigureAwait(false);

                // The piece may outlive this reader and its key.
                if (runs.HasEncrypted)
                    runs.Opener = new FragmentOpener(_key, _objectHash, _row.WriteId);
                return new PlainPiece(slices, length, runs);
            }
            catch (StoreException error) when (error.Failure == StoreFailure.Unavailable && _hedge.Time.GetElapsedTime(started) < SilenceMax)
            {
                await _hedge.Time.PauseAsync(RetryInterval, cancel).ConfigureAwait(false);
            }
        }
    }

    /// <inheritdoc/>
    public async Task<IPiece> ReadPieceAsync(long offset, int length, bool mayDefer, CancellationToken cancel)
    {
        DefersDecryption = mayDefer;
        return await ReadAsync(offset, length, cancel).ConfigureAwait(false);
    }

    /// <summary>
    /// Returns plain runs of shards for the given fragments, read or computed. Healing writes them again.
    /// </summary>
    public async Task<Dictionary<int, ShardRun>> ReadShardsAsync(
        IReadOnlyDictionary<int, IndexRange> wanted, CancellationToken cancel)
    {
        var ranges = new IndexRange?[_layout.Geometry.Total];
        foreach ((int shard, IndexRange fragments) in wanted)
            ranges[shard] = fragments;
        using ShardRuns runs = await ReadShardsAsync(ranges, nearest: false, again: false, cancel).ConfigureAwait(false);
        if (DistrustsRow && !runs.HasAllWanted)
            await VerifyGeometryAsync(Enumerable.Range(0, ranges.Length).First(runs.IsSource), cancel).ConfigureAwait(false);
        runs.Decode();
        return wanted.Keys.ToDictionary(shard => shard, runs.Take);
    }

    // A false K would compute other bytes than the shard has. Encrypted under its nonce, they would reveal the plaintext.
    private async Task VerifyGeometryAsync(int shard, CancellationToken cancel)
    {
        var request = new StatShardsRequest(StorageOf(shard), [new ShardKey(_objectHash, (uint)shard)]);
        try
        {
            if (await _shards.StatAsync(request, cancel).ConfigureAwait(false) is [{ } stored] && stored.K == _layout.Geometry.K)
                return;
        }
        catch (Exception error) when (error is ShardException or IOException)
        {
            throw new StoreException(StoreFailure.Unavailable, $"Disk {request.StorageId} failed: {error.Message}", error);
        }

        throw new StoreException(StoreFailure.Unavailable, $"Shard {shard} does not match the metadata record of the request.");
    }

    // Re-read the row only after the first timeout; otherwise every reader of a dead node would query the metadata group ten times a second.
    private async ValueTask<ShardRuns> ReadShardsAsync(IndexRange?[] wanted, bool nearest, bool again, CancellationToken cancel)
    {
        DataRow row = _row;
        try
        {
            return await Race(wanted, nearest).RunAsync(cancel).ConfigureAwait(false);
        }
        catch (StoreException error) when (_reread is not null
            && (error.Failure == StoreFailure.Damaged || (error.Failure == StoreFailure.Unavailable && !again)))
        {
            if (!await TryFollowAsync(row, cancel).ConfigureAwait(false))
                throw;
        }

        return await Race(wanted, nearest).RunAsync(cancel).ConfigureAwait(false);
    }

    // The slices of one shard come in ascending order.
    private static void AddFragments(List<CellSlice> slices, IndexRange?[] wanted)
    {
        foreach (CellSlice slice in slices)
        {
            IndexRange fragments = FragmentLayout.FragmentsOf(slice.ShardOffset, slice.Length);
            long first = (wanted[slice.Cell] ?? fragments).First;
            wanted[slice.Cell] = new IndexRange(first, fragments.End - first);
        }
    }

    private IndexRange FragmentsOfStripes(long offset, int length)
    {
        IndexRange stripes = _layout.StripesOf(offset, length);
        long start = _layout.CellOffset(stripes.First);
        return FragmentLayout.FragmentsOf(start, _layout.CellOffset(stripes.End - 1) + _layout.CellSize(stripes.End - 1) - start);
    }

    // Any K shards serve a read that wants the same fragments of all data shards. Other reads need fewer bytes from those that they want.
    private ShardRace Race(IndexRange?[] wanted, bool nearest)
    {
        for (int shard = 1; shard < _layout.Geometry.K; shard++)
            nearest &= wanted[shard] == wanted[0];
        int[] first = nearest ? Choice.Best(_row) : [.. Enumerable.Range(0, wanted.Length).Where(at => wanted[at] is not null)];
        _streams?.Keep(first);
        return new ShardRace(this, wanted, first, _hedge.Current, _hedge.Time);
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _disposed = true;
        _streams?.Dispose();
        _key.Dispose();
    }

    // Shards may move during a long read, and the old ones are deleted after a while. So read the row again to find the new places. If the data was
    // rewritten meanwhile, its old shards are garbage, and that is kept until this read ends.
    private async Task<bool> TryFollowAsync(DataRow row, CancellationToken cancel)
    {
        DataRow? now = await _reread!(cancel).ConfigureAwait(false);
        if (now is null || now.ObjectHash != row.ObjectHash
            || (now.Placement.SequenceEqual(row.Placement) && now.Missing.SequenceEqual(row.Missing)))
            return false;
        _row = now;
        return true;
    }

    /// <summary>Storage id of a shard.</summary>
    internal uint StorageOf(int shard) => _row.Placement[shard];

    /// <summary>True if the row itself says that the shard is not durable.</summary>
    internal bool IsMissing(int shard) => _row.Missing.Contains((uint)shard);

    /// <summary>True if the shard is on this process.</summary>
    internal bool IsLocal(int shard) => _shards.IsLocal(StorageOf(shard));

    /// <summary>True if the shard's node stops: it is read where there is no other.</summary>
    internal bool IsLeaving(int shard) => _shards.IsLeaving(StorageOf(shard));

    /// <summary>True if the shard is read only after the others have failed.</summary>
    internal bool IsLastResort(int shard)
        => IsLeaving(shard) || Choice.Bypasses(_row, shard) || Avoids?.Invoke(StorageOf(shard)) == true;

    /// <summary>
    /// Reads and opens fragments of one shard; null if that shard cannot give them. <paramref name="onTrouble"/> is called if the shard itself may be
    /// intact: the node is too busy (<see cref="StoreFailure.Busy"/>), or the disk does not answer. Only a read that is <paramref name="chosen"/>
    /// uses a stream, because the next piece will hardly need the others.
    /// </summary>
    internal async Task<ShardRun?> ReadRunAsync(int shard, IndexRange fragments, bool chosen, Action<StoreFailure> onTrouble, CancellationToken cancel)
    {
        DataRow row = _row;
        uint storageId = row.Placement[shard];
        long sealedOffset = FragmentLayout.OffsetOf(fragments.First);
        var key = new ShardKey(_objectHash, (uint)shard);
        ShardStream? stream = chosen ? _streams?.At(storageId, key, sealedOffset) : null;
        bool asks = stream is not { HasBegun: true };
        using Phase? phase = Trace?.TimeShard("shard read", storageId, key, sealedOffset);
        ShardRun? run = new(shard, fragments, _layout.ShardBytes, isEncrypted: true);
        try
        {
            long started = _hedge.Time.GetTimestamp();
            Memory<byte> room = run.Encrypted;
            ValueTask<bool> reading = stream?.ReadAsync(room, cancel) ?? ReadOnceAsync(storageId, key, sealedOffset, room, cancel);

            // Streams and the page cache of this node answer at once, and would make every request to another node look late.
            bool counts = asks && !reading.IsCompleted;
            bool plain = await reading.ConfigureAwait(false);
            if (counts)
                _hedge.Observe(storageId, _hedge.Time.GetElapsedTime(started));
            Speeds?.Observe(storageId, _hedge.Time.GetElapsedTime(started));

            // Check the bytes of a plain connection at once, so that its stream can change to TLS.
            if (chosen && DefersDecryption && !plain)
                return Interlocked.Exchange(ref run, null);
            using var opener = new FragmentOpener(_key, _objectHash, row.WriteId);
            FragmentRunResult result = run.Decrypt(opener);
            if (!run.IsEncrypted)
                return Interlocked.Exchange(ref run, null);
            if (_disposed)
                return null;

            // The network may have changed these bytes, so blame no disk before they have come over TLS or QUIC.
            if (plain)
            {
                stream!.DistrustPlain();
                return await ReadRunAsync(shard, fragments, chosen: false, onTrouble, cancel).ConfigureAwait(false);
            }

            _onFault(new ShardFault(row, shard, storageId, fragments.First + result.Opened, result.Fault));
            return null;
        }
        catch (ShardException error) when (error.Error is ShardError.NotFound or ShardError.Mismatch)
        {
            FragmentFault fault = error.Error == ShardError.NotFound ? FragmentFault.Length : FragmentFault.Header;
            _onFault(new ShardFault(row, shard, storageId, ShardFault.WholeShard, fault));
            return null;
        }
        catch (ObjectDisposedException) when (_disposed)
        {
            return null;
        }
        catch (Exception error) when (error is ShardException or IOException
            || (error is OperationCanceledException && !cancel.IsCancellationRequested))
        {
            // Do not queue the shard for healing.
            onTrouble(error is ShardException { Error: ShardError.Busy } ? StoreFailure.Busy : StoreFailure.Unavailable);
            return null;
        }
        finally
        {
            run?.Dispose();
        }
    }

    // Answers as a stream does. Its bytes never come over a plain connection.
    private async ValueTask<bool> ReadOnceAsync(uint storageId, ShardKey key, long offset, Memory<byte> room, CancellationToken cancel)
    {
        await _shards.ReadAsync(storageId, key, offset, room, cancel).ConfigureAwait(false);
        return false;
    }
}
