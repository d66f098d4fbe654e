namespace Predastore.Actors.Rewind;

/// <summary>Estimates what clients will write next, from the growth of the stored bytes. Not thread-safe.</summary>
internal sealed class WriteRate
{
    private const long PeriodMs = 10_000, IntervalMsMin = 1000;

    private readonly RecentSum _data = new(PeriodMs), _metadata = new(PeriodMs);
    private Footprint? _stored;
    private long _storedMs;

    /// <summary>As much as in the ten seconds before, if the clients have kept that up. One upload announces no other.</summary>
    public Footprint Expected(Footprint stored, long uptimeMs)
    {
        Footprint written = stored.Plus((_stored ?? stored).Times(-1));
        double intervals = (double)PeriodMs / Math.Max(IntervalMsMin, uptimeMs - _storedMs);
        (_stored, _storedMs) = (stored, uptimeMs);
        return new(Of(_data, Math.Max(0, written.DataBytes)), Of(_metadata, Math.Max(0, written.MetadataBytes)));

        double Of(RecentSum recent, double bytes)
        {
            double before = recent.At(uptimeMs);
            recent.Add(bytes * Math.Min(1, intervals), uptimeMs);
            return Math.Min(before, bytes * intervals);
        }
    }

    /// <summary>Measures from here on: after an eviction, which would hide writes, or with null from the next call.</summary>
    public void Restart(Footprint? stored) => _stored = stored;
}
