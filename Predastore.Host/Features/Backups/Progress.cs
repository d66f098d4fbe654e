namespace Predastore.Host.Features.Backups;

/// <summary>Says now and then how far a long copy is.</summary>
internal sealed class Progress(TextWriter output, TimeProvider time, string verb = "copied")
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(30);

    private long _toldAt = time.GetTimestamp();

    public void Tell(long done, long total)
    {
        if (time.GetElapsedTime(_toldAt) < Interval)
            return;
        _toldAt = time.GetTimestamp();
        output.WriteLine($"{Math.Min(99, done * 100 / Math.Max(1, total))} % of the data is {verb}.");
    }
}
