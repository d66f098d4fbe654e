using Predastore.Actors.Stores;
using Predastore.Shards.Protocol;

namespace Predastore.Actors.Objects;

/// <summary>
/// The rest of a download on one shard, as one request. Reads take their turns, so that one that is late costs no connection.
/// After a read has failed, the next one asks again from its own offset. One caller at a time.
/// </summary>
/// <param name="shards">Shards wherever they are.</param>
/// <param name="range">The sealed bytes of all reads together.</param>
/// <param name="permit">Is given back when the request has ended.</param>
internal sealed class ShardStream(IShardAccess shards, GetShardRequest range, IDisposable? permit)
{
    private Task _turn = Task.CompletedTask;
    private IShardRange? _open;
    private IPlainRange? _plain;
    private volatile bool _distrustsPlain;
    private long _next = range.Offset;

    /// <summary>True once a read has begun. Later ones say nothing about how soon a node answers a request.</summary>
    public bool HasBegun => _next > range.Offset;

    /// <summary>True if the next read of this stream gets the bytes at that place.</summary>
    public bool StandsAt(uint storageId, long offset) => (storageId, offset) == (range.StorageId, _next);

    /// <summary>Says that bytes of the plain connection did not open. Later reads use TLS or QUIC.</summary>
    public void DistrustPlain() => _distrustsPlain = true;

    /// <summary>Fills the destination with the next bytes, after the reads that began before.</summary>
    /// <returns>True if they came over a plain connection, where the network may have changed them.</returns>
    public async ValueTask<bool> ReadAsync(Memory<byte> destination, CancellationToken cancel)
    {
        var done = new TaskCompletionSource(AnswerOptions.Current);
        (Task before, long offset) = (_turn, _next);
        (_turn, _next) = (done.Task, offset + destination.Length);
        await before.ConfigureAwait(false);
        try
        {
            cancel.ThrowIfCancellationRequested();
            GetShardRequest rest = range with { Offset = offset, Length = range.Offset + range.Length - offset };
            if (await TryReadPlainAsync(rest, destination, cancel).ConfigureAwait(false))
                return true;
            _open ??= await shards.OpenAsync(rest.StorageId, rest.Key, rest.Offset, rest.Length, cancel).ConfigureAwait(false);
            await _open.ReadAsync(destination, cancel).ConfigureAwait(false);
            return false;
        }
        catch
        {
            await CloseAsync().ConfigureAwait(false);
            throw;
        }
        finally
        {
            done.SetResult();
        }
    }

    /// <summary>Ends the request after the reads that have begun. Call this once.</summary>
    public async Task EndAsync()
    {
        using (permit)
        {
            await _turn.ConfigureAwait(false);
            await CloseAsync().ConfigureAwait(false);
        }
    }

    private async ValueTask<bool> TryReadPlainAsync(GetShardRequest rest, Memory<byte> destination, CancellationToken cancel)
    {
        if (!_distrustsPlain && (_plain ??= await shards.TryOpenPlainAsync(rest, cancel).ConfigureAwait(false)) is { } plain
            && await plain.TryReadAsync(destination, cancel).ConfigureAwait(false))
            return true;
        _distrustsPlain = true;
        Interlocked.Exchange(ref _plain, null)?.Dispose();
        return false;
    }

    private ValueTask CloseAsync()
    {
        Interlocked.Exchange(ref _plain, null)?.Dispose();
        return Interlocked.Exchange(ref _open, null)?.DisposeAsync() ?? default;
    }
}
