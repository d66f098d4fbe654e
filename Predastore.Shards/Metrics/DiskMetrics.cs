using System.Collections.Concurrent;
using System.Diagnostics;
using System.Diagnostics.Metrics;
using Predastore.Shards.Disk;

namespace Predastore.Shards.Metrics;

/// <summary>How long the disks of a node take, and how often they fail. Thread-safe.</summary>
public sealed class DiskMetrics : IDisposable
{
    private readonly Meter _meter;
    private readonly Histogram<double> _durations;
    private readonly ConcurrentDictionary<uint, OfStorage> _storages = [];

    /// <summary>Makes the instruments.</summary>
    public DiskMetrics(NodeMeters meters)
    {
        _meter = meters.Create("Disks");
        _durations = _meter.CreateHistogram(
            "predastore.disk.io.duration", "s", "Time of one read, write or sync on a data disk.", null, DurationBounds.Disks);
        _meter.CreateObservableCounter(
            "predastore.disk.errors", () => _storages.Values.SelectMany(storage => storage.Errors()), null,
            "Failed reads, writes and syncs (io), writes rejected for lack of space (full), and corrupted shards (checksum).");
    }

    /// <summary>The instruments of one storage id, which may also be a disk of another node.</summary>
    public OfStorage For(uint storageId) => _storages.GetOrAdd(storageId, static (id, all) => new OfStorage(all, id), this);

    /// <inheritdoc/>
    public void Dispose() => _meter.Dispose();

    /// <summary>The instruments of one storage id, with labels that are made once.</summary>
    public sealed class OfStorage
    {
        private readonly DiskMetrics _all;
        private readonly KeyValuePair<string, object?> _storage;
        private readonly KeyValuePair<string, object?> _read = new("op", "read"), _write = new("op", "write"), _sync = new("op", "sync");
        private long _io, _full, _checksum;

        internal OfStorage(DiskMetrics all, uint storageId) => (_all, _storage) = (all, new("storage", storageId));

        /// <summary>The time now, or 0 while nobody listens.</summary>
        public long Begin() => _all._durations.Enabled ? Stopwatch.GetTimestamp() : 0;

        /// <summary>Ends a read.</summary>
        public void Read(long begun) => Took(begun, _read);

        /// <summary>Ends a write.</summary>
        public void Wrote(long begun) => Took(begun, _write);

        /// <summary>Ends a sync.</summary>
        public void Synced(long begun) => Took(begun, _sync);

        /// <summary>Counts an error of the disk.</summary>
        public void Failed(IOException error) => Interlocked.Increment(ref error is DiskFullException ? ref _full : ref _io);

        /// <summary>Counts a shard that is not what was written.</summary>
        public void FoundDamage() => Interlocked.Increment(ref _checksum);

        internal IEnumerable<Measurement<long>> Errors() =>
        [
            new(Volatile.Read(ref _io), _storage, new("kind", "io")),
            new(Volatile.Read(ref _full), _storage, new("kind", "full")),
            new(Volatile.Read(ref _checksum), _storage, new("kind", "checksum")),
        ];

        private void Took(long begun, KeyValuePair<string, object?> op)
        {
            if (begun != 0)
                _all._durations.Record(Stopwatch.GetElapsedTime(begun).TotalSeconds, _storage, op);
        }
    }
}
