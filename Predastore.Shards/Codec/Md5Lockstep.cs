using System.Security.Cryptography;

namespace Predastore.Shards.Codec;

/// <summary>
/// Hashes messages that are under way at the same time together, where that pays. Lanes with waiting bytes offer themselves in
/// a queue, from which any number of threads form groups. One budget bounds the memory of all lanes. Thread-safe.
/// </summary>
public sealed class Md5Lockstep
{
    private const int MessageBytesMin = 32 << 10;

    // Uploads arrive in bursts, so the longer bytes may wait, the more of them find a partner.
    private const int LaneBytesMax = 4 << 20;
    private const int BackgroundLaneBytesMax = 1 << 20;

    // The gap between two uploads of a busy client does not make a core spare.
    private const int BusyAfterMs = 250;

    private readonly LinkedList<Md5Lane> _offers = [];
    private long _heldBytes;
    private long _busyUntilMs;
    private int _lanes;

    /// <summary>Messages that have a lane now.</summary>
    public int Lanes => Volatile.Read(ref _lanes);

    internal int Cores { get; init; } = Environment.ProcessorCount;

    /// <inheritdoc cref="Md5Speed.VectorLanesMin"/>
    internal int VectorLanesMin { get => field > 0 ? field : Md5Speed.VectorLanesMin; init; }

    internal int HeldBytesMax { get; init; } = MachineLimits.Current.Scaled(32 << 20, least: 2 << 20);

    /// <summary>The size of the buffers that all lanes hold.</summary>
    internal long HeldBytes => Volatile.Read(ref _heldBytes);

    /// <summary>True if each message can have one core that reads it and another that hashes it.</summary>
    internal bool HasSpareCores => 2 * Lanes <= Cores && Environment.TickCount64 >= Volatile.Read(ref _busyUntilMs);

    /// <summary>Begins a message. The system library hashes a small one.</summary>
    /// <param name="sizeHint">Expected bytes, or -1.</param>
    public Message Begin(long sizeHint)
    {
        if (sizeHint is >= 0 and < MessageBytesMin || !Md5Kernel.IsSupported)
            return new Message(null, null);
        Interlocked.Increment(ref _lanes);
        return new Message(this, new Md5Lane(this));
    }

    internal void Hold(int bytes) => Interlocked.Add(ref _heldBytes, bytes);

    /// <summary>How much a lane may keep of the bytes that it holds.</summary>
    internal int AllowedBytes(int held)
    {
        long room = HeldBytesMax - (HeldBytes - held);
        return (int)Math.Clamp(room, 0, HasSpareCores ? BackgroundLaneBytesMax : LaneBytesMax);
    }

    internal void Offer(LinkedListNode<Md5Lane> offer)
    {
        lock (_offers)
            _offers.AddLast(offer);
    }

    internal void Withdraw(LinkedListNode<Md5Lane> offer)
    {
        lock (_offers)
            offer.List?.Remove(offer);
    }

    /// <summary>The lane that has waited longest; none while cores are spare, because lockstep can slow each lane.</summary>
    internal Md5Lane? TakeOffer()
    {
        if (HasSpareCores)
            return null;
        lock (_offers)
        {
            if (_offers.First is not { } offer)
                return null;
            _offers.Remove(offer);
            return offer.Value;
        }
    }

    private void End(Md5Lane lane)
    {
        if (2 * Lanes > Cores)
            Volatile.Write(ref _busyUntilMs, Environment.TickCount64 + BusyAfterMs);
        Interlocked.Decrement(ref _lanes);
        lane.Dispose();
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

        /// <summary>Feeds bytes. Those in a <see cref="SharedBuffer"/> are borrowed, and must not change.</summary>
        public void Append(ReadOnlyMemory<byte> bytes)
        {
            ObjectDisposedException.ThrowIf(_disposed, this);
            _lane?.Append(bytes);
            _alone?.AppendData(bytes.Span);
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
            Interlocked.Exchange(ref _group, null)?.End(_lane!);
        }
    }
}
