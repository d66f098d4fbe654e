using System.Collections.Concurrent;
using Google.Protobuf;

namespace Predastore.Actors.Remoting;

/// <summary>
/// Carries messages of the metadata group on the control connections, past Akka.Remote. Each way through Akka.Remote wakes three threads more, and every
/// write of the cluster waits for several such messages. Where there is no connection, or the node is older, the caller sends through Akka.Remote, which
/// dials. A message may be lost, as any other. Thread-safe.
/// </summary>
internal sealed class StraightLine
{
    /// <summary>A message whose first byte is at least this is a metadata request or its reply. The others are Raft's.</summary>
    public const byte FirstRequestType = 0x40;

    [ThreadStatic]
    private static bool s_holding;

    private readonly ConcurrentDictionary<uint, ControlAssociation> _lines = new();
    private volatile Action<uint, ReadOnlyMemory<byte>>? _receiver, _requests;
    private volatile Action? _lost;
    private int _isFlushQueued;

    /// <summary>Says who takes messages, with the node that sent them as its certificate proves. What comes before is lost.</summary>
    /// <param name="receiver">Takes the messages.</param>
    /// <param name="lost">Hears that the connection to a node has ended.</param>
    public void Receive(Action<uint, ReadOnlyMemory<byte>> receiver, Action? lost = null) => (_receiver, _lost) = (receiver, lost);

    /// <summary>As <see cref="Receive"/>, for metadata requests and their replies.</summary>
    public void ReceiveRequests(Action<uint, ReadOnlyMemory<byte>> receiver) => _requests = receiver;

    /// <summary>Queues a message for a node until the next <see cref="Flush"/>; false if it must take another way.</summary>
    public bool TrySend(uint node, ByteString message) => _lines.TryGetValue(node, out ControlAssociation? line) && line.WriteStraight(message);

    /// <summary>The bytes that wait to be sent to a node.</summary>
    public int QueuedBytes(uint node) => _lines.TryGetValue(node, out ControlAssociation? line) ? line.QueuedBytes : 0;

    /// <summary>Lets the queued messages leave, those for one node together. Never blocks.</summary>
    public void Flush()
    {
        if (s_holding) return;
        foreach (KeyValuePair<uint, ControlAssociation> line in _lines)
            line.Value.Flush();
    }

    /// <summary>Flushes behind the work that waits for the thread pool now, so that a busy node sends many messages at once.</summary>
    public void FlushSoon()
    {
        if (Interlocked.Exchange(ref _isFlushQueued, 1) != 0) return;
        ThreadPool.UnsafeQueueUserWorkItem(static line =>
        {
            Interlocked.Exchange(ref line._isFlushQueued, 0);
            line.Flush();
        }, this, preferLocal: false);
    }

    /// <summary>Puts off the flushes of this thread until the result is disposed, so that messages that came together are answered together.</summary>
    internal Holding Hold()
    {
        s_holding = true;
        return new Holding(this);
    }

    /// <summary>Uses a new association. If there is one already, the new one takes its place, because the older one may be half dead.</summary>
    internal void Open(ControlAssociation association)
    {
        if (!association.IsStraight) return;
        _lines.TryGetValue(association.Node, out ControlAssociation? older);
        _lines[association.Node] = association;
        older?.Flush();
    }

    /// <summary>
    /// Uses an association that Akka.Remote was just heard on, if its node has no other. Two nodes may have two, and the newer may end first. The
    /// older is not taken unheard, because Akka.Remote may have abandoned it.
    /// </summary>
    internal void Adopt(ControlAssociation association)
    {
        if (association.IsStraight && !_lines.ContainsKey(association.Node)) _lines.TryAdd(association.Node, association);
    }

    /// <summary>Uses an association no longer.</summary>
    internal void Close(ControlAssociation association)
    {
        if (_lines.TryRemove(new KeyValuePair<uint, ControlAssociation>(association.Node, association))) _lost?.Invoke();
    }

    internal void Deliver(uint node, ReadOnlyMemory<byte> message)
        => (message.Span is [>= FirstRequestType, ..] ? _requests : _receiver)?.Invoke(node, message);

    internal readonly struct Holding(StraightLine line) : IDisposable
    {
        public void Dispose()
        {
            s_holding = false;
            line.Flush();
        }
    }
}
