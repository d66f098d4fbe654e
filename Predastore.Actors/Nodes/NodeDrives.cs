using Predastore.Actors.Metadata;
using Predastore.Actors.Serialization;
using Predastore.Actors.Stores;
using Predastore.Shards.Protocol;

namespace Predastore.Actors.Nodes;

/// <summary>Carries the requests for MinIO's drives between nodes. A higher layer reads their bytes. Thread-safe.</summary>
public sealed class NodeDrives
{
    private readonly NodePeers _peers;
    private readonly ShardService _service;

    internal NodeDrives(NodePeers peers, ShardService service) => (_peers, _service) = (peers, service);

    /// <summary>The other nodes that are running, and know these requests.</summary>
    public IEnumerable<uint> Others
        => _peers.FeatureLevel() < Feature.MinioDrives ? [] : _peers.Others.Where(_peers.Topology.View.IsAlive);

    /// <summary>Answers the requests of other nodes. The handler gets the request, and writes the response.</summary>
    public void Serve(int requestBytesMax, Func<ReadOnlyMemory<byte>, Stream, CancellationToken, Task> respond)
        => _service.Handle(QuestionKinds.MinioDrives, async (input, output, _, cancel) => await respond(
            await MessageBody.ReadAsync(input, requestBytesMax, "request for a drive", cancel).ConfigureAwait(false),
            output, cancel).ConfigureAwait(false));

    /// <summary>Sends a request, and lets <paramref name="read"/> take the response. The caller bounds the time.</summary>
    /// <exception cref="IOException">The node cannot be reached, or refuses the request.</exception>
    public async Task AskAsync(uint node, byte[] request, Func<Stream, Task> read, CancellationToken cancel)
    {
        try
        {
            MessageExchange exchange = await _peers.OpenAsync(node, QuestionKinds.MinioDrives, cancel).ConfigureAwait(false);
            await using (exchange.ConfigureAwait(false))
            {
                await exchange.Output.WriteAsync(request, cancel).ConfigureAwait(false);
                await exchange.CompleteAsync(cancel).ConfigureAwait(false);
                Stream reply = await exchange.ReplyAsync(cancel).ConfigureAwait(false);
                await read(reply).ConfigureAwait(false);

                // Only a connection whose reply has been read to its end is used again.
                _ = await reply.ReadAsync(new byte[1], cancel).ConfigureAwait(false);
            }
        }
        catch (ShardException error)
        {
            throw new IOException(error.Message, error);
        }
    }
}
