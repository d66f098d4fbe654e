using System.Runtime.CompilerServices;
using Google.Protobuf;
using Predastore.Actors.Metadata;

namespace Predastore.Actors.Nodes;

/// <summary>
/// Gathers the events of a bucket for a client that listens. One replica tells of all changes, in their order. Each node tells
/// of the reads that it serves. Thread-safe.
/// </summary>
public sealed class NodeListeners
{
    /// <summary>The most listeners without a key, in the whole cluster.</summary>
    public const int AnonymousMax = BucketListeners.ListenersMax / 4;

    private const int QuestionBytesMax = 16 << 10;

    private static readonly TimeSpan PauseBusy = TimeSpan.FromMilliseconds(25), PauseQuiet = TimeSpan.FromMilliseconds(200);

    private readonly NodePeers _peers;
    private readonly IReadOnlyCollection<uint> _replicas;
    private int _anonymous;

    internal NodeListeners(NodePeers peers, IReadOnlyCollection<uint> replicas)
    {
        (_peers, _replicas) = (peers, replicas);
        peers.Serve(QuestionKinds.Listen, ListenQuestion.Parser, QuestionBytesMax, (_, question) => Local.Answer(question));
    }

    /// <summary>What waits on this node.</summary>
    public BucketListeners Local { get; } = new(TimeProvider.System);

    /// <summary>Yields the events of each round, also if there are none. No change is missed after the first round.</summary>
    /// <exception cref="StoreException">Changes would be missing, or there are too many listeners.</exception>
    public async IAsyncEnumerable<IReadOnlyList<EventRow>> ListenAsync(
        ulong bucketId, NotificationRule rule, bool isAnonymous, [EnumeratorCancellation] CancellationToken cancel)
    {
        var question = new ListenQuestion { Id = (ulong)Random.Shared.NextInt64(), BucketId = bucketId, Rule = rule };
        uint teller = _replicas.OrderBy(node => node != _peers.Self).ThenBy(node => !_peers.Topology.IsUsable(node)).First();
        bool wantsReads = EventNames.CoversReads(rule);
        if (isAnonymous)
            AdmitAnonymous();
        try
        {
            for (bool isFirst = true; ; isFirst = false)
            {
                ListenAnswer?[] answers = await AskAsync(cancel).ConfigureAwait(false);
                if (answers[0] is { IsFull: true })
                    throw new StoreException(StoreFailure.Busy,
                        $"A node accepts at most {BucketListeners.ListenersMax} listeners.");
                List<EventRow> events = [.. answers.OfType<ListenAnswer>().SelectMany(answer => answer.Events)];
                yield return events;
                if (answers[0] is not { HasGap: false } told || (told.IsNew && !isFirst))
                    throw new StoreException(
                        StoreFailure.Unavailable, $"A listener is too slow, or node {teller} does not respond.");
                await Task.Delay(events.Count > 0 ? PauseBusy : PauseQuiet, cancel).ConfigureAwait(false);
            }
        }
        finally
        {
            if (isAnonymous)
                Interlocked.Decrement(ref _anonymous);
            question.End = true;
            await AskAsync(CancellationToken.None).ConfigureAwait(false);
        }

        Task<ListenAnswer?[]> AskAsync(CancellationToken limit) => Task.WhenAll(
            _peers.All.Where(node => wantsReads && node != teller && _peers.Topology.IsUsable(node)).Prepend(teller)
                .Select(node =>
            {
                var own = new ListenQuestion(question) { Changes = node == teller };
                return node == _peers.Self
                    ? Task.FromResult<ListenAnswer?>(Local.Answer(own))
                    : _peers.AskAsync(node, QuestionKinds.Listen, own.ToByteArray(), ListenAnswer.Parser, limit);
            }));
    }

    // A listener takes a slot on every node, so each node admits only its share.
    private void AdmitAnonymous()
    {
        if (Interlocked.Increment(ref _anonymous) <= Math.Max(1, AnonymousMax / _peers.All.Count()))
            return;
        Interlocked.Decrement(ref _anonymous);
        throw new StoreException(StoreFailure.Busy, "This node has reached its limit of anonymous listeners.")
        {
            Advice = "There are too many anonymous listeners. Sign the request, or try again later.",
        };
    }
}
