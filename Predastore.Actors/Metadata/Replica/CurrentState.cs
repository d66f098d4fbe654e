namespace Predastore.Actors.Metadata.Replica;

/// <summary>Holds the state that a <see cref="MetadataMachine"/> has open, and lends it to readers. Thread-safe.</summary>
internal sealed class CurrentState : IDisposable
{
    private readonly Lock _lock = new();
    private volatile StateLease? _lease;
    private volatile PinnedState? _pinned;

    /// <summary>It is not rented, so only the thread that opens and closes states may read its rows.</summary>
    /// <exception cref="StateClosedException">No state is open.</exception>
    public StateLease Lease => _lease ?? throw new StateClosedException();

    /// <summary>The state that was closed last. Readers may still hold it.</summary>
    public StateLease? Previous { get; set; }

    /// <inheritdoc cref="MetadataMachine.News"/>
    public MetadataNews? News => _lease?.Store.News;

    /// <inheritdoc cref="MetadataMachine.Pinned"/>
    public PinnedState? Pinned => _pinned;

    /// <summary>Keeps the state open until the caller returns it.</summary>
    /// <exception cref="StateClosedException">No state is open.</exception>
    public StateLease Rent()
    {
        lock (_lock)
        {
            Lease.Rent();
            return Lease;
        }
    }

    /// <summary>Puts another state in use, or none. Returns the former one, which the caller has to retire.</summary>
    public StateLease? Replace(StateLease? next)
    {
        StateLease? former;
        lock (_lock)
            (former, _lease) = (_lease, next);
        _pinned?.Dispose();
        return former;
    }

    /// <summary>Keeps the rows as they are now, for a comparison of the replicas.</summary>
    public void Pin(MetadataStore store)
    {
        lock (_lock)
        {
            // A batch that hung with its disk may end after the state was closed.
            if (_lease?.Store != store)
                return;
            _pinned?.Dispose();
            _pinned = new PinnedState(Lease);
        }
    }

    /// <summary>False if that state is no longer in use, or is already known to be damaged.</summary>
    public bool TryMarkDamaged(StateLease lease, string damage)
    {
        lock (_lock)
        {
            if (_lease != lease || lease.Damage is not null)
                return false;
            lease.Damage = damage;
            return true;
        }
    }

    /// <summary>The state closes once its last reader has returned it.</summary>
    public void Close()
    {
        StateLease? former = Replace(null);
        Previous = former ?? Previous;
        former?.Retire(static () => { });
    }

    public void Dispose() => Close();
}
