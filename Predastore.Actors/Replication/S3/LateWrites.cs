using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;

namespace Predastore.Actors.Replication.S3;

/// <summary>
/// The keys for which a request with an unknown outcome may still reach a third-party S3 target. It would land on top of what has
/// been sent since, so such a key is checked again until the signature of that request has expired. Invariant: a new leader
/// finds each such key, either in the backlog, or in the row that was stored with its acknowledgement. Thread-safe.
/// </summary>
internal sealed class LateWrites(IObjectStore store, TimeProvider time)
{
    private const int KeysMax = 100_000, StreamsMax = 100_000, InheritedMax = 1024, ChecksAtOnce = 64, TombstonesMax = 16;

    // A signature is valid for 15 minutes, and the target's clock may be 15 minutes behind.
    private static readonly TimeSpan Validity = TimeSpan.FromMinutes(30), Interval = TimeSpan.FromSeconds(5);

    private readonly Lock _lock = new();
    private readonly Dictionary<ulong, StreamWatch> _streams = [];

    /// <summary>Call it before anything is sent, and before the stream takes more changes.</summary>
    /// <exception cref="ReplicationException">No further key could be watched.</exception>
    public async Task OpenAsync(ReplicationStreamRow stream, CancellationToken cancel)
    {
        StreamWatch watched;
        lock (_lock)
            watched = WatchOf(stream);
        if (!watched.IsLoaded)
            await LoadAsync(stream, watched, cancel).ConfigureAwait(false);
        await RemoveExpiredAsync(stream, watched, cancel).ConfigureAwait(false);
        if (watched.Keys.Count >= KeysMax)
        {
            throw new ReplicationException(
                ReplicationFaultKind.Unreachable,
                $"The target has not confirmed writes of {KeysMax:N0} keys. Replication continues within 30 minutes.");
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
            if (inherited.Count > 0 && stream.Inherited.Count < InheritedMax && stream.Inherited.Add(key.Key))
            {
                WatchedKey added = Add(key, inherited[0].Position, inherited.Exists(slot => slot.IsMarker));

                // The entry of a null version may have stood for an earlier one.
                added.IsOvertaken |= inherited.Exists(slot => slot.IsNullSlot && slot.Row.Backlog.First != slot.Row.Backlog.Last);
            }

            if (stream.Keys.GetValueOrDefault(key.Key)?.Row is not { } row)
                return;
            row.IsOvertaken |= slots.Any(slot => slot.Removed is not null || !slot.Position.Equals(row.Version));
            BacklogEntry[] tombstones =
            [
                .. row.Tombstones.Concat(slots.Where(slot => slot.Removed is not null).Select(slot => slot.Row.Backlog))
                    .Distinct().TakeLast(TombstonesMax),
            ];
            row.Tombstones.Clear();
            row.Tombstones.AddRange(tombstones);
        }
    }

    /// <summary>True if a recent write of this key has had an unknown outcome.</summary>
    public bool HasFailed(S3TargetKey key)
    {
        lock (_lock)
            return StreamOf(key).Keys.GetValueOrDefault(key.Key)?.Row.HasFailed == true;
    }

    /// <summary>What the first acknowledgement of a delivery must store; null for nothing.</summary>
    public WatchedKey? RowOf(S3TargetKey key)
    {
        lock (_lock)
            return store.FeatureLevel >= Feature.WatchedKeys ? StreamOf(key).Keys.GetValueOrDefault(key.Key)?.Row.Clone() : null;
    }

    /// <summary>The keys to check now, those that have waited longest first.</summary>
    public List<Watch> Due(ReplicationStreamRow stream)
    {
        lock (_lock)
        {
            StreamWatch watched = WatchOf(stream);
            if (!HasElapsed(watched.CheckedAt))
                return [];
            watched.CheckedAt = time.GetTimestamp();
            return [.. watched.Keys.Values.Where(one => one.Row.IsOvertaken).OrderBy(one => one.CheckedAt).Take(ChecksAtOnce)];
        }
    }

    private bool HasElapsed(long? since) => since is not { } at || time.GetElapsedTime(at) >= Interval;

    // The clock of the former leader may have been wrong, so each watch gets its whole time again.
    private async Task LoadAsync(ReplicationStreamRow stream, StreamWatch watched, CancellationToken cancel)
    {
        List<WatchedKey> rows = [];
        if (stream.Watched > 0)
        {
            var query = new Query { ListBacklog = new ListBacklog { Link = stream.Id, Watched = true } };
            await foreach (QueryResult page in store.PagesAsync(query, cancel).ConfigureAwait(false))
                rows.AddRange(page.Links?.Watched ?? []);
        }

        long now = time.GetTimestamp();
        lock (_lock)
        {
            rows.ForEach(row => watched.Keys.TryAdd(row.Key, new Watch(row) { At = now, CheckedAt = now }));
            watched.IsLoaded = true;
        }
    }

    private async Task RemoveExpiredAsync(ReplicationStreamRow stream, StreamWatch watched, CancellationToken cancel)
    {
        List<WatchedKey> expired;
        lock (_lock)
        {
            if (!HasElapsed(watched.ExpiredAt))
                return;
            watched.ExpiredAt = time.GetTimestamp();
            bool isFull = watched.Keys.Count >= KeysMax;
            expired = [.. watched.Keys.Values.Where(one => HasExpired(one) && (isFull || IsSettled(one)))
                .Select(one => new WatchedKey { Key = one.Row.Key, SentMs = one.Row.SentMs })];
        }

        foreach (List<WatchedKey> chunk in CommandSize.Split(expired))
        {
            var unwatch = new Command { ChangeLink = new ChangeLink { Link = stream.Id, Unwatch = { chunk } } };
            if (store.FeatureLevel >= Feature.WatchedKeys)
                await store.ExecuteAsync(unwatch, cancel).ConfigureAwait(false);
            lock (_lock)
            {
                foreach (WatchedKey row in chunk.Where(row => watched.Keys.GetValueOrDefault(row.Key)?.Row.SentMs == row.SentMs))
                    watched.Keys.Remove(row.Key);
            }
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

    private bool IsSettled(Watch watch) => !watch.Row.IsOvertaken || time.GetElapsedTime(watch.At, watch.CheckedAt) > Validity;

    private WatchedKey Add(S3TargetKey key, Position version, bool isDeletion)
    {
        Dictionary<string, Watch> keys = StreamOf(key).Keys;
        if (!keys.TryGetValue(key.Key, out Watch? watch))
            keys[key.Key] = watch = new(new WatchedKey { Key = key.Key, Version = version }) { CheckedAt = time.GetTimestamp() };
        (watch.At, watch.Row.SentMs) = (time.GetTimestamp(), Math.Max(watch.Row.SentMs + 1, key.Context.NowMs));
        watch.Row.MayDelete |= isDeletion;
        return watch.Row;
    }

    /// <summary>One watched key. Only the one delivery of that key may change it without the lock.</summary>
    internal sealed record Watch(WatchedKey Row)
    {
        /// <summary>The timestamp of the last request that may arrive late.</summary>
        public long At { get; set; }

        /// <summary>The timestamp at which the last complete check began.</summary>
        public long CheckedAt { get; set; }
    }

    private sealed record StreamWatch(ulong TakenBefore)
    {
        public Dictionary<string, Watch> Keys { get; } = new(StringComparer.Ordinal);

        public HashSet<string> Inherited { get; } = new(StringComparer.Ordinal);

        public bool IsLoaded { get; set; }

        public long? CheckedAt { get; set; }

        public long? ExpiredAt { get; set; }
    }
}
