using System.Diagnostics.Metrics;
using Predastore.Shards.Disk;
using Predastore.Shards.Metrics;
using Predastore.Testing.Disk;
using Xunit;

namespace Predastore.Shards.Tests.Disk;

/// <summary>A monitored disk does what every disk does while somebody listens, and counts it.</summary>
public sealed class MonitoredDiskSpecs : DiskConformance, IDisposable
{
    private readonly MemoryDisk _memory = new();
    private readonly FaultDisk _faults;
    private readonly DiskMetrics _metrics;
    private readonly MeterListener _listener = new();
    private readonly List<string> _timed = [];
    private readonly Dictionary<string, long> _errors = [];

    public MonitoredDiskSpecs()
    {
        _memory.CreateDirectory("/root");
        _memory.SyncDirectory("/");
        _faults = new FaultDisk(_memory);
        var meters = new NodeMeters();
        _metrics = new DiskMetrics(meters);
        var disk = new MonitoredDisk(_faults);
        disk.Attach(Root, new DiskMonitor(_metrics.For(7), new DiskThreads(7, TimeProvider.System)));
        Disk = disk;
        _listener.InstrumentPublished = (instrument, listener) =>
        {
            if (instrument.Meter.Scope == meters)
                listener.EnableMeasurementEvents(instrument);
        };
        _listener.SetMeasurementEventCallback<double>((_, _, tags, _) => _timed.Add($"{tags[0].Value} {tags[1].Value}"));
        _listener.SetMeasurementEventCallback<long>((_, value, tags, _) => _errors[$"{tags[0].Value} {tags[1].Value}"] = value);
        _listener.Start();
    }

    protected override IDisk Disk { get; }

    protected override string Root => "/root";

    public void Dispose()
    {
        _listener.Dispose();
        _metrics.Dispose();
    }

    [Fact]
    public async Task Reads_writes_and_syncs_should_be_timed()
    {
        using IDiskFile file = Disk.Open("/root/a", DiskOpenMode.CreateNew);
        file.Write(0, [1]);
        file.WriteDirect(1, [2]);
        file.Sync();
        file.Read(0, new byte[2]);
        await file.ReadAsync(0, new byte[2]);

        Assert.Equal(["7 write", "7 write", "7 sync", "7 read", "7 read"], _timed);
    }

    [Fact]
    public async Task Errors_should_be_counted_by_kind()
    {
        using IDiskFile file = Disk.Open("/root/a", DiskOpenMode.CreateNew);
        _faults.Fault = call => call.Kind == DiskCallKind.Allocate ? new DiskFullException("full") : new IOException("broken");

        Assert.Throws<DiskFullException>(() => file.Allocate(0, 10));
        Assert.Throws<IOException>(file.Sync);
        await Assert.ThrowsAsync<IOException>(async () => await file.ReadAsync(0, new byte[1]));
        _metrics.For(8).FoundDamage();
        _listener.RecordObservableInstruments();

        Assert.Equal((2, 1, 0, 1), (_errors["7 io"], _errors["7 full"], _errors["7 checksum"], _errors["8 checksum"]));
        Assert.Empty(_timed);
    }

    [Fact]
    public async Task Read_should_ask_the_disk_only_for_what_is_not_cached()
    {
        var monitor = new DiskMonitor(_metrics.For(7), new DiskThreads(7, TimeProvider.System));
        using var file = new MonitoredFile(new PartlyCachedFile(), "/root/a", monitor);
        byte[] read = new byte[4];

        Assert.Equal(4, await file.ReadAsync(10, read));
        Assert.Equal([10, 11, 11, 11], read);
    }

    // One byte of each read is cached. Each byte tells the offset of the call that read it.
    private sealed class PartlyCachedFile : IDiskFile
    {
        public long Length => byte.MaxValue;

        public int ReadCached(long offset, Span<byte> buffer) => Read(offset, buffer[..1]);

        public int Read(long offset, Span<byte> buffer)
        {
            buffer.Fill((byte)offset);
            return buffer.Length;
        }

        public ValueTask<int> ReadAsync(long offset, Memory<byte> buffer, CancellationToken cancel = default)
            => throw new NotSupportedException();

        public void Write(long offset, ReadOnlySpan<byte> bytes) => throw new NotSupportedException();

        public void Allocate(long offset, long length) => throw new NotSupportedException();

        public bool PunchHole(long offset, long length) => throw new NotSupportedException();

        public void SetLength(long length) => throw new NotSupportedException();

        public void Sync() => throw new NotSupportedException();

        public void Dispose()
        {
        }
    }
}
