using Predastore.Actors.Hosting;

namespace Predastore.Actors.Maintenance;

/// <summary>
/// Slows down the background work of a node while the cluster serves requests. One token bucket limits the bytes, and one gate the rows at a time.
/// While requests are served, the work also rests after every row, in proportion to the time that the row took, because it shares the cores with
/// them. Thread-safe.
/// </summary>
/// <param name="settings">Rates.</param>
/// <param name="busy">True while a gate serves requests.</param>
/// <param name="time">Clock of the rates.</param>
internal sealed class MaintenancePace(MaintenanceSettings settings, Func<bool> busy, TimeProvider time)
{
    private static readonly TimeSpan LookInterval = TimeSpan.FromMilliseconds(50);

    private static readonly TimeSpan ActiveFor = TimeSpan.FromSeconds(5);

    // A row of many bytes is slowed down by their rate instead.
    private static readonly TimeSpan RestMax = TimeSpan.FromSeconds(2);

    private readonly TokenBucket _bytes = new(time);
    private long _restSince = time.GetTimestamp();
    private long _restTicks;
    private long _entered = time.GetTimestamp();
    private int _rows;

    /// <summary>True while requests are served.</summary>
    public bool IsBusy => busy();

    /// <summary>The rate in force, in bytes a second; 0 is no bound.</summary>
    public long BytesPerSecond => busy() ? settings.BytesPerSecondBusy : settings.BytesPerSecondIdle;

    /// <summary>Rows being worked on.</summary>
    public int Rows => Volatile.Read(ref _rows);

    /// <summary>True while rows are worked on, and for a moment after the last one.</summary>
    public bool IsActive => Rows > 0 || time.GetElapsedTime(Interlocked.Read(ref _entered)) < ActiveFor;

    /// <summary>Waits until some bytes may be read or written.</summary>
    public Task TakeAsync(long bytes, CancellationToken cancel) => _bytes.TakeAsync(bytes, BytesPerSecond, cancel);

    /// <summary>Waits until a row may be worked on; dispose the result when it is done.</summary>
    public async Task<IDisposable> EnterAsync(CancellationToken cancel)
    {
        Interlocked.Exchange(ref _entered, time.GetTimestamp());
        while (!TryEnter())
            await Task.Delay(LookInterval, time, cancel).ConfigureAwait(false);
        return new Row(this, time.GetTimestamp());
    }

    private bool TryEnter()
    {
        bool isBusy = busy();
        if (isBusy && time.GetElapsedTime(Interlocked.Read(ref _restSince)).Ticks < Interlocked.Read(ref _restTicks))
            return false;
        int rows = Volatile.Read(ref _rows);
        int most = Math.Max(1, isBusy ? settings.RowsAtOnceBusy : settings.RowsAtOnceIdle);
        return rows < most && Interlocked.CompareExchange(ref _rows, rows + 1, rows) == rows;
    }

    private void Leave(long entered)
    {
        TimeSpan rest = time.GetElapsedTime(entered) * settings.RestBusy;
        Interlocked.Exchange(ref _restTicks, (rest < RestMax ? rest : RestMax).Ticks);
        Interlocked.Exchange(ref _restSince, time.GetTimestamp());
        Interlocked.Decrement(ref _rows);
    }

    private sealed class Row(MaintenancePace pace, long entered) : IDisposable
    {
        private int _left;

        public void Dispose()
        {
            if (Interlocked.Exchange(ref _left, 1) == 0)
                pace.Leave(entered);
        }
    }
}
