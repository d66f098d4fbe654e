using Predastore.Actors.Metadata;
using Predastore.Actors.Replication;
using Xunit;
using Xunit.Abstractions;

namespace Predastore.Simulation.Tests.Replication;

/// <summary>Replication lag under steady writes, in virtual time and without faults.</summary>
[Collection("seeds")]
public sealed class ReplicationLagSpecs(ITestOutputHelper output)
{
    [Fact]
    [Trait("Tier", "CI")]
    public void Slow_heartbeat_should_not_delay_the_writes_of_a_busy_stream()
    {
        long[] usual = LagsMs(heartbeatDelayMs: 0), slow = LagsMs(heartbeatDelayMs: 3_000);

        Assert.InRange(slow[^1], 1, usual[^1] + 500);
    }

    // A token exchange takes about 300 ms in the simulation. A write waits for the rest of the running one, and for its own.
    [Fact]
    public void Rollback_check_should_delay_a_write_by_less_than_two_token_exchanges()
    {
        long[] without = LagsMs(heartbeatDelayMs: 0, checksRollback: false), with = LagsMs(heartbeatDelayMs: 0);

        Assert.InRange(with[with.Length / 2] - without[without.Length / 2], 1, 600);
    }

    private long[] LagsMs(int heartbeatDelayMs, bool checksRollback = true)
    {
        long[] lags = [];
        SeedRunner.Run(() =>
        {
            using var clusters = new SteadyWrites(heartbeatDelayMs, checksRollback);
            lags = clusters.Measure();
        });
        output.WriteLine(
            $"check {checksRollback}, delay {heartbeatDelayMs}: median {lags[lags.Length / 2]} ms, max {lags[^1]} ms");
        return lags;
    }

    private sealed class SteadyWrites(int heartbeatDelayMs, bool checksRollback) : TwoClusters(
        new ReplicationSettings(1, Sites: false, [], 0, 0, 0))
    {
        private const string Bucket = "data", KeyId = ReplicationKeyRow.IdPrefix + "00000000000000000001";
        private const int WriteIntervalMs = 20, WarmUpWrites = 300, Writes = 1_000;

        private readonly Dictionary<string, long> _writtenAt = [], _arrivedAt = [];

        /// <summary>The lag of each write after the warm-up, in ascending order.</summary>
        public long[] Measure()
        {
            Start();
            for (int write = 0; write < Writes; write++)
            {
                string key = $"k{write}";
                var put = new PutVersion
                {
                    Bucket = Bucket,
                    Version = new VersionRow { Key = key, Etag = "e", Owner = SimClient.Owner },
                };
                East.Must(East.Bytes.With(put, East.Rows.Bucket(Bucket)!, [1]));
                if (write >= WarmUpWrites)
                    _writtenAt[key] = World.Clock.Now;
                World.Run(WriteIntervalMs);
            }

            Finish();
            return [.. _writtenAt.Select(write => _arrivedAt[write.Key] - write.Value).Order()];
        }

        protected override void Start()
        {
            West.Must(new Command { PutLinkKey = new ReplicationKeyRow { Id = KeyId, Name = "east", Buckets = { Bucket } } });
            var allowed = new RemoteAllowance { Account = SimClient.Owner, Pattern = "*" };
            East.Must(new Command { PutRemote = new RemoteRow { Name = "west", KeyId = KeyId, Allows = { allowed } } });
            foreach (SimCluster cluster in Both)
                new SimClient(World, cluster).Make(Bucket, Versioning.Enabled, false);
            var rule = new BucketLink { Remote = "west", Target = Bucket, Rules = { new ReplicationFilter() } };
            East.Must(new Command { UpdateBucket = new UpdateBucket { Name = Bucket, Links = new() { Items = { rule } } } });
            West.Observe = applied =>
            {
                foreach (SlotChange change in applied.Changes)
                    _arrivedAt.TryAdd(change.After.Row.Key, World.Clock.Now);
            };
            East.Jobs = node => [SenderOf(node, target => TargetOf(node, target)).Job];
            East.Lead();
        }

        protected override void Finish() => World.Run(60_000, () => _arrivedAt.Count == Writes);

        protected override void Restored(SimCluster cluster) => throw new NotSupportedException();

        private SlowHeartbeats TargetOf(SimNode node, IReplicationTarget withCheck)
        {
            var withoutCheck = new PeerTarget(node.Store, new SimPeer(this, node, KeyId), node.Cluster.Bytes);
            return new SlowHeartbeats(checksRollback ? withCheck : withoutCheck, node, heartbeatDelayMs);
        }
    }

    // The first heartbeats introduce the target, and nothing may be sent before them.
    private sealed class SlowHeartbeats(IReplicationTarget target, SimNode node, int delayMs) : IReplicationTarget
    {
        public Task TestAsync(ReplicationView view, CancellationToken cancel) => target.TestAsync(view, cancel);

        public async Task<PeerMark?> HeartbeatAsync(ReplicationView view, CancellationToken cancel)
        {
            if (view.Stream.Sent > 0)
                await node.DelayAsync(delayMs);
            return await target.HeartbeatAsync(view, cancel);
        }

        public Task<DeliveryResult> DeliverAsync(
            ReplicationView view, IReadOnlyList<BacklogVersion> rows, CancellationToken cancel)
            => target.DeliverAsync(view, rows, cancel);

        public Task<ComparisonResult> CompareAsync(ReplicationView view, ReplicatedRange range, CancellationToken cancel)
            => target.CompareAsync(view, range, cancel);
    }
}
