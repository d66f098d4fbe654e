using Predastore.Actors.Client;
using Predastore.Shards;
using Predastore.Shards.Compression;

namespace Predastore.Actors.Objects;

/// <summary>How long an upload waits for a storage id before it goes on without it.</summary>
public sealed record UploadLimits
{
    /// <summary>The usual value of <see cref="CopiesBytesMax"/>.</summary>
    public const int CopiesBytesDefault = 128 << 10;

    /// <summary>The largest object that is stored as copies; 0 for none.</summary>
    public int CopiesBytesMax { get; init; } = CopiesBytesDefault;

    /// <summary>True for a disk that an upload waits for only if redundancy requires it.</summary>
    public Func<uint, bool> IsSlow { get; init; } = static _ => false;

    /// <summary>Compresses one block.</summary>
    public FrameCompressor Compressor { get; init; } = Zstd.Compress;

    /// <summary>Null if an upload does not wait for room on full disks.</summary>
    public RoomWait? Room { get; init; }

    /// <summary>Time for a storage id to accept a shard.</summary>
    public TimeSpan OpenMax { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>Time for a storage id to take one write; see <see cref="ShardBatch.WriteBytesMax"/>.</summary>
    public TimeSpan SilenceMax { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>Time for a storage id to make a shard durable: a queue of fsyncs may stand before it.</summary>
    public TimeSpan CommitMax { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>Replaces the three timeouts above while the upload cannot do without the late disks.</summary>
    public TimeSpan SpinUpMax { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>Gives the memory of all uploads, and the shards that they may hold open on each other node.</summary>
    public MachineLimits Machine { get; init; } = MachineLimits.Current;

    /// <summary>Shards that all uploads hold open on one other node, however large the machine is.</summary>
    public int ShardsPerNodeMax { get; init; } = MachineLimits.ShardsPerPeerMax;

    /// <summary>Uploads under way, those included whose client has not sent a batch yet: each holds at least one batch of memory.</summary>
    public int UploadsMax { get => field > 0 ? field : Math.Clamp(64 * Machine.Cores, 512, 2048); init; }

    /// <summary>Time that an upload waits in a queue that does not advance.</summary>
    public TimeSpan TurnMax { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>Attempts at a write, as long as all that was read of its body still lies in memory.</summary>
    public int BufferedAttempts { get; init; } = 3;

    /// <summary>
    /// For how long such attempts go on if too few disks answer. Right after a node has failed, others may seem to be away for a moment too, and many
    /// clients give up sooner than that passes.
    /// </summary>
    public TimeSpan Patience { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>Pause before each attempt after the first <see cref="BufferedAttempts"/>.</summary>
    public TimeSpan Pause { get; init; } = TimeSpan.FromMilliseconds(200);

    /// <summary>Clock of the limits.</summary>
    public TimeProvider Time { get; init; } = TimeProvider.System;
}
