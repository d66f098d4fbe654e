using Google.Protobuf;
using Predastore.Actors.Client;
using Predastore.Actors.Metadata;

namespace Predastore.Simulation.Tests.Store;

/// <summary>The metadata group as a process without a replica reaches it.</summary>
internal sealed class SimRemoteMetadata(SimProcess process, SimNetwork network) : IMetadata
{
    private static readonly TimeSpan Grace = TimeSpan.FromMilliseconds(500);

    private int _turn;

    /// <summary>The production client over the same network. It takes only requests that fit the peer port.</summary>
    public RemoteMetadata Production() => new(process.Topology, (_, _, _, _) => throw new NotSupportedException())
    {
        Time = process.Time,
        AskPeer = (node, request, timeout, _)
            => process.Topology.IsUsable(node) ? AskAsync(node, request, timeout - Grace) : null,
    };

    public async Task<CommandResult> ProposeAsync(Command command, TimeSpan timeout, CancellationToken cancel)
    {
        MetadataReply reply = await AskAsync(new MetadataRequest { Command = command }, timeout);
        return reply.Result ?? throw Failed(reply);
    }

    public async Task<QueryResult> QueryAsync(Query query, TimeSpan timeout, CancellationToken cancel)
    {
        MetadataReply reply = await AskAsync(new MetadataRequest { Query = query }, timeout);
        return reply.Answer ?? throw Failed(reply);
    }

    private async Task<MetadataReply> AskAsync(MetadataRequest request, TimeSpan timeout)
    {
        request.TimeoutMs = (long)timeout.TotalMilliseconds;
        uint[] usable = [.. process.Topology.View.DbNodes.Where(process.Topology.IsUsable)];
        MetadataReply? last = null;
        for (int i = 0; i < usable.Length; i++)
        {
            last = await AskAsync(usable[(_turn + i) % usable.Length], request, timeout);

            // Only what was certainly not proposed may go to another replica within this attempt.
            if (last.Outcome != MetadataReply.Types.Outcome.Unavailable)
                return last;
        }

        _turn++;
        return last ?? throw new StoreException(StoreFailure.Unavailable, "No node with a metadata replica is reachable.");
    }

    private Task<MetadataReply> AskAsync(uint node, MetadataRequest request, TimeSpan timeout)
    {
        var answer = new TaskCompletionSource<MetadataReply>();
        network.Ask(process, node, request.ToByteArray(), ServeAsync, bytes => answer.TrySetResult(MetadataReply.Parser.ParseFrom(bytes)));
        process.After((long)(timeout + Grace).TotalMilliseconds, () => answer.TrySetResult(new MetadataReply
        {
            // A query may be asked again anywhere; a command that may have arrived may not.
            Outcome = request.WhatCase == MetadataRequest.WhatOneofCase.Query
                ? MetadataReply.Types.Outcome.Unavailable
                : MetadataReply.Types.Outcome.Unknown,
            Message = $"node {node} did not answer",
        }));
        return answer.Task;
    }

    private static async Task ServeAsync(SimProcess target, byte[] request, Action<byte[]> reply)
    {
        if (target.Endpoint is { } endpoint)
            reply((await endpoint.HandleAsync(MetadataRequest.Parser.ParseFrom(request), CancellationToken.None)).ToByteArray());
    }

    private static StoreException Failed(MetadataReply reply) => new(
        reply.Outcome == MetadataReply.Types.Outcome.Unavailable ? StoreFailure.Unavailable : StoreFailure.Unknown, reply.Message);
}
