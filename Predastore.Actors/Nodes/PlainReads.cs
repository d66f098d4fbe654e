using System.Net;
using Microsoft.Extensions.Logging;
using Predastore.Actors.Stores;
using Predastore.Shards.Protocol;

namespace Predastore.Actors.Nodes;

/// <summary>Both ends of the plain connections of a node that has a port for them.</summary>
internal sealed partial class PlainReads(IPEndPoint endpoint, ShardClient client, ShardService service, ILogger log)
    : IAsyncDisposable
{
    private PlainServer? _server;

    public PlainClient Client { get; } = new(client, TimeProvider.System, (node, why) => LogGaveUp(log, node, why));

    /// <exception cref="IOException">The port cannot be bound.</exception>
    public void Listen(IShardService disks)
    {
        _server = new PlainServer(endpoint, disks);
        service.Handle(PlainServer.MessageKind, _server.OfferAsync);
    }

    public ValueTask DisposeAsync()
    {
        Client.Dispose();
        return _server?.DisposeAsync() ?? default;
    }

    [LoggerMessage(50, LogLevel.Warning, "Downloads read from node {Other} over TLS or QUIC for a minute, because {Why}")]
    private static partial void LogGaveUp(ILogger log, uint other, string why);
}
