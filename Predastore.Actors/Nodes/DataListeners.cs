using Microsoft.Extensions.Logging;
using Predastore.Shards.Protocol;
using Predastore.Shards.Transport;

namespace Predastore.Actors.Nodes;

/// <summary>The ports on which a node serves shards and messages to other nodes. A single server has none.</summary>
internal sealed class DataListeners(ClusterNodeSettings settings, PlainReads? plain, ILogger log) : IAsyncDisposable
{
    private ClusterListener? _listener;

    public async Task OpenAsync(ShardGuard guard)
    {
        plain?.Listen(guard);
        if (settings.System.Trust is not { } trust)
            return;
        var options = new ShardServerOptions { Failed = (peer, error) => Log.PeerFailed(log, peer.Node, error.Message) };
        _listener = await ClusterListener.StartAsync(
            settings.DataEndpoint, trust, settings.Transport, new ShardServer(guard, options).HandleAsync, settings.Hub,
            settings.DataHost, null, (from, why) => Log.RefusedPeer(log, from?.ToString() ?? "?", why)).ConfigureAwait(false);
    }

    public async ValueTask DisposeAsync()
    {
        if (_listener is not null)
            await _listener.DisposeAsync().ConfigureAwait(false);
        if (plain is not null)
            await plain.DisposeAsync().ConfigureAwait(false);
    }
}
