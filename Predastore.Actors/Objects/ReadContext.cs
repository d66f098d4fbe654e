using System.Collections.Concurrent;
using Predastore.Actors.Client;
using Predastore.Actors.Metadata;
using Predastore.Actors.Stores;
using Predastore.Shards;

namespace Predastore.Actors.Objects;

/// <summary>
/// What reading pieces of objects needs, and the bounds that the downloads of a gateway share. A download that gets no permit
/// continues more slowly. The bounds follow <c>Machine</c>, which is this process by default.
/// </summary>
internal sealed record ReadContext(
    IShardAccess Shards, IMetadata Metadata, KeyCache Keys, HedgeDelay Hedge, ClusterId Cluster, Action<ShardFault> OnFault,
    MachineLimits? Machine = null)
{
    private const int StreamsPerOlderPeerMax = 64;

    // The limit changes with the feature level. Running downloads then finish under the former one.
    private readonly ConcurrentDictionary<(uint Node, int Limit), Permits> _peers = [];

    /// <summary>If false, the row is not re-read when its shards have moved.</summary>
    public bool Follows { get; init; } = true;

    /// <inheritdoc cref="DataReader.PrefersNear"/>
    public bool PrefersNear { get; init; } = true;

    /// <summary>The feature level of the cluster, which says how many streams a peer accepts.</summary>
    public Func<uint> FeatureLevel { get; init; } = static () => 1;

    /// <summary>The large pieces of running downloads, including those read ahead.</summary>
    public Permits Pieces { get; init; } = new(Of(Machine).DownloadPieces);

    /// <summary>The pieces among them that are read ahead, so that most remain for other downloads.</summary>
    public Permits Prefetches { get; init; } = new(Of(Machine).DownloadPrefetches);

    /// <summary>The downloads that begin with a large piece, although the speed of their clients is not known yet.</summary>
    public Permits Beginnings { get; init; } = new(Of(Machine).DownloadBeginnings);

    /// <summary>The responses that hold a large slice, which their clients have not taken yet.</summary>
    public Permits LargeSlices { get; init; } = new(Of(Machine).DownloadSlices);

    /// <summary>The decompressed blocks that downloads keep between their small pieces.</summary>
    public Permits KeptBlocks { get; init; } = new(Of(Machine).DownloadBlocks);

    /// <summary>The blocks that are being read for small pieces. Only this permit is waited for.</summary>
    public Permits BlockReads { get; init; } = new(Of(Machine).DownloadPieces);

    /// <summary>The streams from all peers together.</summary>
    public Permits Streams { get; init; } = new(Of(Machine).DownloadStreams);

    public DownloadCores Cores { get; init; } = new(Of(Machine).Cores, Hedge.Time);

    /// <summary>The permit to read one more piece ahead, or null.</summary>
    public IDisposable? TryPrefetch() => TryTakeBoth(Prefetches, Pieces);

    /// <summary>The permit for a stream from a disk of another node, or null.</summary>
    public IDisposable? TryStream(uint storageId)
    {
        int limit = FeatureLevel() >= Feature.ManyShardsPerPeer ? Of(Machine).StreamsPerPeer : StreamsPerOlderPeerMax;
        return TryTakeBoth(_peers.GetOrAdd((Shards.NodeOf(storageId), limit), static key => new Permits(key.Limit)), Streams);
    }

    private static MachineLimits Of(MachineLimits? machine) => machine ?? MachineLimits.Current;

    private static Both? TryTakeBoth(Permits part, Permits whole)
    {
        IDisposable? first = part.TryTake(1);
        if (first is not null && whole.TryTake(1) is { } second)
            return new Both(first, second);
        first?.Dispose();
        return null;
    }

    private sealed class Both(IDisposable first, IDisposable second) : IDisposable
    {
        public void Dispose()
        {
            second.Dispose();
            first.Dispose();
        }
    }
}
