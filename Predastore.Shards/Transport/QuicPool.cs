using System.Runtime.Versioning;

namespace Predastore.Shards.Transport;

/// <summary>The connections to one peer: long-lived ones, dialled when the earlier ones are busy. Thread-safe.</summary>
[SupportedOSPlatform("linux")]
[SupportedOSPlatform("macos")]
[SupportedOSPlatform("windows")]
internal sealed class QuicPool : IAsyncDisposable
{
    private readonly Lock _lock = new();
    private readonly Task<QuicLink>?[] _links;
    private readonly int[] _streams;
    private readonly StreamPermits _permits;
    private readonly DialBackoff _backoff;
    private readonly Peer _peer;
    private readonly ClusterTrust _trust;
    private readonly TransportOptions _options;
    private readonly IdleWatch _watch;
    private readonly CancellationToken _stop;

    public QuicPool(Peer peer, ClusterTrust trust, TransportOptions options, IdleWatch watch, CancellationToken stop)
    {
        _peer = peer;
        _trust = trust;
        _options = options;
        _watch = watch;
        _stop = stop;
        _links = new Task<QuicLink>?[options.QuicConnectionsPerPeer];
        _streams = new int[_links.Length];
        _permits = new StreamPermits(peer, options);
        _backoff = new DialBackoff(options);
    }

    public async ValueTask<ITransportStream> OpenAsync(CancellationToken cancel)
    {
        await _permits.TakeAsync(cancel).ConfigureAwait(false);
        uint slot = TakeSlot();
        try
        {
            (QuicLink link, bool dialled) = await EnterAsync(slot, cancel).ConfigureAwait(false);
            try
            {
                return await link.OpenEnteredAsync(Release, cancel).ConfigureAwait(false);
            }
            catch (TransportException) when (!dialled)
            {
                // The connection died while nobody used it. Nothing was written yet, so a new one can replace it.
                if (Forget(slot, link)) ForgetAll();
            }
            (link, _) = await EnterAsync(slot, cancel).ConfigureAwait(false);
            return await link.OpenEnteredAsync(Release, cancel).ConfigureAwait(false);
        }
        catch
        {
            Release();
            throw;
        }

        void Release()
        {
            lock (_lock) _streams[slot]--;
            _permits.Release();
        }
    }

    public async ValueTask DisposeAsync()
    {
        foreach (Task<QuicLink>? dial in _links)
            if (dial is { IsCompletedSuccessfully: true }) await (await dial.ConfigureAwait(false)).CloseAsync().ConfigureAwait(false);
    }

    // The connection with the fewest streams. A quiet one goes first, which shows whether it is dead or only has slow clients.
    private uint TakeSlot()
    {
        lock (_lock)
        {
            int slot = Array.FindIndex(_links, static dial => dial is { IsCompletedSuccessfully: true, Result.IsQuiet: true });
            if (slot < 0) slot = LeastBusy();
            _streams[slot]++;
            return (uint)slot;
        }
    }

    // Called under the lock. No exchange waits for an additional connection, or fails with it: a busy peer would look dead.
    private int LeastBusy()
    {
        int best = -1;
        for (int slot = 0; slot < _links.Length; slot++)
            if (_links[slot] is { IsCompletedSuccessfully: true } && (best < 0 || _streams[slot] < _streams[best])) best = slot;
        if (best < 0) return 0;
        int free = Array.FindIndex(_links, static dial => dial is null || dial.Exception is not null);
        if (_streams[best] > 0 && free >= 0 && !_backoff.IsOn) _links[free] = Task.Run(() => DialAsync(additional: true));
        return best;
    }

    // Otherwise requests would have to find out for each connection that it is dead. Running streams continue.
    public void ForgetAll(long silentSince = long.MaxValue)
    {
        for (uint slot = 0; slot < _links.Length; slot++)
            if (Volatile.Read(ref _links[slot]) is { IsCompletedSuccessfully: true } dial && dial.Result.HeardAt <= silentSince)
                Forget(slot, dial.Result);
    }

    private async Task<(QuicLink Link, bool Dialled)> EnterAsync(uint slot, CancellationToken cancel)
    {
        while (true)
        {
            Task<QuicLink>? dial;
            bool mine = false;
            lock (_lock)
            {
                dial = _links[slot];
                if (dial is null || dial.IsFaulted || dial.IsCanceled)
                {
                    _backoff.ThrowIfTooEarly(_peer);
                    // All waiting callers share this dial, so it must not end when the first of them gives up.
                    _links[slot] = dial = DialAsync(additional: false);
                    mine = true;
                }
            }
            QuicLink link = await dial.WaitAsync(cancel).ConfigureAwait(false);
            if (link.TryEnter()) return (link, mine);
            Forget(slot, link);
        }
    }

    // False if another caller was first.
    private bool Forget(uint slot, QuicLink link)
    {
        bool current;
        lock (_lock)
        {
            current = _links[slot] is { IsCompletedSuccessfully: true } dial && dial.Result == link;
            if (current) _links[slot] = null;
        }
        link.Retire();
        return current;
    }

    private async Task<QuicLink> DialAsync(bool additional)
    {
        long began = _options.Time.GetTimestamp();
        try
        {
            QuicLink link = await QuicLink.DialAsync(_peer, _trust, _options, _watch, _stop).ConfigureAwait(false);
            _backoff.Succeeded();
            return link;
        }
        catch (TransportException e)
        {
            _backoff.Failed(e.Message);
            if (!additional) ForgetAll(silentSince: began);
            throw;
        }
    }
}
