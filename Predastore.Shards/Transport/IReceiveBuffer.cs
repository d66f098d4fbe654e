namespace Predastore.Shards.Transport;

/// <summary>Lends the bytes that a socket has received, so that TLS needs no copy of its own. One reader at a time.</summary>
public interface IReceiveBuffer
{
    /// <summary>The next bytes. They are valid until <see cref="Consume"/>.</summary>
    ReadOnlyMemory<byte> Received { get; }

    /// <summary>Drops the first bytes of <see cref="Received"/>.</summary>
    void Consume(int bytes);

    /// <summary>Waits for bytes while <see cref="Received"/> is empty. Returns false if the peer has closed.</summary>
    ValueTask<bool> ReceiveAsync(CancellationToken cancel);
}
