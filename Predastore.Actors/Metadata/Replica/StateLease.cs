namespace Predastore.Actors.Metadata.Replica;

/// <summary>An open state with its users. It closes when it is retired and the last of them is done.</summary>
internal sealed class StateLease(string name, MetadataStore store)
{
    private readonly Lock _sync = new();
    private int _users = 1;
    private Action? _then;
    private volatile bool _isClosed;

    public string Name => name;

    public MetadataStore Store => store;

    public bool IsClosed => _isClosed;

    /// <summary>The first damage that was found in it, or null.</summary>
    public string? Damage { get; set; }

    public void Rent()
    {
        lock (_sync) _users++;
    }

    public void Retire(Action then)
    {
        lock (_sync) _then = then;
        Return();
    }

    public void Return()
    {
        lock (_sync)
        {
            if (--_users > 0) return;
        }

        store.Dispose();
        _isClosed = true;
        _then?.Invoke();
    }
}
