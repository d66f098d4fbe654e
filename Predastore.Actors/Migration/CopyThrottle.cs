using Predastore.Actors.Hosting;
using Predastore.Actors.Metadata;

namespace Predastore.Actors.Migration;

/// <summary>
/// The bandwidth limit of the copy from one remote. Its buckets share it, and reads pass in their order. A change takes effect
/// within a second, also between the parts of an object that is being copied. Thread-safe.
/// </summary>
internal sealed class CopyThrottle(MigrationMetadata metadata, TimeProvider time)
{
    private static readonly TimeSpan LimitAgeMax = TimeSpan.FromSeconds(1);

    private readonly TokenBucket _tokens = new(time);
    private readonly Turns _reads = new();
    private volatile Limit _latest = new(0, 0);

    /// <summary>Takes the limit from a row that has just been read.</summary>
    public void Follow(MigrationRow migration) => _latest = new(migration.BytesPerSecond, time.GetTimestamp());

    /// <summary>Waits until the bytes may be read from the source. False if the migration has ended meanwhile.</summary>
    public async Task<bool> TryWaitAsync(BucketSource source, long bytes, CancellationToken cancel)
    {
        bool mayRead = false;
        await _reads.RunAsync(async () => mayRead = await TryPayAsync(source, bytes, cancel).ConfigureAwait(false), cancel)
            .ConfigureAwait(false);
        return mayRead;
    }

    private async Task<bool> TryPayAsync(BucketSource source, long bytes, CancellationToken cancel)
    {
        while (true)
        {
            if (time.GetElapsedTime(_latest.ReadAt) >= LimitAgeMax)
            {
                if (await metadata.FindAsync(source.Bucket.Name, cancel).ConfigureAwait(false)
                    is not { Phase: <= MigrationPhase.CutOver } current)
                    return false;
                Follow(current.Migration);
            }

            TimeSpan wait = TryTake(bytes, _latest.BytesPerSecond);
            if (wait == TimeSpan.Zero)
                return true;

            // A cancelled delay would continue on another thread, which a virtual clock cannot follow.
            TimeSpan delay = wait < LimitAgeMax ? wait + TimeSpan.FromMilliseconds(1) : LimitAgeMax;
            await Task.Delay(delay, time, CancellationToken.None).WaitAsync(cancel).ConfigureAwait(false);
        }
    }

    // Returns the time until earlier reads are paid for. Only if that is zero, the bytes have been counted.
    private TimeSpan TryTake(long bytes, ulong bytesPerSecond)
    {
        if (bytesPerSecond == 0)
            return TimeSpan.Zero;
        TimeSpan wait = _tokens.Take(0, bytesPerSecond);
        if (wait == TimeSpan.Zero)
            _tokens.Take(bytes, bytesPerSecond);
        return wait;
    }

    private sealed record Limit(ulong BytesPerSecond, long ReadAt);
}
