using Google.Protobuf;
using Predastore.Actors.Client;
using Predastore.Actors.Metadata;
using Predastore.Actors.Stores;
using Predastore.Shards;
using Predastore.Shards.Crypto;
using Predastore.Shards.Protocol;

namespace Predastore.Actors.Objects;

/// <summary>One attempt of an upload: its identity, key and plan, and the disks that have refused it.</summary>
internal sealed class UploadAttempt : IDisposable
{
    private readonly BucketRow _bucket;
    private readonly WriteSession _session;
    private readonly KeyCache _keys;
    private readonly UploadTries _tries;
    private readonly uint[] _placed;
    private readonly uint[] _tried;
    private readonly HashSet<StoreFailure> _failures = [];
    private List<uint>? _spares;
    private string _lastError = "";

    public UploadAttempt(
        BucketRow bucket, WriteSession session, ClusterView cluster, KeyCache keys, Func<uint, bool> usable, UploadTries tries,
        bool small)
    {
        (_bucket, _session, _keys, _tries) = (bucket, session, keys, tries);
        WriteId = session.Allocate();
        ObjectHash = ObjectHash.Compute(cluster.ClusterId, WriteId);
        Key = DataKey.Generate();
        try
        {
            Plan = SlowDiskBypass.Plan(cluster, ObjectHash, usable, tries, small);
        }
        catch
        {
            Undecide();
            Key.Dispose();
            throw;
        }

        _placed = [.. Plan.Placement];
        _tried = [.. Plan.Placement];
        Cluster = cluster;
    }

    public ClusterView Cluster { get; }

    public ulong WriteId { get; }

    public ObjectHash ObjectHash { get; }

    public DataKey Key { get; }

    public UploadPlan Plan { get; }

    /// <summary>True if a disk failed, so that another plan may succeed. A lack of permits would remain.</summary>
    public bool HasFailures => _failures.Contains(StoreFailure.Unavailable);

    public bool MetFullDisk => _failures.Contains(StoreFailure.Full);

    public static StoreFailure FailureOf(Exception? error) => error switch
    {
        ShardException { Error: ShardError.Full } => StoreFailure.Full,
        ShardException { Error: ShardError.Busy } => StoreFailure.Busy,
        _ => StoreFailure.Unavailable,
    };

    public PutShardRequest Request(int shard, uint storageId, long hint) => new(
        ObjectHash, (uint)shard, WriteId, Entropy.NewGuid(), (ushort)Plan.Geometry.K, (ushort)Plan.Geometry.M, storageId, hint);

    /// <summary>The request for a shard whose bytes have not all arrived.</summary>
    public PutShardRequest StreamedRequest(int shard, uint storageId, long hint)
        => hint < 0 || Cluster.FeatureLevel < Feature.AnnouncedShards ? Request(shard, storageId, hint)
            : _tries.CanGetRoom(storageId, hint, Plan.Geometry.Total) ? Request(shard, storageId, hint: -1)
            : Request(shard, storageId, hint) with { IsAnnounced = true };

    public bool IsDurableOn(List<ShardTarget> targets)
        => UploadPlan.IsDurable(Cluster, Plan.Geometry.K, [.. targets.Select(target => target.Request.StorageId)]);

    public void Place(int shard, uint storageId)
    {
        lock (_tried)
            _placed[shard] = storageId;
    }

    /// <summary>Another disk for a shard, which does not make the placement crowded.</summary>
    public uint? NextSpare(int shard, Func<uint, bool> usable)
    {
        lock (_tried)
        {
            _spares ??= [.. Plan.Spares()];
            bool isCrowded = Cluster.Spread.IsCrowded(_tried);
            int found = _spares.FindIndex(spare => usable(spare) && (isCrowded
                ? UploadPlan.IsDurable(Cluster, Plan.Geometry.K, [.. _tried.Select((id, at) => at == shard ? spare : id)])
                : Cluster.Spread.Allows(_tried, shard, spare)));
            if (found < 0)
                return null;
            _tried[shard] = _spares[found];
            _spares.RemoveAt(found);
            return _tried[shard];
        }
    }

    public void Refused(uint storageId, Exception error)
    {
        lock (_tried)
        {
            _tries.Avoid([storageId]);
            _lastError = error.Message;
            _failures.Add(FailureOf(error));
        }
    }

    /// <summary>Why too few storage ids took the write.</summary>
    public StoreException Refusal(int taken) => new(
        _failures.Contains(StoreFailure.Busy) ? StoreFailure.Busy : HasFailures ? StoreFailure.Unavailable : StoreFailure.Full,
        $"Only {taken} of {Plan.Geometry.Total} disks accepted the upload: {_lastError}")
    {
        Advice = HasFailures && !_failures.Contains(StoreFailure.Busy)
            ? "Too few disks accepted the upload. Retry it; if the error persists, 's3d status' shows the affected disks."
            : null,
    };

    /// <summary>The plain bytes of the first batch, which nobody sends any more.</summary>
    public byte[] Unseal(ShardBatch batch)
    {
        using var opener = new FragmentOpener(Key, ObjectHash, WriteId);
        BufferedBody.Open(batch, opener);
        return BufferedBody.Copy(batch);
    }

    public void Undecide() => _session.Decide(WriteId);

    public StagedShards Stage(
        IShardAccess shards, long size, byte[][] digests, List<ShardTarget> targets, TimeProvider time)
    {
        var row = new DataRow
        {
            DataId = ByteString.CopyFrom(ObjectHash.ToArray()),
            ObjectHash = ByteString.CopyFrom(ObjectHash.ToArray()),
            WriteId = WriteId,
            Size = (ulong)size,
            DataShards = (uint)Plan.Geometry.K,
            ParityShards = (uint)Plan.Geometry.M,
            Epoch = Plan.Epoch,
            Copies = Plan.IsCopies,
        };
        if (Cluster.FeatureLevel >= Feature.SeenRenewals)
            row.RenewedSeen = Cluster.LastRenewed;
        row.Placement.AddRange(_placed);
        row.Digests.AddRange(digests.Select(digest => ByteString.CopyFrom(digest)));
        row.Keys.Add(_keys.Wrap(_bucket, Key));
        ShardTarget[] durable = [.. targets.Where(target => target.Committed)];
        row.Missing.AddRange(Enumerable.Range(0, Plan.Geometry.Total)
            .Except(durable.Select(target => target.Shard)).Select(shard => (uint)shard));
        bool narrow = Plan.Narrow || Cluster.Spread.IsCrowded(_placed);
        return new StagedShards(shards, _session, row, narrow, [.. durable.Select(target => target.Request)], time)
        {
            Bucket = _bucket,
        };
    }

    public void Dispose() => Key.Dispose();
}
