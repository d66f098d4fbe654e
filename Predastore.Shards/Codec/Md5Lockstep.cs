using System.Security.Cryptography;

namespace Predastore.Shards.Codec;

/// <summary>Hashes messages that are under way at the same time together, where that pays. Thread-safe.</summary>
public sealed class Md5Lockstep
{
    /// <summary>Messages in lockstep at most. Each has a buffer of up to 1 MiB.</summary>
    public static readonly int LanesMax = MachineLimits.Current.Scaled(16, least: 2);

    private const int MessageBytesMin = 32 << 10;
    private const int BufferBytesMax = 1 << 20;

    private readonly Lock _lock = new();
    private Md5Lane[] _lanes = [];
    private int _large;

    /// <summary>Messages in lockstep now.</summary>
    public int Lanes => Volatile.Read(ref _lanes).Length;

    internal int Cores { get; init; } = Environment.ProcessorCount;

    /// <summary>True if each message can have one core that reads it and another that hashes it.</summary>
    internal bool HasSpareCores => 2 * Volatile.Read(ref _large) <= Cores;

    /// <summary>Begins a message. The system library hashes a small one, and one of up to 1 MiB that is alone.</summary>
    /// <param name="sizeHint">Expected bytes, or -1.</param>
    public Message Begin(long sizeHint)
    {
        if (sizeHint is >= 0 and < MessageBytesMin || !Md5Kernel.IsSupported)
            return new Message(null, null);
        lock (_lock)
        {
            if ((++_large == 1 && sizeHint is >= 0 and <= BufferBytesMax) || _lanes.Length == LanesMax)
                return new Message(this, null);
            int bytes = sizeHint is < 0 or > BufferBytesMax ? BufferBytesMax : (int)sizeHint + (-(int)sizeHint & 63);
            var lane = new Md5Lane(this, bytes);
            _lanes = [.. _lanes, lane];
            return new Message(this, lane);
        }
    }

    internal IEnumerable<Md5Lane> Fullest() => Volatile.Read(ref _lanes).OrderByDescending(lane => lane.Waiting);

    private void End(Md5Lane? lane)
    {
        lock (_lock)
        {
            _large--;
            _lanes = [.. _lanes.Where(other => other != lane)];
        }

        lane?.Dispose();
    }

    /// <summary>The MD5 of one message. Finish it late, because others may hash it meanwhile. Not thread-safe.</summary>
    public sealed class Message : IDisposable
    {
        private readonly Md5Lane? _lane;
        private readonly IncrementalHash? _alone;
        private Md5Lockstep? _group;
        private byte[]? _digest;
        private bool _disposed;

        internal Message(Md5Lockstep? group, Md5Lane? lane)
            => (_group, _lane, _alone) = (group, lane, lane is null ? IncrementalHash.CreateHash(HashAlgorithmName.MD5) : null);

        /// <summary>Feeds bytes.</summary>
        public void Append(ReadOnlySpan<byte> bytes)
        {
            ObjectDisposedException.ThrowIf(_disposed, this);
            _lane?.Append(bytes);
            _alone?.AppendData(bytes);
        }

        /// <summary>Ends the message, and returns its 16 bytes. Later calls return them again.</summary>
        public byte[] Finish()
        {
            if (_digest is not null)
                return _digest;
            ObjectDisposedException.ThrowIf(_disposed, this);
            _digest = _lane?.Finish() ?? _alone!.GetHashAndReset();
            Dispose();
            return _digest;
        }

        /// <inheritdoc/>
        public void Dispose()
        {
            _disposed = true;
            _alone?.Dispose();
            Interlocked.Exchange(ref _group, null)?.End(_lane);
        }
    }
}
