using System.IO.Pipelines;
using Predastore.Actors.Client;
using Predastore.Actors.Metadata;
using Predastore.Shards.Crypto;

namespace Predastore.Actors.Objects;

/// <summary>
/// Writes a range of an open version to the response. For a fast client it reads large pieces from streams. For a slow client, or if the gate has no permit
/// for large pieces, it reads one small piece after the other, so that many slow clients need little memory. Until it is disposed, the data of its
/// rows is not deleted.
/// </summary>
internal sealed class ObjectReader(ReadContext context, QueryResult version, WriteSession session, OpenRead openRead)
    : IObjectReader
{
    /// <summary>Bytes of a small piece.</summary>
    public const int SmallPieceBytes = PacedOutput.SliceBytes;

    /// <summary>A read older than this is aborted, because deleted data must be kept while a read is open.</summary>
    public static readonly TimeSpan AgeMax = TimeSpan.FromHours(6);

    // A client that accepts this many bytes in the time for one large piece counts as fast again.
    private const int QuickBytes = 512 << 10;

    private readonly OpenRead _read = openRead.PinVersion(version);
    private readonly CancellationTokenSource _age = new(AgeMax, context.Hedge.Time);
    private IDisposable? _permit;
    private PieceList? _pieces;
    private IPiece? _first;
    private bool _started;
    private bool _metDamage;
    private long _offset;
    private long _end;
    private int _disposed;

    /// <inheritdoc/>
    public QueryResult Version => version;

    /// <inheritdoc/>
    public InnerKey? Key { get; set; }

    /// <summary>Opens one data row, whichever versions refer to it.</summary>
    public static ObjectReader OfData(ReadContext context, BucketRow bucket, DataRow data, WriteSession session)
    {
        var rows = new QueryResult { Bucket = bucket, Version = new() { Size = data.Size, DataId = data.DataId }, Data = data };
        return new ObjectReader(context, rows, session, session.BeginRead());
    }

    /// <inheritdoc/>
    public async Task StartAsync(long offset, long length, CancellationToken cancel)
    {
        (_started, _offset, _end) = (true, offset, offset + length);
        _permit = context.Beginnings.TryTake(1);
        _pieces = List(offset, small: _permit is null);
        PieceRead? read = await _pieces.NextAsync(cancel).ConfigureAwait(false);
        if (read is not null)
            _first = await read(cancel).ConfigureAwait(false);
    }

    /// <inheritdoc/>
    public async Task CopyToAsync(PipeWriter output, CancellationToken cancel)
    {
        if (!_started)
            throw new InvalidOperationException("StartAsync comes first.");
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancel, _age.Token);
        if (Interlocked.Exchange(ref _first, null) is not { } first)
            return;
        var paced = new PacedOutput(output, context.Hedge.Time, context.LargeSlices, ending.Token);
        try
        {
            bool quick = await paced.WriteAsync(first).ConfigureAwait(false) && _permit is not null;
            Interlocked.Exchange(ref _permit, null)?.Dispose();
            while (true)
            {
                // The list of the first piece goes on, with its streams. A slow client must not hold them.
                try
                {
                    using PieceList pieces = Interlocked.Exchange(ref _pieces, null)
                        ?? List(_offset + paced.Written, small: false);
                    if (quick && _offset + paced.Written < _end)
                        await StreamAsync(pieces, paced, ending.Token).ConfigureAwait(false);
                }
                catch (DeferredDecryptionException)
                {
                    // Read the rest again, and decrypt each shard as it arrives. That reports the damage and uses parity.
                    _metDamage = true;
                    continue;
                }

                await WaitForClientAsync(paced.SettleAsync()).ConfigureAwait(false);
                if (_offset + paced.Written == _end)
                    return;
                await TrickleAsync(paced, ending.Token).ConfigureAwait(false);
                quick = true;
            }
        }
        finally
        {
            // The caller may use the output for something else after this.
            await paced.EndAsync().ConfigureAwait(false);
        }
    }

    /// <inheritdoc/>
    public ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref _disposed, 1) != 0)
            return ValueTask.CompletedTask;
        Interlocked.Exchange(ref _first, null)?.Dispose();
        Interlocked.Exchange(ref _pieces, null)?.Dispose();
        Interlocked.Exchange(ref _permit, null)?.Dispose();
        _age.Dispose();
        session.EndRead(_read);
        return ValueTask.CompletedTask;
    }

    private async Task WaitForClientAsync(Task sending)
    {
        bool waits = !sending.IsCompleted;
        if (waits)
            session.SetPaused(_read, true);
        await sending.ConfigureAwait(false);
        if (waits)
            session.SetPaused(_read, false);
    }

    private PieceList List(long offset, bool small)
        => new(context, version, offset, _end - offset, small ? SmallPieceBytes : int.MaxValue, Key);

    // Writes large pieces until the end, or until the client is slow. It writes none if the gate has no permits for them.
    private async Task StreamAsync(PieceList pieces, PacedOutput paced, CancellationToken cancel)
    {
        using IDisposable? permits = context.Pieces.TryTake(pieces.ReadAhead);
        if (permits is null)
            return;
        if (pieces.ReadAhead == 1)
        {
            pieces.DefersDecryption = !_metDamage;
            await new PiecePrefetcher(context, pieces).CopyAsync(paced, cancel).ConfigureAwait(false);
            return;
        }

        using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        var ahead = new Queue<Task<IPiece>>(pieces.ReadAhead);
        try
        {
            do
            {
                cancel.ThrowIfCancellationRequested();
                while (ahead.Count < pieces.ReadAhead && await pieces.NextAsync(cancel).ConfigureAwait(false) is { } read)
                    ahead.Enqueue(read(ending.Token));
            }
            while (ahead.TryDequeue(out Task<IPiece>? next) && await paced.WriteAsync(await next.ConfigureAwait(false)).ConfigureAwait(false));
        }
        finally
        {
            // Drop pieces that were read ahead. Wait for their reads, because they use the readers of the list. CancelAsync would change the thread.
            ending.Cancel();
            foreach (Task<IPiece> unused in ahead)
                await PiecePrefetcher.DropAsync(unused).ConfigureAwait(false);
        }
    }

    // Writes small pieces and reads each only after the client has accepted the previous one, until the end, or until the client is fast.
    private async Task TrickleAsync(PacedOutput paced, CancellationToken cancel)
    {
        TimeProvider time = context.Hedge.Time;
        using PieceList pieces = List(_offset + paced.Written, small: true);
        (long since, long from) = (time.GetTimestamp(), paced.Written);
        while (await pieces.NextAsync(cancel).ConfigureAwait(false) is { } read)
        {
            await WaitForClientAsync(paced.WriteAsync(await read(cancel).ConfigureAwait(false))).ConfigureAwait(false);
            await WaitForClientAsync(paced.SettleAsync()).ConfigureAwait(false);
            if (paced.Written - from < QuickBytes)
                continue;
            if (time.GetElapsedTime(since) <= PacedOutput.PieceTime)
                return;
            (since, from) = (time.GetTimestamp(), paced.Written);
        }
    }
}
