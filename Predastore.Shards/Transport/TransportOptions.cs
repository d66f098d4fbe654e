using System.Numerics;

namespace Predastore.Shards.Transport;

/// <summary>Limits and times of the transports. The defaults suit a data centre and a loopback cluster alike.</summary>
public sealed record TransportOptions
{
    /// <summary>Versions of the shard protocol that this side speaks.</summary>
    public AlpnVersions Protocol { get; init; } = AlpnVersions.Shard;

    /// <summary>A dial that has not finished its handshake by then has failed.</summary>
    public TimeSpan DialTimeout { get; init; } = TimeSpan.FromSeconds(3);

    /// <summary>A peer that connects and has not finished its handshake by then is cut.</summary>
    public TimeSpan HandshakeTimeout { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>A read or write that makes no progress for that long fails, and its stream with it.</summary>
    public TimeSpan StreamIdle { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>A dialer closes a pooled connection that was not used for that long. Shorter than the listener's
    /// <see cref="ConnectionIdle"/>, so that it is the dialer who closes and a request rarely meets a closing connection.</summary>
    public TimeSpan PooledIdle { get; init; } = TimeSpan.FromSeconds(60);

    /// <summary>A listener closes a connection on which nothing was asked for that long.</summary>
    public TimeSpan ConnectionIdle { get; init; } = TimeSpan.FromSeconds(150);

    /// <summary>Time that running handlers get when a listener stops.</summary>
    public TimeSpan StopTimeout { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>After a failed dial the peer is not dialled again for this long, doubling up to <see cref="BackoffMax"/>.</summary>
    public TimeSpan BackoffMin { get; init; } = TimeSpan.FromMilliseconds(50);

    /// <summary>The longest pause between dials of one peer.</summary>
    public TimeSpan BackoffMax { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>
    /// If a peer was reached only over TLS, QUIC is not tried again for this long, doubling up to <see cref="FallbackMax"/>. The first pause is
    /// short, because a starting peer may just be slow.
    /// </summary>
    public TimeSpan FallbackMin { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>The longest time between two attempts of QUIC with a peer that only answers TLS.</summary>
    public TimeSpan FallbackMax { get; init; } = TimeSpan.FromMinutes(10);

    /// <summary>Time that an exchange waits for a permit among <see cref="StreamsPerPeerMax"/>. Shorter than anybody waits for a peer, so
    /// that want of permits never looks like silence.</summary>
    public TimeSpan PlaceTimeout { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>Exchanges under way with one peer, dialled; further ones wait up to <see cref="PlaceTimeout"/>.</summary>
    public int StreamsPerPeerMax { get; init; } =
        MachineLimits.Current.ShardsPerPeer(peers: 1) + MachineLimits.Current.StreamsPerPeer + 128;

    /// <summary>TLS handshakes under way with one peer, dialled. Many at once would all be slow, and refused by a peer that has its
    /// <see cref="HandshakesPerListenerMax"/>.</summary>
    public int DialsPerPeerMax { get; init; } = 16;

    /// <summary>
    /// Idle TLS connections kept for all peers together. Each peer gets an equal share, so a listener holds about as many from
    /// all its peers. That stays below the <see cref="ConnectionsPerListenerMax"/> of the smallest machine.
    /// </summary>
    public int PooledMax { get; init; } =
        Math.Clamp(MachineLimits.Current.SentShards + MachineLimits.Current.DownloadStreams, 128, 3072);

    /// <summary>The most QUIC connections per peer. Each has one thread, one send buffer and one congestion window.</summary>
    public int QuicConnectionsPerPeer { get; init; } =
        MachineLimits.Current.Scaled(Math.Clamp(MachineLimits.Current.Cores / 2, 4, 16), least: 2);

    /// <summary>
    /// The unread bytes that a new QUIC stream accepts; a power of two. The library doubles it while it limits a fast reader.
    /// </summary>
    public int QuicStreamWindowBytes { get; init; } =
        1 << BitOperations.Log2((uint)MachineLimits.Current.Scaled(1 << 20, least: 128 << 10));

    /// <summary>Streams that one QUIC connection may have open at once.</summary>
    public int QuicStreamsPerConnectionMax { get; init; } = 2 * MachineLimits.ShardsPerPeerMax;

    /// <summary>Connections that one listener holds; further ones are closed at once.</summary>
    public int ConnectionsPerListenerMax { get; init; } =
        4096 + MachineLimits.Current.ReceivedShards + MachineLimits.Current.DownloadStreams;

    /// <summary>True if threads of the owner block on the TLS connections; see <see cref="BlockingSocketStream"/>.</summary>
    internal bool Blocking { get; init; }

    /// <summary>Handshakes under way at one listener: what strangers can make it hold. Further ones are closed at once.</summary>
    public int HandshakesPerListenerMax { get; init; } = 256;

    /// <summary>Exchanges under way at one listener from one peer; further ones are closed at once.</summary>
    public int StreamsPerRemoteNodeMax { get; init; } = 2 * MachineLimits.ShardsPerPeerMax;

    /// <summary>Clock for limits and pools.</summary>
    public TimeProvider Time { get; init; } = TimeProvider.System;
}
