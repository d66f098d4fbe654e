using Predastore.Actors.Metadata;

namespace Predastore.Actors.Replication.S3;

/// <summary>
/// The keys for which a request with an unknown outcome may still reach a third-party S3 target. It would land on top of what has
/// been sent since, so such a key is checked again until the signature of that request has expired. Thread-safe.
/// </summary>
internal sealed class LateWrites(TimeProvider time)
{
    private const int KeysMax = 100_000, StreamsMax = 100_000, InheritedMax = 1024, ChecksAtOnce = 64, TombstonesMax = 16;

    // A signature is valid for 15 minutes, and the target's clock may be 15 minutes behind.
    private static readonly TimeSpan Validity = TimeSpan.FromMinutes(30), Interval = TimeSpan.FromSeconds(5);

    private readonly Lock _lock = new();
    private readonly Dictionary<ulong, StreamWatch> _streams = [];

    /// <summary>Call it before anything is sent, and before the stream takes more changes.</summary>
    /// <exception cref="ReplicationException">No further key could be watched.</exception>
    public void Open(ReplicationStreamRow stream)
    {
        lock (_lock)
        {
            StreamWatch watched = WatchOf(stream);
            if (watched.Keys.Count < KeysMax)
                return;
            RemoveExpired(watched, one => true);
            if (watched.Keys.Count >= KeysMax)
            {
                throw new ReplicationException(
                    ReplicationFaultKind.Unreachable,
                    $"The target has not confirmed writes of {KeysMax:N0} keys. Replication continues within 30 minutes.");
            }
        }
    }

    /// <summary>A write or a deletion of this version has ended without a response that tells its outcome.</summary>
    public void OnUnknownOutcome(S3TargetKey key, Position version, bool isDeletion)
    {
        lock (_lock)
            Add(key, version, isDeletion).HasFailed = true;
    }

    /// <summary>Call it before these slots of a key are sent.</summary>
    public void OnSending(S3TargetKey key, IReadOnlyList<VersionSlot> slots)
    {
        lock (_lock)
        {
            // A former leader may have been sending the oldest entries that it had taken.
            StreamWatch stream = StreamOf(key);
            List<VersionSlot> inherited = [.. slots.Where(slot => slot.Row.Backlog?.First <= stream.TakenBefore)];
            if (inherited.Count > 0 && stream.Inherited < InheritedMax && !stream.Keys.ContainsKey(key.Key))
            {
                stream.Inherited++;
                Watch added = Add(key, inherited[0].Position, inherited.Exists(slot => slot.IsMarker));

                // The entry of a null version may have stood for an earlier one.
                added.IsOvertaken = inherited.Exists(slot => slot.IsNullSlot && slot.Row.Backlog.First != slot.Row.Backlog.Last);
            }

            if (!stream.Keys.TryGetValue(key.Key, out Watch? watch))
                return;
            watch.IsOvertaken |= slots.Any(slot => slot.Removed is not null || !slot.Position.Equals(watch.Version));
            watch.Tombstones =
            [
                .. watch.Tombstones.Concat(slots.Where(slot => slot.Removed is not null).Select(slot => slot.Row.Backlog))
                    .Distinct().TakeLast(TombstonesMax),
            ];
        }
    }

    /// <summary>True if a recent write of this key has had an unknown outcome.</summary>
    public bool HasFailed(S3TargetKey key)
    {
        lock (_lock)
            return StreamOf(key).Keys.GetValueOrDefault(key.Key)?.HasFailed == true;
    }

    /// <summary>The keys to check now, those that have waited longest first.</summary>
    public List<(string Key, Watch Watch)> Due(ReplicationStreamRow stream)
    {
        lock (_lock)
        {
            StreamWatch watched = WatchOf(stream);
            if (watched.CheckedAt is { } at && time.GetElapsedTime(at) < Interval)
                return [];
            watched.CheckedAt = time.GetTimestamp();
            RemoveExpired(watched, one => !one.IsOvertaken || time.GetElapsedTime(one.At, one.CheckedAt) > Validity);
            return [.. watched.Keys.Where(one => one.Value.IsOvertaken).OrderBy(one => one.Value.CheckedAt).Take(ChecksAtOnce)
                .Select(one => (one.Key, one.Value))];
        }
    }

    private StreamWatch StreamOf(S3TargetKey key) => WatchOf(key.Context.View.Stream);

    private StreamWatch WatchOf(ReplicationStreamRow stream)
    {
        if (_streams.TryGetValue(stream.Id, out StreamWatch? known))
            return known;

        // Nothing reports the end of a stream.
        if (_streams.Count >= StreamsMax)
        {
            foreach ((ulong id, _) in _streams.Where(one => one.Value.Keys.Values.All(HasExpired)))
                _streams.Remove(id);
        }

        return _streams[stream.Id] = new StreamWatch(stream.Taken);
    }

    private bool HasExpired(Watch watch) => time.GetElapsedTime(watch.At) > Validity;

    private Watch Add(S3TargetKey key, Position version, bool isDeletion)
    {
        Dictionary<string, Watch> keys = StreamOf(key).Keys;
        if (!keys.TryGetValue(key.Key, out Watch? watch))
            keys[key.Key] = watch = new Watch(version) { CheckedAt = time.GetTimestamp() };
        watch.At = time.GetTimestamp();
        watch.MayDelete |= isDeletion;
        return watch;
    }

    private void RemoveExpired(StreamWatch stream, Func<Watch, bool> isSettled)
    {
        foreach ((string key, _) in stream.Keys.Where(one => HasExpired(one.Value) && isSettled(one.Value)))
            stream.Keys.Remove(key);
    }

    /// <param name="Version">The first version that may arrive late.</param>
    internal sealed record Watch(Position Version)
    {
        /// <summary>The timestamp of the last request that may arrive late.</summary>
        public long At { get; set; }

        /// <summary>The timestamp at which the last complete check began.</summary>
        public long CheckedAt { get; set; }

        /// <summary>False if only a former leader may have such a request under way.</summary>
        public bool HasFailed { get; set; }

        /// <summary>True if one of these requests deletes the current object.</summary>
        public bool MayDelete { get; set; }

        /// <summary>True once another state of the key has been sent. Until then a late request is a mere duplicate.</summary>
        public bool IsOvertaken { get; set; }

        /// <summary>The entries of the permanent deletions that have been sent since.</summary>
        public IReadOnlyList<BacklogEntry> Tombstones { get; set; } = [];
    }

    private sealed record StreamWatch(ulong TakenBefore)
    {
        public Dictionary<string, Watch> Keys { get; } = new(StringComparer.Ordinal);

        public int Inherited { get; set; }

        public long? CheckedAt { get; set; }
    }
}
