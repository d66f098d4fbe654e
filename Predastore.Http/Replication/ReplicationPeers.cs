using System.Collections.Concurrent;
using Predastore.Actors.Metadata;
using Predastore.Actors.Replication;
using Predastore.Http.Remotes;
using Predastore.Shards.Crypto;

namespace Predastore.Http.Replication;

/// <summary>
/// The ways to other Predastores. It keeps their connections, which close by themselves when idle. Thread-safe.
/// </summary>
public sealed class ReplicationPeers(MasterKeys masters, TimeProvider time)
{
    private const int PoolsMax = 256;

    private readonly ConcurrentDictionary<(string Address, string Ca, RemoteProxy? Proxy), HttpMessageInvoker> _pools = new();

    /// <summary>The peer connects only when it is called.</summary>
    public IReplicationPeer Of(RemoteRow remote) => new ReplicationClient(remote, secrets => PoolOf(remote, secrets), masters, time);

    private HttpMessageInvoker PoolOf(RemoteRow remote, RemoteSecrets secrets)
    {
        // Calls may still use the pools, so they are left to the collector.
        if (_pools.Count >= PoolsMax)
            _pools.Clear();
        return _pools.GetOrAdd(
            (remote.Address, remote.Ca, remote.Proxy),
            _ => new(RemoteSockets.HandlerOf(remote, secrets, RemoteSockets.IsLinkLocal)));
    }
}
