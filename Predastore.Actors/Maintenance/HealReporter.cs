using System.Collections.Concurrent;
using System.Threading.Channels;
using Google.Protobuf;
using Microsoft.Extensions.Logging;
using Predastore.Actors.Client;
using Predastore.Actors.Hosting;
using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;

namespace Predastore.Actors.Maintenance;

/// <summary>
/// Logs the bad shards that reads have found, and queues them for healing. The queue keeps a shard only if its row still names that disk. If too many
/// are waiting, a report is dropped, and the next read finds the shard again. Thread-safe.
/// </summary>
internal sealed class HealReporter : IAsyncDisposable
{
    private const int WaitingMax = 1024;

    private readonly Proposer _proposer;
    private readonly ILogger _log;
    private readonly Channel<ShardFault> _faults = Channel.CreateBounded<ShardFault>(
        new BoundedChannelOptions(WaitingMax) { SingleReader = true });
    private readonly ConcurrentDictionary<(ByteString Data, int Shard), bool> _known = [];
    private readonly CancellationTokenSource _stopping = new();
    private readonly Task _running;

    public HealReporter(Proposer proposer, ILogger log, BackgroundJobs? jobs = null)
    {
        (_proposer, _log) = (proposer, log);
        jobs ??= new BackgroundJobs(log, TimeProvider.System);
        _running = jobs.RunAsync(Job.Loop("report of bad shards", JobEffects.None, _ => RunAsync()), _stopping.Token);
    }

    /// <inheritdoc cref="MaintenanceParts.Corrupted"/>
    public Func<DataRow, int, CancellationToken, Task>? Corrupted { get; init; }

    /// <summary>Takes a fault; never blocks.</summary>
    public void Report(ShardFault fault)
    {
        // A long read reports a damaged shard with every batch, so keep only the first report.
        if (_known.TryAdd((fault.Row.DataId, fault.Shard), true) && !_faults.Writer.TryWrite(fault))
            _known.TryRemove((fault.Row.DataId, fault.Shard), out _);
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync().ConfigureAwait(false);
        await _running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _stopping.Dispose();
    }

    private async Task RunAsync()
    {
        await foreach (ShardFault fault in _faults.Reader.ReadAllAsync(_stopping.Token).ConfigureAwait(false))
        {
            Log.Fault(_log, fault.ToString());
            try
            {
                if (fault.Damaged && Corrupted is { } report)
                    await report(fault.Row, fault.Shard, _stopping.Token).ConfigureAwait(false);
                var queue = new QueueHeal { DataId = fault.Row.DataId, Reason = fault.Damaged ? "damaged" : "missing" };
                queue.Places.Add(new ShardPlace { Shard = (uint)fault.Shard, StorageId = fault.StorageId });
                await _proposer.RunAsync(new Command { QueueHeal = queue }, _stopping.Token).ConfigureAwait(false);
            }
            catch (StoreException)
            {
                // Ignore the error, because the next read reports the shard again.
            }
            finally
            {
                _known.TryRemove((fault.Row.DataId, fault.Shard), out _);
            }
        }
    }
}
