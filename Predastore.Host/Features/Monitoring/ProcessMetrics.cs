using System.Diagnostics.Metrics;
using Predastore.Host.Files;
using Predastore.Shards;
using Predastore.Shards.Metrics;

namespace Predastore.Host.Features.Monitoring;

/// <summary>What the runtime's own meter does not tell of the process.</summary>
internal sealed class ProcessMetrics : IDisposable
{
    private const string OpenFilesFolder = "/proc/self/fd";

    private readonly Meter _meter;

    public ProcessMetrics(NodeMeters meters)
    {
        _meter = meters.Create("Process");
        _meter.CreateObservableGauge(
            "predastore.process.open_files", CountOpen, null, "Files and sockets that the process has open. Only on Linux.");
        _meter.CreateObservableGauge(
            "predastore.process.open_files.limit", ReadLimit, null,
            "Limit on the open files and sockets of the process. Only on Linux.");
        _meter.CreateObservableCounter(
            "predastore.process.work", CountWork, null, "Metadata accesses, log bytes, bytes sent to other nodes, and syncs.");
    }

    public void Dispose() => _meter.Dispose();

    private static IEnumerable<Measurement<long>> CountWork()
        => WorkCounter.All.Select(work => new Measurement<long>(work.Total, new KeyValuePair<string, object?>("kind", work.Name)));

    private static IEnumerable<Measurement<int>> CountOpen() =>
        Directory.Exists(OpenFilesFolder) ? [new(Directory.EnumerateFileSystemEntries(OpenFilesFolder).Count())] : [];

    private static IEnumerable<Measurement<int>> ReadLimit() => OpenFiles.Limit() is { } limit ? [new(limit)] : [];
}
