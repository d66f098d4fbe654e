using System.Collections.Concurrent;
using Predastore.Actors.Metadata;
using Predastore.Actors.Replication;
using Predastore.Http.Outbound;
using Predastore.Http.Remotes;
using Predastore.Shards.Crypto;

namespace Predastore.Http.Replication;

/// <summary>
/// Creates clients for other Predastores, and pools their connections. Idle connections close by themselves. Thread-safe.
/// </summary>
public sealed class ReplicationPeers(MasterKeys masters, TimeProvider time)
{
    private const int PoolsMax = 256;

    private readonly ConcurrentDictionary<(string Address, string Ca, RemoteProxy? Proxy), HttpMessageInvoker> _pools = new();

    /// <summary>The peer connects only when it is called.</summary>
    public IReplicationPeer Of(RemoteRow remote)
        => new ReplicationClient(remote, secrets => PoolOf(remote, secrets), masters, time);

    /// <summary>Tests that a remote is reachable and accepts its replication key.</summary>
    /// <exception cref="ReplicationException">It is not, or does not.</exception>
    public async Task TestKeyAsync(RemoteRow remote, CancellationToken cancel)
    {
        var test = new ReplicationRequest { Test = new ReplicationHeader() };
        if (await Of(remote).CallAsync(test, null, cancel) is { Error: { } error })
            throw new ReplicationException(error);
    }

    private HttpMessageInvoker PoolOf(RemoteRow remote, RemoteSecrets secrets)
    {
        // Running calls may still use the pools, so they are left to the garbage collector.
        if (_pools.Count >= PoolsMax)
            _pools.Clear();
        return _pools.GetOrAdd(
            (remote.Address, remote.Ca, remote.Proxy),
            _ => new(RemoteSockets.HandlerOf(remote, secrets, AddressFilter.IsLinkLocal)));
    }
}
