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
    [Trait("Tier", "Full")]
    public void Slow_heartbeat_should_not_delay_the_writes_of_a_busy_stream()
    {
        long[] usual = Run().LagsMs, slow = Run(heartbeatDelayMs: 3_000).LagsMs;

        Assert.InRange(slow[^1], 1, usual[^1] + 500);
    }

    [Fact]
    public void Rollback_check_should_add_no_step_between_a_write_and_its_arrival()
    {
        Measured without = Run(checksRollback: false), with = Run();

        // Each read, commit and round trip takes virtual time. So an offer that leaves at once has waited for none.
        Assert.InRange(with.Batches, 70, 140);
        Assert.Equal((with.Batches, with.Batches, with.Batches), (with.OffersAtOnce, with.Offers, with.TargetCommits));
        Assert.InRange(with.Exchanges, 0, with.Heartbeats / 2);
        Assert.All((int[])[50, 99], percent => Assert.InRange(with.LagMs(percent), 1, without.LagMs(percent) * 1.2));
    }

    [Fact]
    [Trait("Tier", "Full")]
    public void Overloaded_source_should_read_each_version_once_and_exchange_no_tokens()
    {
        Measured slow = Run(storeStepMs: 120);

        // A pass also sees the writes since its take.
        Assert.Multiple(
            () => Assert.InRange(slow.RowsRead, SteadyWrites.Writes, SteadyWrites.Writes * 1.6),
            () => Assert.Equal(0, slow.Exchanges));
    }

    [Fact]
    [Trait("Tier", "Full")]
    public void Versions_with_requests_of_their_own_should_share_their_offers()
    {
        Measured large = Run(objectBytes: ReplicationLimits.SmallBytesMax + 1);

        Assert.InRange(large.Offers, 1, large.LagsMs.Length / 4);
        Assert.Equal((large.Batches, large.Batches), (large.Offers, large.TargetCommits));
    }

    private Measured Run(int heartbeatDelayMs = 0, bool checksRollback = true, int storeStepMs = 20, int objectBytes = 0)
    {
        var measured = new Measured();
        SeedRunner.Run(() =>
        {
            using var clusters = new SteadyWrites(heartbeatDelayMs, checksRollback, storeStepMs);
            measured = clusters.Measure(new byte[objectBytes]);
        });
        output.WriteLine($"check {checksRollback}: median {measured.LagMs(50)} ms, p99 {measured.LagMs(99)} ms, {measured}");
        return measured;
    }

    // What happened after the warm-up. Offers and commits count only if they have versions.
    private sealed record Measured
    {
        public long[] LagsMs { get; set; } = [];

        public int Batches { get; set; }

        public int Offers { get; set; }

        public int OffersAtOnce { get; set; }

        public int TargetCommits { get; set; }

        public int Heartbeats { get; set; }

        public int Exchanges { get; set; }

        /// <summary>Of the backlog, with the warm-up.</summary>
        public int RowsRead { get; set; }

        public long LagMs(int percent) => LagsMs[LagsMs.Length * percent / 100];
    }

    private sealed class SteadyWrites(int heartbeatDelayMs, bool checksRollback, int storeStepMs) : TwoClusters(
        new ReplicationSettings(1, Sites: false, [], 0, 0, 0) { StoreStepMs = storeStepMs })
    {
        public const int Writes = 1_000;

        private const string Bucket = "data", KeyId = ReplicationKeyRow.IdPrefix + "00000000000000000001";
        private const int WriteIntervalMs = 20, WarmUpWrites = 300;

        private readonly Dictionary<string, long> _writtenAt = [], _arrivedAt = [], _batchBegunAt = [];
        private readonly Measured _measured = new();
        private SimNode? _leader;

        public Measured Measure(byte[] body)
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
                East.Must(East.Bytes.With(put, East.Rows.Bucket(Bucket)!, body));
                if (write >= WarmUpWrites)
                    _writtenAt[key] = World.Clock.Now;
                World.Run(WriteIntervalMs);
            }

            Finish();
            _measured.LagsMs = [.. _writtenAt.Select(write => _arrivedAt[write.Key] - write.Value).Order()];
            _measured.Batches = _batchBegunAt.Keys.Count(_writtenAt.ContainsKey);
            _measured.RowsRead = _leader!.Store.BacklogRowsRead;
            return _measured;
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
                _measured.TargetCommits += IsMeasured(applied.Command.MergeOffer) ? 1 : 0;
                foreach (SlotChange change in applied.Changes)
                    _arrivedAt.TryAdd(change.After.Row.Key, World.Clock.Now);
            };
            East.Jobs = node => [new ReplicationSender(node.Store, remote => TargetOf(node, remote), node).Job];
            East.Lead();
        }

        protected override void Finish() => World.Run(60_000, () => _arrivedAt.Count == Writes);

        protected override void Restored(SimCluster cluster) => throw new NotSupportedException();

        private WatchedTarget TargetOf(SimNode node, RemoteRow remote)
        {
            _leader = node;
            var peer = new WatchedPeer(new SimPeer(this, node, KeyId), Count);
            IReplicationTarget target = checksRollback
                ? new HistoryCheckedTarget(node.Store, remote, peer, node.Cluster.Bytes, node)
                : new PeerTarget(node.Store, peer, node.Cluster.Bytes);
            return new WatchedTarget(target, node, heartbeatDelayMs, firstKey => _batchBegunAt[firstKey] = World.Clock.Now);
        }

        private bool IsMeasured(LinkOffer? offer) => offer?.Items is [var first, ..] && _writtenAt.ContainsKey(first.Key);

        private void Count(ReplicationRequest request)
        {
            if (IsMeasured(request.Offer))
            {
                _measured.Offers++;
                _measured.OffersAtOnce += _batchBegunAt[request.Offer.Items[0].Key] == World.Clock.Now ? 1 : 0;
            }
            else if (_writtenAt.Count > 0)
            {
                _measured.Heartbeats += request.Offer is { Items.Count: 0 } ? 1 : 0;
                _measured.Exchanges += request.History is null ? 0 : 1;
            }
        }
    }

    private sealed class WatchedPeer(IReplicationPeer peer, Action<ReplicationRequest> sent) : IReplicationPeer
    {
        public Task<ReplicationResponse> CallAsync(ReplicationRequest request, Stream? body, CancellationToken cancel)
        {
            sent(request);
            return peer.CallAsync(request, body, cancel);
        }
    }

    // It delays heartbeats, but not the first ones: they introduce the target, and nothing may be sent before them.
    private sealed class WatchedTarget(IReplicationTarget target, SimNode node, int delayMs, Action<string> batchBegun)
        : IReplicationTarget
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
        {
            batchBegun(rows[0].Backlog.Key);
            return target.DeliverAsync(view, rows, cancel);
        }

        public Task<ComparisonResult> CompareAsync(ReplicationView view, ReplicatedRange range, CancellationToken cancel)
            => target.CompareAsync(view, range, cancel);
    }
}
