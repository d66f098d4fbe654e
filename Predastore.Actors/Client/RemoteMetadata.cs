using Akka.Actor;
using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Actors.Raft;
using Predastore.Actors.Raft.Core;
using Predastore.Actors.Topology;

namespace Predastore.Actors.Client;

/// <summary>Sends a message to a node on the data plane and returns its reply.</summary>
public delegate Task<byte[]> BulkRequest(uint node, uint kind, ReadOnlyMemory<byte> payload, CancellationToken cancel);

/// <summary>
/// The metadata group seen from a process without a replica that can answer: asks the replicas of other nodes in turn.
/// </summary>
public sealed class RemoteMetadata(ITopology topology, BulkRequest bulk) : IMetadata
{
    private static readonly TimeSpan Grace = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan LinkInterval = TimeSpan.FromSeconds(1);

    // Three rounds of the cluster watch, which asks every 3 seconds.
    private static readonly TimeSpan ResponseHolds = TimeSpan.FromSeconds(10);

    private readonly KnownBuckets _buckets = new();
    private int _turn;
    private long _respondedAt;
    private ulong _ringEpoch;

    internal TimeProvider Time { get; init; } = TimeProvider.System;

    /// <summary>The way past Akka.Remote; null while the cluster lacks the feature level for it.</summary>
    internal Func<StraightRequests?> Straight { get; init; } = static () => null;

    /// <summary>Asks a node on its peer port; null if it is not reachable. The simulation replaces this.</summary>
    internal Func<uint, MetadataRequest, TimeSpan, CancellationToken, Task<MetadataReply>?> AskPeer { get; init; }
        = (node, request, timeout, cancel)
            => topology.Find(node, $"user/{MetadataEndpointActor.Name}")?.Ask<MetadataReply>(request, timeout, cancel);

    /// <inheritdoc/>
    public ulong RingEpoch => Volatile.Read(ref _ringEpoch);

    /// <summary>True if the metadata group has recently served a request through another node.</summary>
    public bool Responds => Volatile.Read(ref _respondedAt) is not 0 and var at && Time.GetElapsedTime(at) < ResponseHolds;

    /// <summary>
    /// True if the link to the leader is broken, and that to another replica is not. Heartbeats may still arrive then, so the
    /// local replica would keep forwarding requests that are lost.
    /// </summary>
    public bool HasBetterPathTo(uint leader) => leader != topology.View.Self
        && (topology.Links.IsBroken(leader) || topology.View.Nodes.GetValueOrDefault(leader) is { IsUnreachable: true })
        && topology.View.DbNodes.Any(node => node != topology.View.Self && IsLinked(node));

    /// <inheritdoc/>
    public async Task<CommandResult> ProposeAsync(Command command, TimeSpan timeout, CancellationToken cancel)
    {
        // A replica drops a far too large request unread. That looks like an unknown outcome, which is retried for ever.
        if (CommandSize.Refusal(command) is { } tooLarge)
            return tooLarge;

        // The metadata keeps the result of each write ID, so a repetition changes nothing.
        var request = new MetadataRequest { Command = command, RepeatsCommand = command.WriteId != 0 };
        MetadataReply reply = await AskAsync(request, timeout, cancel).ConfigureAwait(false);
        return reply.Result ?? throw Failed(reply);
    }

    /// <inheritdoc/>
    public async Task<QueryResult> QueryAsync(Query query, TimeSpan timeout, CancellationToken cancel)
    {
        var request = new MetadataRequest { Query = query };
        KnownBuckets.Known? offered = _buckets.Offer(request);
        MetadataReply reply = await AskAsync(request, timeout, cancel).ConfigureAwait(false);
        _buckets.Complete(request, reply, offered);
        return reply.Answer ?? throw Failed(reply);
    }

    /// <summary>A change of the group itself.</summary>
    public async Task<ChangeResult> ChangeAsync(MembershipChange change, TimeSpan timeout, CancellationToken cancel)
    {
        try
        {
            MetadataReply reply = await AskAsync(new MetadataRequest { Change = change.ToWire() }, timeout, cancel).ConfigureAwait(false);
            return reply.Changed?.ToResult() ?? (reply.Outcome == MetadataReply.Types.Outcome.Unavailable
                ? ChangeResult.Later(reply.Message)
                : ChangeResult.Unknown(reply.Message));
        }
        catch (StoreException error)
        {
            return ChangeResult.Later(error.Message);
        }
    }

    private async Task<MetadataReply> AskAsync(MetadataRequest request, TimeSpan timeout, CancellationToken cancel)
    {
        request.TimeoutMs = (long)timeout.TotalMilliseconds;
        bool onBulk = request.CalculateSize() > MetadataEndpoint.ControlBytesMax;
        MetadataReply? last = null;
        foreach (uint node in Candidates())
        {
            last = await AskAsync(node, request, onBulk, timeout, cancel).ConfigureAwait(false);
            if (last.Outcome == MetadataReply.Types.Outcome.TooLarge)
            {
                last = await AskAsync(node, request, true, timeout, cancel).ConfigureAwait(false);

                // The command has been applied, whatever became of its repetition.
                if (request.Command is not null && last.Outcome != MetadataReply.Types.Outcome.Answered)
                    last.Outcome = MetadataReply.Types.Outcome.Unknown;
            }

            if (last.Outcome == MetadataReply.Types.Outcome.Answered)
            {
                Volatile.Write(ref _respondedAt, Time.GetTimestamp());
                Volatile.Write(ref _ringEpoch, last.RingEpoch);
            }

            // Ask another replica in this attempt only if the command was certainly not proposed.
            if (last.Outcome != MetadataReply.Types.Outcome.Unavailable)
                return last;
        }

        return last ?? throw new StoreException(StoreFailure.Unavailable, "This node cannot reach any metadata replica.");
    }

    private async Task<MetadataReply> AskAsync(
        uint node, MetadataRequest request, bool onBulk, TimeSpan timeout, CancellationToken cancel)
    {
        try
        {
            if (!onBulk)
            {
                TimeSpan wait = timeout + Grace;
                return (Straight()?.TryAsk(node, request, wait, cancel) ?? AskPeer(node, request, wait, cancel)) is { } asked
                    ? await WatchAsync(node, asked).ConfigureAwait(false)
                    : new MetadataReply { Outcome = MetadataReply.Types.Outcome.Unavailable, Message = $"node {node} is not reachable" };
            }

            using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancel);
            limit.CancelAfter(timeout + Grace);
            try
            {
                Task<byte[]> reply = bulk(node, MetadataEndpoint.MessageKind, request.ToByteArray(), limit.Token);
                return MetadataReply.Parser.ParseFrom(await WatchAsync(node, reply).ConfigureAwait(false));
            }
            finally
            {
                await limit.CancelAsync().ConfigureAwait(false);
            }
        }
        catch (Exception error) when (error is not OperationCanceledException || !cancel.IsCancellationRequested)
        {
            // Do not suspect the node's disks, because its replica may only be starting.
            bool query = request.WhatCase == MetadataRequest.WhatOneofCase.Query;
            return new MetadataReply
            {
                // A query can be repeated at any replica. A command that may have arrived cannot.
                Outcome = query ? MetadataReply.Types.Outcome.Unavailable : MetadataReply.Types.Outcome.Unknown,
                Message = $"node {node}: {error.GetType().Name}",
            };
        }
    }

    // Over a broken link or a lost connection, a request waits only for a second. Another replica may be able to respond by then.
    private async Task<T> WatchAsync<T>(uint node, Task<T> reply)
    {
        while (node != topology.View.Self)
        {
            await ((Task)reply).WaitAsync(LinkInterval, Time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (reply.IsCompleted)
                break;
            topology.Links.Doubt(node);
            if (topology.Responds(node) && !topology.Links.IsBroken(node))
                continue;
            _ = reply.ContinueWith(
                static task => _ = task.Exception,
                CancellationToken.None, TaskContinuationOptions.OnlyOnFaulted, TaskScheduler.Default);
            throw new IOException($"the link to node {node} is broken");
        }

        return await reply.ConfigureAwait(false);
    }

    private bool IsLinked(uint node) => topology.IsUsable(node) && !topology.Links.IsAvoided(node);

    // This node is last, because its replica was not used for a reason.
    private IOrderedEnumerable<uint> Candidates()
    {
        uint[] usable = [.. topology.View.DbNodes.Where(topology.IsUsable)];
        uint first = (uint)Interlocked.Increment(ref _turn);
        return usable.Select((_, at) => usable[(first + at) % usable.Length])
            .OrderBy(node => (node == topology.View.Self, topology.Links.IsBroken(node), topology.Slow.Nodes.Contains(node)));
    }

    private static StoreException Failed(MetadataReply reply) => new(
        reply.Outcome switch
        {
            MetadataReply.Types.Outcome.Unavailable => StoreFailure.Unavailable,
            MetadataReply.Types.Outcome.Full => StoreFailure.Full,
            _ => StoreFailure.Unknown,
        },
        $"The metadata group did not respond: {reply.Message}");
}
