using System.Runtime.Intrinsics;

namespace Predastore.Shards.Codec;

/// <summary>
/// The MD5 of one message, which is hashed in lockstep with others. Bytes wait until their memory or the digest is wanted. The
/// thread that then hashes them claims up to three other lanes that have bytes, so nobody waits for a partner. While cores are
/// spare, a pool thread hashes each lane alone as the caller reads on. A thread that has a claim never waits for another claim,
/// or for I/O. One caller at a time.
/// </summary>
internal sealed class Md5Lane : IDisposable
{
    // After this many bytes, a thread gives up its claims and looks for partners again.
    private const int TurnBytes = 512 << 10;

    // Fewer bytes are not worth waking a thread.
    private const int BackgroundBytesMin = 256 << 10;
    private const int ClaimWaitMs = 100;
    private const int NotWaiting = -1;

    private readonly Md5Lockstep _lockstep;
    private readonly LinkedListNode<Md5Lane> _offer;

    // Also the lock of this lane. It is not held while the kernel runs.
    private readonly Md5Backlog _backlog;
    private int _awaitedBytes = NotWaiting;
    private bool _claimed;
    private bool _disposed;
    private volatile bool _inBackground;

    public Md5Lane(Md5Lockstep lockstep) => (_lockstep, _offer, _backlog) = (lockstep, new(this), new(lockstep.Hold));

    public void Append(ReadOnlyMemory<byte> bytes)
    {
        lock (_backlog)
        {
            _backlog.Add(bytes);
            Offer();
        }

        HashDownTo(_lockstep.AllowedBytes(_backlog.HeldBytes));
        if (!_inBackground && _backlog.HeldBytes >= BackgroundBytesMin && _lockstep.HasSpareCores)
        {
            _inBackground = true;
            ThreadPool.UnsafeQueueUserWorkItem(static lane => lane.HashInBackground(), this, preferLocal: false);
        }
    }

    /// <summary>The digest; once, at the end.</summary>
    public byte[] Finish()
    {
        HashDownTo(0);
        lock (_backlog)
            return _backlog.Finish();
    }

    public void Dispose()
    {
        lock (_backlog)
        {
            _disposed = true;
            _lockstep.Withdraw(_offer);

            // Otherwise a thread still reads the buffers, and releases them with its claim.
            if (!_claimed)
                _backlog.Clear();
        }
    }

    private void HashDownTo(int heldBytes)
    {
        while (true)
        {
            lock (_backlog)
            {
                _awaitedBytes = heldBytes;
                while (_claimed && _backlog.HeldBytes > heldBytes)
                    Monitor.Wait(_backlog, ClaimWaitMs);
                _awaitedBytes = NotWaiting;
                if (_backlog.HeldBytes <= heldBytes)
                    return;
                _claimed = true;
            }

            HashOneTurn(heldBytes);
        }
    }

    private void HashInBackground()
    {
        while (_lockstep.HasSpareCores && TryClaim())
            HashOneTurn(0);
        _inBackground = false;
    }

    // Begins with the claim of this lane, and ends without it.
    private void HashOneTurn(int heldBytes)
    {
        Span<Md5Lane> lanes = [this, this, this, this];
        int count = 1;
        try
        {
            while (count < lanes.Length && _lockstep.TakeOffer() is { } other)
            {
                if (other.TryClaim())
                    lanes[count++] = other;
            }

            while (count > 1 && count < _lockstep.VectorLanesMin)
                lanes[--count].Unclaim();
            for (int total = 0, step = 1; step > 0 && total < TurnBytes && _backlog.HeldBytes > heldBytes; total += step)
                step = HashStep(lanes[..count]);
        }
        finally
        {
            foreach (Md5Lane lane in lanes[..count])
                lane.Unclaim();
        }
    }

    // Hashes as many bytes as all lanes have in one piece, and returns that number.
    private int HashStep(ReadOnlySpan<Md5Lane> lanes)
    {
        Span<Vector128<uint>> states = stackalloc Vector128<uint>[Md5Kernel.Lanes];
        Span<ReadOnlyMemory<byte>> blocks = [default, default, default, default];
        int bytes = TurnBytes;
        for (int i = 0; i < lanes.Length; i++)
        {
            Md5Backlog backlog = lanes[i]._backlog;
            lock (backlog)
                (blocks[i], states[i]) = (backlog.Next(), backlog.State);
            bytes = Math.Min(bytes, blocks[i].Length);
        }

        if (bytes == 0)
            return 0;
        blocks[lanes.Length..].Fill(blocks[0]);
        if (lanes.Length < _lockstep.VectorLanesMin)
            states[0] = Md5Scalar.Append(states[0], blocks[0].Span[..bytes]);
        else
            KernelLibrary.AppendFourMd5(states, blocks[0].Span[..bytes], blocks[1].Span, blocks[2].Span, blocks[3].Span);
        for (int i = 0; i < lanes.Length; i++)
            lanes[i].Advance(bytes, states[i]);
        return bytes;
    }

    private void Advance(int bytes, Vector128<uint> state)
    {
        lock (_backlog)
        {
            _backlog.Advance(bytes, state);
            if (_backlog.HeldBytes <= _awaitedBytes)
                Monitor.Pulse(_backlog);
        }
    }

    private bool TryClaim()
    {
        lock (_backlog)
        {
            if (_claimed || _backlog.HeldBytes == 0)
                return false;
            _claimed = true;
            return true;
        }
    }

    private void Unclaim()
    {
        lock (_backlog)
        {
            _claimed = false;
            if (_disposed)
                _backlog.Clear();
            Offer();
            if (_awaitedBytes != NotWaiting)
                Monitor.Pulse(_backlog);
        }
    }

    // A thread that takes the offer at this moment tries to claim the lane next, so a stale look at the list loses nothing.
    private void Offer()
    {
        if (!_claimed && _backlog.HeldBytes > 0 && _offer.List is null)
            _lockstep.Offer(_offer);
    }
}
