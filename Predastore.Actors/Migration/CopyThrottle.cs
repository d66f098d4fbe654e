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

    /// <summary>Waits until the bytes may be read from the source.</summary>
    public Task WaitAsync(BucketSource source, long bytes, CancellationToken cancel) => _reads.RunAsync(
        async () =>
        {
            while (true)
            {
                if (time.GetElapsedTime(_latest.ReadAt) >= LimitAgeMax)
                {
                    // A migration that has ended no longer follows the limit of its remote, and must not lift it either.
                    if (await metadata.FindAsync(source.Bucket.Name, cancel).ConfigureAwait(false)
                        is not { Phase: <= MigrationPhase.CutOver } current)
                        return;
                    Follow(current.Migration);
                }

                TimeSpan wait = TryTake(bytes, _latest.BytesPerSecond);
                if (wait == TimeSpan.Zero)
                    return;

                // A cancelled delay would continue on another thread, which a virtual clock cannot follow.
                TimeSpan delay = wait < LimitAgeMax ? wait + TimeSpan.FromMilliseconds(1) : LimitAgeMax;
                await Task.Delay(delay, time, CancellationToken.None).WaitAsync(cancel).ConfigureAwait(false);
            }
        },
        cancel);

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
