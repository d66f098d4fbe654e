using Predastore.Host.Client;
using Predastore.Shards;

namespace Predastore.Host.Restores;

/// <summary>Prints the progress of <c>s3d restore object</c>. Only a long restore pays for counting the total.</summary>
internal sealed class ObjectRestoreProgress(TextWriter output, TimeProvider time, Func<Task<(long Versions, long Bytes)>> count)
{
    // For the estimate, the request for a version costs as much as this many bytes.
    private const double VersionCostBytes = 128 << 10;
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(30);

    private readonly long _started = time.GetTimestamp();
    private TimeSpan _printed;
    private (long Versions, long Bytes)? _total;
    private long _versions, _bytes;

    public async Task AddAsync(ulong size)
    {
        (_versions, _bytes) = (_versions + 1, _bytes + (long)size);
        TimeSpan elapsed = time.GetElapsedTime(_started);
        if (elapsed - _printed < Interval)
            return;
        _printed = elapsed;
        (long versions, long bytes) = _total ??= await count();
        double share = (_bytes + (_versions * VersionCostBytes)) / (bytes + (versions * VersionCostBytes));
        long seconds = (long)Math.Round((elapsed.TotalSeconds / share) - elapsed.TotalSeconds);
        output.WriteLine($"{_versions:N0} of {Plural.Count(versions, "version")} processed ({StatusTable.Bytes(_bytes)} of "
            + $"{StatusTable.Bytes(bytes)}), about {DurationText.Format(seconds)} left.");
    }
}
