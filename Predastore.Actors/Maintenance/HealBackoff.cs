using Google.Protobuf;
using Predastore.Shards;
using Predastore.Shards.Caching;

namespace Predastore.Actors.Maintenance;

/// <summary>
/// Remembers rows whose heal has failed repeatedly, because more than M shards are missing or a node is away. They are tried less often, so that they
/// neither fill the log nor delay other rows. Thread-safe.
/// </summary>
internal sealed class HealBackoff(TimeProvider time)
{
    /// <summary>Failures in a row that cost nothing yet.</summary>
    public const int FailuresFree = 3;

    /// <summary>The longest pause.</summary>
    public static readonly TimeSpan PauseMax = TimeSpan.FromMinutes(2);

    private const int RowsMax = 8192;
    private static readonly TimeSpan PauseMin = TimeSpan.FromSeconds(5);

    private readonly Lock _lock = new();
    private readonly BoundedCache<ByteString, (int Failures, long Since)> _rows = new(RowsMax);

    /// <summary>True if the row should not be tried yet.</summary>
    public bool IsPaused(ByteString dataId)
        => _rows.TryGet(dataId, out (int Failures, long Since) row) && row.Failures >= FailuresFree
            && time.GetElapsedTime(row.Since) < PauseAfter(row.Failures);

    /// <summary>Notes how a heal of the row ended.</summary>
    public void Note(ByteString dataId, bool healed)
    {
        lock (_lock)
        {
            if (healed)
            {
                _rows.Remove(dataId);
                return;
            }

            _rows.Set(dataId, (_rows.TryGet(dataId, out (int Failures, long) row) ? row.Failures + 1 : 1, time.GetTimestamp()));
        }
    }

    private static TimeSpan PauseAfter(int failures) => ExponentialBackoff.Delay(failures - FailuresFree, PauseMin, PauseMax);
}
