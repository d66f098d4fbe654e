using Google.Protobuf;
using Microsoft.Extensions.Logging.Abstractions;
using Predastore.Actors.Client;
using Predastore.Actors.Maintenance;
using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;
using Predastore.Shards;
using Predastore.Shards.Crypto;
using Predastore.Shards.Protocol;
using Predastore.Shards.Striping;

namespace Predastore.Benchmarks.Scale.Rack;

/// <summary>
/// Hosts with 12 disks each at 8+3: the real metadata and the real background work, on simulated disks and a simulated clock.
/// </summary>
internal sealed class SimulatedRack : IDisposable
{
    public const string Basis = "real classes, simulated disks and clock, synthetic rows";
    public const uint DisksPerHost = 12;

    public static readonly Geometry Code = new(8, 3);

    // As in production.
    private static readonly TimeSpan Tick = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan ViewInterval = TimeSpan.FromSeconds(3);

    private readonly KeyCache _keys = new(new MasterKeys(new MasterKey(new byte[32])));
    private readonly DataKey _key = DataKey.Generate();
    private readonly ClusterViewHolder _view = new();
    private readonly List<MaintenanceParts> _nodes = [];
    private ulong _drawn;

    public SimulatedRack(string folder, uint hosts = 16)
    {
        (Metadata, Disks) = (
            new CountedMetadata(Path.Combine(folder, $"rack-{Guid.NewGuid():N}")), new SimulatedDisks(Time, _key));
        var ring = new RingRow { DataShards = (uint)Code.K, ParityShards = (uint)Code.M };
        for (uint id = 1; id <= hosts * DisksPerHost; id++)
            ring.Members.Add(
                new RingMember { StorageId = id, Node = NodeOf(id), Host = $"host-{NodeOf(id)}.example.com", Weight = 1 });
        Metadata.Require(new Command { InitCluster = new InitCluster { ClusterId = Uuid(), Ring = ring } });
        for (uint level = 2; level <= FeatureLevels.Max; level++)
            Metadata.Require(new Command { RaiseLevel = new RaiseLevel { Level = level } });
        Metadata.Require(new Command { CountShapes = new CountShapes() });
        Metadata.Require(
            new Command { CreateBucket = new CreateBucket { Name = "bucket", Owner = "me", Key = _keys.NewBucketKey(1) } });
        Bucket = Metadata.Ask(new Query { GetBucket = new GetBucket { Name = "bucket" } }).Bucket;
        foreach (RingMember disk in ring.Members)
        {
            var register =
                new RegisterStorage { Id = disk.StorageId, Node = disk.Node, DiskUuid = Uuid(), Nonce = Uuid(), Empty = true };
            (register.LevelMin, register.LevelMax) = (FeatureLevels.Min, FeatureLevels.Max);
            register.Space = new SpaceRow { BytesTotal = 20_000_000_000_000, BytesFree = 3_000_000_000_000 };
            Metadata.Require(new Command { RegisterStorage = register });
        }

        for (uint node = 1; node <= hosts; node++)
            _nodes.Add(MakeNode(node));
        Refresh();
    }

    public SimulatedTime Time { get; } = new();

    public CountedMetadata Metadata { get; }

    public SimulatedDisks Disks { get; }

    public BucketRow Bucket { get; }

    public ClusterView View => _view.Require();

    /// <summary>Says whether clients wait.</summary>
    public Func<bool> IsBusy { get; set; } = static () => false;

    public static uint NodeOf(uint storageId) => ((storageId - 1) / DisksPerHost) + 1;

    /// <summary>What the node of a disk works with.</summary>
    public MaintenanceParts PartsOf(uint storageId) => _nodes[(int)NodeOf(storageId) - 1];

    /// <summary>Stores objects of one size under the keys 0, 1 and so on.</summary>
    /// <param name="count">How many.</param>
    /// <param name="bytes">Their size.</param>
    /// <param name="doomed">Disks whose shards can be rebuilt. That needs their digests, which take long to compute.</param>
    /// <param name="onlyDoomed">Leaves out objects without a shard there.</param>
    public List<DataRow> Fill(long count, long bytes, IReadOnlyCollection<uint> doomed, bool onlyDoomed = false)
    {
        Disks.ShardBytes = new StripeLayout(bytes, Code).ShardBytes;
        WrappedKey wrapped = _keys.Wrap(Bucket, _key);
        List<DataRow> rows = [];
        while (rows.Count < count)
        {
            var hash = ObjectHash.Compute(Guid.Empty, ++_drawn);
            IReadOnlyList<uint> placement = View.Ring.Place(hash, Code.Total);
            if (onlyDoomed && !placement.Any(doomed.Contains))
                continue;
            var row = new DataRow
            {
                ObjectHash = ByteString.CopyFrom(hash.ToArray()),
                Size = (ulong)bytes,
                Epoch = 1,
                Keys = { wrapped }
            };
            (row.DataShards, row.ParityShards) = ((uint)Code.K, (uint)Code.M);
            foreach ((int shard, uint storageId) in placement.Index())
            {
                row.Placement.Add(storageId);
                row.Digests.Add(doomed.Contains(storageId) ? DigestOf(new ShardKey(hash, (uint)shard)) : Uuid());
                Disks[storageId].Add((hash, (uint)shard));
            }

            rows.Add(row);
        }

        foreach ((int Index, DataRow Item)[] batch in rows.Index().Chunk(1000))
        {
            Metadata.Apply(batch.Select(row => new Command
            {
                PutVersion = new PutVersion
                {
                    Bucket = Bucket.Name,
                    BucketId = Bucket.Id,
                    Version = new() { Key = $"{row.Index}" },
                    Data = row.Item
                },
            }));
        }

        Refresh();
        return rows;
    }

    /// <summary>Starts the keepers of the 64 partitions, which the nodes share evenly.</summary>
    public void StartKeepers()
    {
        Repeat(ViewInterval, () =>
        {
            Refresh();
            return Task.FromResult(false);
        });
        foreach ((int node, MaintenanceParts parts) in _nodes.Index())
        {
            // Nothing is rewritten here.
            var work = new PartitionWork(parts, new RewriteWork(parts, null!, null!, NullLogger.Instance), NullLogger.Instance);
            foreach (int partition in Enumerable.Range(0, 64).Where(partition => partition % _nodes.Count == node))
            {
                Repeat(Tick, async () =>
                {
                    await work.RunAsync(partition, CancellationToken.None);
                    return work.HasMore(partition);
                });
            }
        }
    }

    /// <summary>Runs rounds for ever, with a pause after each that does not say that it has more to do.</summary>
    public void Repeat(TimeSpan pause, Func<Task<bool>> round) => Time.After(TimeSpan.Zero, async () =>
    {
        while (true)
            await Time.WaitAsync(await round() ? TimeSpan.Zero : pause);
    });

    /// <summary>Says that no session reads anything old.</summary>
    public void Report()
    {
        foreach (WriteSession session in _nodes.Select(node => node.Proposer.Sessions.Require()))
            Metadata.Require(new Command
            {
                ReportSession = new()
                {
                    Session = session.Id,
                    Low = session.Low,
                    OldestRead = Metadata.Index + 1
                }
            });
    }

    public void Dispose()
    {
        Metadata.Dispose();
        _keys.Dispose();
        _key.Dispose();
    }

    private static ByteString Uuid() => ByteString.CopyFrom(Guid.NewGuid().ToByteArray());

    private void Refresh()
        => _view.Current = ClusterView.From(Metadata.Ask(new Query { GetCluster = new GetCluster() }), _view.Current);

    private ByteString DigestOf(ShardKey shard)
    {
        byte[] sealedBytes = TransferArrays.Pool.Rent((int)FragmentLayout.SealedBytes(Disks.ShardBytes));
        Span<byte> bytes = sealedBytes.AsSpan(0, (int)FragmentLayout.SealedBytes(Disks.ShardBytes));
        Disks.Seal(shard, 0, bytes);
        using var digest = new ShardDigest();
        digest.AppendFragments(bytes);
        TransferArrays.Pool.Return(sealedBytes);
        return ByteString.CopyFrom(digest.Finish());
    }

    private MaintenanceParts MakeNode(uint node)
    {
        var open = new OpenSession { Node = node, Kind = SessionKind.SessionMaintenance, Nonce = Uuid(), Epoch = 1 };
        (open.LevelMin, open.LevelMax) = (FeatureLevels.Min, FeatureLevels.Max);
        CommandResult opened = Metadata.Require(new Command { OpenSession = open });
        var sessions = new SessionHolder { Current = new WriteSession(opened.Session, opened.Index) };
        var settings = new MaintenanceSettings();
        return new MaintenanceParts(Metadata, new Proposer(Metadata, sessions, Time), Disks, _view, _keys, Disks.IsUsable, Time)
        {
            Settings = settings,
            Pace = new MaintenancePace(settings, () => IsBusy(), Time) { Cluster = () => _view.Current },
            Progress = new MaintenanceProgress(Time),
            Away = new AwayClock(Disks.IsUsable, Time),
        };
    }
}
