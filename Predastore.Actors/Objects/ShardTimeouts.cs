using Predastore.Actors.Client;

namespace Predastore.Actors.Objects;

/// <summary>
/// Times the disk calls of one upload attempt. A timeout is renewed, up to <see cref="UploadLimits.SpinUpMax"/>, while the upload
/// cannot do without the late disks, because they may be spinning up. A call over a broken link ends before its timeout.
/// Thread-safe; one call per shard at a time.
/// </summary>
internal sealed class ShardTimeouts(
    UploadPlan plan, ClusterView cluster, Func<uint, bool> usable, UploadLimits limits, CancellationToken cancel)
{
    private static readonly TimeSpan LinkInterval = TimeSpan.FromSeconds(1);

    private readonly Call?[] _calls = new Call?[plan.Geometry.Total];
    private readonly UploadLimits _limits = limits;

    /// <summary>The shards that must respond before a late one is given up. The default assumes a possible retry.</summary>
    public int Needed { get; set; } = Math.Min(plan.Geometry.K, plan.Geometry.Total - 1);

    /// <inheritdoc cref="Stores.IShardAccess.CheckLink"/>
    public Func<uint, bool> CheckLink { get; init; } = static _ => true;

    public Call Start(int shard, uint storageId, TimeSpan timeout) => _calls[shard] = new Call(this, storageId, timeout, cancel);

    /// <summary>Counts a shard as lost, until it starts again on a spare disk.</summary>
    public void NoteFailure(int shard) => _calls[shard]?.HasFailed = true;

    private bool NeedsLateDisks()
    {
        if (_calls.Count(call => call is not { HasFailed: true }) < Needed)
            return false;
        uint[] silent = [.. _calls.OfType<Call>().Where(call => call.HasFailed || call.IsLate).Select(call => call.StorageId)];
        uint[] responding = [.. _calls.Select((call, shard) => call?.StorageId ?? plan.Placement[shard]).Except(silent)];

        // Without enough durable shards the object is written again, on other disks.
        return responding.Length < Needed
            || (!UploadPlan.IsDurable(cluster, plan.Geometry.K, responding)
                && !cluster.Spread.AllowsUpload(cluster.Ring.Nodes.Keys.Except(silent).Where(usable)));
    }

    /// <summary>One open, write or commit. Dispose it when it has ended.</summary>
    internal sealed class Call : IDisposable
    {
        private readonly ShardTimeouts _owner;
        private readonly CancellationTokenSource _cancel;
        private readonly ITimer _timer;
        private readonly TimeSpan _timeout, _period;
        private readonly long _started;
        private int _periods;
        private volatile bool _ended, _isCutOff;

        public Call(ShardTimeouts owner, uint storageId, TimeSpan timeout, CancellationToken cancel)
        {
            (_owner, StorageId, _timeout, _started) = (owner, storageId, timeout, owner._limits.Time.GetTimestamp());
            _cancel = CancellationTokenSource.CreateLinkedTokenSource(cancel);
            _period = timeout < LinkInterval ? timeout : LinkInterval;
            _timer = owner._limits.Time.CreateTimer(static call => ((Call)call!).OnTimer(), this, _period, _period);
        }

        public uint StorageId { get; }

        public CancellationToken Token => _cancel.Token;

        public bool HasFailed { get; set; }

        // Half the timeout, because the calls of the shards do not begin at the same moment.
        public bool IsLate => !_ended && (_isCutOff || _owner._limits.Time.GetElapsedTime(_started) >= _timeout / 2);

        public void Dispose()
        {
            _ended = true;
            _timer.Dispose();
            _cancel.Dispose();
        }

        private void OnTimer()
        {
            if (_ended)
                return;
            TimeSpan waited = Interlocked.Increment(ref _periods) * _period;
            _isCutOff = !_owner.CheckLink(StorageId);
            bool isDue = _isCutOff || waited.Ticks % _timeout.Ticks < _period.Ticks;
            if (!isDue || (waited < _owner._limits.SpinUpMax && _owner.NeedsLateDisks()))
                return;
            try
            {
                HasFailed = true;
                _cancel.Cancel();
            }
            catch (ObjectDisposedException)
            {
                // The call has just ended.
            }
        }
    }
}
