namespace Predastore.Shards.Disk;

/// <summary>
/// Repeats a periodic read only if the <see cref="FileStamp"/> has changed. The kernel may evict any page, so each read may wake
/// a sleeping drive. The result must not decide what is written, deleted or acknowledged. Thread-safe.
/// </summary>
public sealed class PolledRead<T>
{
    private volatile Result? _last;

    public T Get(ulong? stamp, Func<T> read)
    {
        if (stamp is not null && _last is { } last && last.Stamp == stamp)
            return last.Value;
        _last = null;
        return (_last = new Result(stamp, read())).Value;
    }

    private sealed record Result(ulong? Stamp, T Value);
}
