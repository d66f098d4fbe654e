namespace Predastore.Actors.Hosting;

/// <summary>Limits the lines of one source, so that an endless failure is reported without flooding the log. Thread-safe.</summary>
public sealed class LineBudget(TimeProvider time, int inMinute = LineBudget.LinesMax)
{
    /// <summary>Lines in a minute, unless the source has a number of its own.</summary>
    public const int LinesMax = 5;

    private readonly TokenBucket _lines = new(time);
    private int _dropped;

    /// <summary>Takes one line.</summary>
    /// <param name="dropped">If the line is taken: the lines that were refused since the last one.</param>
    /// <returns>False if it is to be dropped.</returns>
    public bool TryTake(out int dropped)
    {
        bool taken = _lines.TryTake(inMinute / 60.0, inMinute);
        dropped = taken ? Interlocked.Exchange(ref _dropped, 0) : Interlocked.Increment(ref _dropped);
        return taken;
    }
}
