namespace Predastore.Actors.Hosting;

/// <summary>
/// Limits a rate of bytes, requests or log lines. It starts full. Each call names the rate, because limits change while a node
/// runs; a rate of 0 is no bound. Thread-safe.
/// </summary>
public sealed class TokenBucket(TimeProvider time)
{
    private const double ShortBurstSeconds = 0.1;

    private readonly Lock _lock = new();
    private double _tokens = double.MaxValue;
    private long _filledAt = time.GetTimestamp();

    /// <summary>Takes tokens, and waits until those of earlier callers are paid.</summary>
    public Task TakeAsync(long tokens, double perSecond, CancellationToken cancel)
        => Take(tokens, perSecond) is { Ticks: > 0 } wait ? Task.Delay(wait, time, cancel) : Task.CompletedTask;

    /// <summary>Takes tokens, also on debt. So even a take larger than the burst passes, and later ones wait for it.</summary>
    /// <returns>The time until the debt of earlier takes is paid.</returns>
    public TimeSpan Take(long tokens, double perSecond, double burstSeconds = ShortBurstSeconds)
    {
        lock (_lock)
        {
            Fill(perSecond, burstSeconds * perSecond);
            if (perSecond == 0)
                return TimeSpan.Zero;
            TimeSpan wait = _tokens >= 0 ? TimeSpan.Zero : TimeSpan.FromSeconds(-_tokens / perSecond);
            _tokens -= tokens;
            return wait;
        }
    }

    /// <summary>Takes one token if there is one. The bucket saves up to <paramref name="burst"/> of them.</summary>
    public bool TryTake(double perSecond, double burst)
    {
        if (perSecond == 0)
            return true;
        lock (_lock)
        {
            Fill(perSecond, burst);
            if (_tokens < 1)
                return false;
            _tokens--;
            return true;
        }
    }

    private void Fill(double perSecond, double burst)
    {
        long now = time.GetTimestamp();
        _tokens = perSecond == 0 ? 0 : Math.Min(_tokens + (time.GetElapsedTime(_filledAt, now).TotalSeconds * perSecond), burst);
        _filledAt = now;
    }
}
