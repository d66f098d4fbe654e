using Akka.Actor;
using Akka.Streams;
using Google.Protobuf;
using Predastore.Actors.Client;
using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;
using Predastore.Actors.Tests.Client;
using Predastore.Shards;
using Predastore.Shards.Crypto;
using Predastore.Shards.Placement;
using Predastore.Shards.Striping;
using RingMember = Predastore.Shards.Placement.RingMember;

namespace Predastore.Actors.Tests.Objects;

/// <summary>An uploader and readers over storage ids in memory.</summary>
internal sealed class StreamFixture : IAsyncDisposable
{
    public static readonly MachineLimits Machine = new(64L << 30, 2, 1 << 20);

    private readonly ActorSystem _system = ActorSystem.Create("streams");

    public StreamFixture(int k, int m, int storages, UploadLimits? limits = null, int disksPerHost = 1, uint level = FeatureLevels.Max)
    {
        Keys = new KeyCache(new MasterKeys(new MasterKey(Enumerable.Range(0, 32).Select(i => (byte)i).ToArray())));
        Bucket = new BucketRow { Name = "bucket", Id = 7 };
        Bucket.Keys.Add(Keys.NewBucketKey(1));
        Cluster = new ClusterView(
            Guid.Parse("00112233-4455-6677-8899-aabbccddeeff"), 1, new Geometry(k, m),
            new Ring([.. Enumerable.Range(1, storages).Select(i => new RingMember((uint)i, (uint)i, $"h{(i - 1) / disksPerHost}", "", 1))]),
            new Dictionary<uint, StorageRow>()) { FeatureLevel = level };
        View.Current = Cluster;
        Session = new WriteSession(1, 1);
        Uploader = new ObjectUploader(
            Shards, new SessionHolder { Current = Session }, View, Keys,
            id => !Shards.Suspects.ContainsKey(id), () => _system.Materializer(), limits ?? new UploadLimits());
    }

    public KeyCache Keys { get; }

    public ClusterViewHolder View { get; } = new();

    public MemoryShards Shards { get; } = new();

    public ScriptedMetadata Metadata { get; } = new();

    public HedgeDelay Hedge { get; init; } = new();

    public Permits Pieces { get; init; } = new(Machine.DownloadPieces);

    public Permits Beginnings { get; init; } = new(Machine.DownloadBeginnings);

    public Permits Streams { get; init; } = new(Machine.DownloadStreams);

    public Permits LargeSlices { get; init; } = new(0);

    public Permits Prefetches { get; init; } = new(Machine.DownloadPrefetches);

    public int Cores { get; init; } = 2;

    public BucketRow Bucket { get; }

    public ClusterView Cluster { get; }

    public WriteSession Session { get; }

    public ObjectUploader Uploader { get; }

    public List<ShardFault> Faults { get; } = [];

    public static byte[] BytesOf(IPiece piece)
    {
        byte[] bytes = new byte[piece.Length];
        for (int at = 0; at < bytes.Length;)
            at += piece.CopyTo(at, bytes.AsMemory(at));
        return bytes;
    }

    public Task<StagedShards> UploadAsync(byte[] body)
        => Uploader.UploadAsync(Bucket, new MemoryStream(body), -1, CancellationToken.None);

    /// <summary>Uploads an object whose shards stay.</summary>
    public async Task<DataRow> StoreAsync(byte[] body)
    {
        await using StagedShards staged = await UploadAsync(body);
        staged.HandOver();
        return staged.Row;
    }

    public async Task<byte[]> ReadAsync(DataRow row, long offset, long length)
    {
        await using ObjectReader reader = Open(row);
        return await reader.BytesAsync(offset, length);
    }

    public ReadContext Context => field ??= new(Shards, Metadata, Keys, Hedge, () => Cluster.ClusterId, fault =>
    {
        lock (Faults)
            Faults.Add(fault);
    }, Machine with { Cores = Cores })
    {
        Pieces = Pieces, Beginnings = Beginnings, Streams = Streams, LargeSlices = LargeSlices, Prefetches = Prefetches,
        FeatureLevel = () => Cluster.FeatureLevel,
    };

    public DataReader OpenData(DataRow row) => new(Shards, row, Keys.Unwrap(Bucket, row.Keys), Hedge, static _ => { });

    public ObjectReader Open(DataRow row)
    {
        var version = new QueryResult
        {
            Bucket = Bucket,
            Version = new VersionRow { Size = row.Size, DataId = row.DataId },
            Data = row,
        };
        return new ObjectReader(Context, version, Session, Session.BeginRead());
    }

    public async ValueTask DisposeAsync()
    {
        Keys.Dispose();
        await _system.Terminate();
    }
}
