using System.Numerics;

namespace Predastore.Shards;

/// <summary>
/// Derives the limits of a process from its memory, cores and open files. Fixed limits would crash a small container, or leave a
/// large server idle. Whatever grows with the load gets a share of <see cref="SpareBytes"/>, and waits when that is used up.
/// Caches and buffers that only add speed are <see cref="Scaled"/>.
/// </summary>
/// <param name="HeapBytes">The limit of the managed heap: 75 % of a container's memory, or all memory of a host.</param>
/// <param name="Cores">The cores that the process may use.</param>
/// <param name="OpenFiles">The limit of open files and sockets; null if it is unknown.</param>
public sealed record MachineLimits(long HeapBytes, int Cores, int? OpenFiles)
{
    /// <summary>The most shards that the uploads of a node have open on one peer: four each for 512 uploads.</summary>
    public const int ShardsPerPeerMax = 2048;

    /// <summary>The typical TLS state and buffers at one end of a shard transfer.</summary>
    public const int RemoteShardBytes = 256 << 10;

    private const long ProgramBytes = 128L << 20, SpareBytesMin = 32L << 20, AmpleBytes = 1L << 30;
    private const int FilesUnknown = 4096;

    /// <summary>The limits of this process. They are read at the first use, after the file limit was raised.</summary>
    public static MachineLimits Current
        => field ??= Of(GC.GetGCMemoryInfo().TotalAvailableMemoryBytes, Environment.ProcessorCount, ProcessLimits.Read());

    /// <summary>The memory beyond what an idle server needs.</summary>
    public long SpareBytes => Math.Max(SpareBytesMin, HeapBytes - ProgramBytes);

    /// <summary>For the batches of running uploads.</summary>
    public long UploadBytes => Math.Max(SpareBytes / 4, (SpareBytes / 2) - (32L << 20));

    /// <summary>For the connection buffers of uploads, running or queued. Few of them are full at the same time.</summary>
    public long UploadRequestBytes => SpareBytes;

    /// <summary>For each of downloads, listings, copies with large request documents, and the remaining requests.</summary>
    public long OtherRequestBytes => SpareBytes / 2;

    /// <summary>For the caches and in-memory tables of RocksDB, which are outside the heap.</summary>
    public long DatabaseBytes => SpareBytes / 4;

    /// <summary>For each cache of parsed settings and policies.</summary>
    public int RuleCacheBytes => (int)Math.Min(SpareBytes / 8, AmpleBytes);

    /// <summary>For the unused arrays of <see cref="TransferArrays"/>.</summary>
    public long PooledBytes => Math.Min(UploadBytes, Math.Max(AmpleBytes, SpareBytes / 16));

    /// <summary>Large pieces of downloads, of about 1 MiB each. More than the pool keeps would become garbage.</summary>
    public int DownloadPieces => (int)(PooledBytes / 2 / (1 << 20));

    /// <summary>How many of <see cref="DownloadPieces"/> may be read ahead.</summary>
    public int DownloadPrefetches => DownloadPieces / 3;

    /// <summary>Further large pieces, for downloads that have just begun.</summary>
    public int DownloadBeginnings => Math.Max(Scaled(64), DownloadPieces / 4);

    /// <summary>The responses that may buffer 256 KiB for their clients. A stalled client keeps its buffer.</summary>
    public int DownloadSlices => Math.Max(Scaled(32), DownloadPieces / 16);

    /// <summary>The decompressed blocks of 256 KiB that are kept for downloads with small pieces.</summary>
    public int DownloadBlocks => 4 * DownloadPieces;

    /// <summary>The shards that downloads stream from all peers together. Over TLS, each takes a socket.</summary>
    public int DownloadStreams
        => (int)Math.Clamp(Math.Min(SpareBytes / 16 / RemoteShardBytes, (OpenFiles ?? FilesUnknown) / 16), 8, 8192);

    /// <summary>How many of <see cref="DownloadStreams"/> may come from one peer.</summary>
    public int StreamsPerPeer => Math.Min(DownloadStreams, ShardsPerPeerMax / 2);

    /// <summary>How far the page cache is filled ahead of a long read of one shard.</summary>
    public int ReadAheadBytes => (int)Math.Clamp(SpareBytes >> 12, 512 << 10, 4 << 20);

    /// <summary>The resident size at which unused memory is returned: 84 % of a container. Null if memory is ample.</summary>
    public long? TrimAtBytes => SpareBytes < AmpleBytes ? HeapBytes / 8 * 9 : null;

    /// <summary>How much of a request body is buffered before the client must wait.</summary>
    public int BodyBufferBytes => 1 << BitOperations.Log2((ulong)Math.Clamp(SpareBytes >> 12, 32 << 10, 1 << 20));

    /// <summary>Open connections of clients.</summary>
    public int Connections => (int)Math.Min(SpareBytes / (48 << 10), 20_000);

    /// <summary>
    /// The threads that read ahead for the metadata applier. They wait for the disk, so even few cores need some.
    /// </summary>
    public int PrefetchThreads => Math.Clamp(Cores, 4, 32);

    /// <summary>The threads for metadata queries that have to read the disk.</summary>
    public int QueryThreads => Scaled(Math.Clamp(4 * Cores, 16, 128), least: 4);

    /// <summary>
    /// What may be allocated between two garbage collections, each of which stops all threads. Many cores allocate fast. Null if
    /// the default of the runtime, which follows the CPU cache, is about as large.
    /// </summary>
    public long? YoungGenerationBytes
        => Math.Min(Math.Min(Cores * (16L << 20), 256L << 20), SpareBytes / 32) is >= 64L << 20 and var bytes ? bytes : null;

    /// <summary>The table files that all databases keep open. Segments and sockets need the rest.</summary>
    public int DatabaseFiles => (OpenFiles ?? FilesUnknown) / 4;

    /// <summary>The shards that uploads have open on all peers together. Over TLS, each takes a socket.</summary>
    public int SentShards => (int)Math.Clamp(
        Math.Min(UploadBytes / RemoteShardBytes, (OpenFiles ?? FilesUnknown) / 6), 32, 4 * ShardsPerPeerMax);

    /// <summary>The shards that a node receives at once. It leaves room for healing, and for uneven load.</summary>
    public int ReceivedShards => 2 * SentShards;

    /// <summary>Under a limit of virtual memory, half is left to the stacks and libraries, and a quarter to garbage.</summary>
    public static MachineLimits Of(long heapBytes, int cores, ProcessLimits process) => new(
        Math.Min(heapBytes, Math.Min(process.AddressSpaceBytes ?? long.MaxValue, process.DataBytes ?? long.MaxValue) / 4),
        cores, process.OpenFiles);

    /// <summary>The share of <see cref="SentShards"/> for one of so many peers.</summary>
    public int ShardsPerPeer(int peers) => Math.Clamp(SentShards / Math.Max(1, peers), 16, ShardsPerPeerMax);

    /// <summary>The threads that the pool starts without delay. The background jobs of a disk may block two.</summary>
    public int PoolThreads(int disks) => Math.Max(8, Cores + (2 * disks));

    /// <summary>A size or count that is reached with 1 GiB of spare memory, and shrinks in proportion below that.</summary>
    public int Scaled(int full, int least = 1) => (int)Math.Max(least, full * Math.Min(SpareBytes, AmpleBytes) / AmpleBytes);
}
