using Predastore.Actors.Hosting;
using Predastore.Actors.Metadata;

namespace Predastore.Actors.Migration;

/// <summary>
/// The bandwidth limit of the copy. All buckets of a remote share one. A change takes effect within a second, also between the
/// parts of an object that is being copied. Thread-safe.
/// </summary>
internal sealed class CopyThrottle(MigrationMetadata metadata, TimeProvider time)
{
    private static readonly TimeSpan LimitAgeMax = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private readonly Dictionary<string, TokenBucket> _remotes = [];
    private Limit _latest = new(0, 0);

    /// <summary>Takes the limit from a row that has just been read. The copy works on one migration at a time.</summary>
    public void Follow(MigrationRow? migration) => _latest =
        new(migration is { Move.Phase: <= MigrationPhase.CutOver } ? migration.BytesPerSecond : 0, time.GetTimestamp());

    /// <summary>Waits until the bytes may be read from the source.</summary>
    public async Task WaitAsync(BucketSource source, long bytes, CancellationToken cancel)
    {
        while (true)
        {
            if (time.GetElapsedTime(_latest.ReadAt) >= LimitAgeMax)
                Follow((await metadata.FindAsync(source.Bucket.Name, cancel).ConfigureAwait(false))?.Migration);
            TimeSpan wait = TryTake(source.Migration.Move.Remote, bytes, _latest.BytesPerSecond);
            if (wait == TimeSpan.Zero)
                return;
            await Task.Delay(wait < LimitAgeMax ? wait + TimeSpan.FromMilliseconds(1) : LimitAgeMax, time, cancel)
                .ConfigureAwait(false);
        }
    }

    // Returns the time until earlier reads are paid for. Only if that is zero, the bytes have been counted.
    private TimeSpan TryTake(string remote, long bytes, ulong bytesPerSecond)
    {
        if (bytesPerSecond == 0)
            return TimeSpan.Zero;
        lock (_lock)
        {
            if (!_remotes.TryGetValue(remote, out TokenBucket? tokens))
                _remotes[remote] = tokens = new TokenBucket(time);
            TimeSpan wait = tokens.Take(0, bytesPerSecond);
            if (wait == TimeSpan.Zero)
                tokens.Take(bytes, bytesPerSecond);
            return wait;
        }
    }

    private sealed record Limit(ulong BytesPerSecond, long ReadAt);
}
