using Predastore.Actors.Alerts;
using Predastore.Actors.Client;
using Predastore.Actors.Metadata;
using Predastore.Actors.Problems;
using Predastore.Shards;

namespace Predastore.Actors.Nodes;

/// <summary>This node's copy of the problem log, and its exchange with the other nodes. Thread-safe.</summary>
public sealed class NodeProblems
{
    private readonly NodePeers _peers;
    private readonly Lock _lock = new();
    private volatile Copy _copy = new(new ProblemLog());
    private volatile bool _hasProof;

    internal NodeProblems(NodePeers peers)
    {
        _peers = peers;
        peers.Serve(QuestionKinds.ProblemLog, ProblemLogFormat.BytesMax, (_, bytes, _) =>
        {
            Take(bytes.Span);
            return Task.FromResult(_copy.Bytes);
        });
    }

    /// <summary>Called after each change. It must return at once.</summary>
    public event Action? Changed;

    /// <summary>Never change the object.</summary>
    public ProblemLog Log => _copy.Log;

    public ReadOnlySpan<byte> Bytes => _copy.Bytes;

    public ulong Digest => ProblemLogFormat.DigestOf(_copy.Bytes);

    /// <summary>
    /// True if the log may be stored and sent. A node that starts without a quorum may not know the feature level, but a log in
    /// its file or from another node proves it.
    /// </summary>
    public bool IsShared => _hasProof || _peers.FeatureLevel() >= Feature.Alerts;

    /// <summary>Merges a log from a file or from another node. False if it is damaged.</summary>
    public bool Take(ReadOnlySpan<byte> bytes)
    {
        if (ProblemLogFormat.Read(bytes) is not { } other)
            return false;
        _hasProof = true;
        Change(log => log.Equals(other) ? log
            : ProblemLogs.Merge(log, other).Pruned(TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds()));
        return true;
    }

    /// <summary>Returns the log after the change.</summary>
    public ProblemLog Change(Func<ProblemLog, ProblemLog> change)
    {
        ProblemLog after;
        lock (_lock)
        {
            after = change(_copy.Log);
            if (after.Equals(_copy.Log))
                return _copy.Log;
            _copy = new Copy(after);
        }

        Changed?.Invoke();
        return after;
    }

    /// <summary>Updates the copy of the alert targets with what the metadata has just returned.</summary>
    public void Keep(AlertTargets targets) => Change(log => targets.Equals(log.Targets ?? new AlertTargets())
        ? log
        : new ProblemLog(log) { Targets = targets, TargetsRevision = log.TargetsRevision + 1 });

    /// <summary>Exchanges the log with other nodes, by default with all that run. One that fails gets it later.</summary>
    public Task ShareAsync(CancellationToken cancel, IEnumerable<uint>? nodes = null) => !IsShared ? Task.CompletedTask
        : Task.WhenAll((nodes ?? _peers.Others.Where(_peers.Topology.View.IsAlive)).Select(async node =>
        {
            byte[]? response = await PeerCall.TryAsync(
                async limit => await _peers.SendAsync(node, QuestionKinds.ProblemLog, _copy.Bytes, limit).ConfigureAwait(false),
                NodePeers.Timeout, cancel).ConfigureAwait(false);
            Take(response);
        }));

    /// <summary>The problems of a status with their start times and acknowledgements.</summary>
    public IReadOnlyList<Problem> WithTimes(IReadOnlyList<Problem> problems, DateTimeOffset now)
    {
        (ProblemLog log, long nowMs) = (Log, now.ToUnixTimeMilliseconds());

        // A problem that the watching node has not recorded yet is at most half a minute old.
        return
        [
            .. from problem in problems
               let episode = log.FindOpen(problem.Code, problem.Subject)
               select problem with
               {
                   Since = TimeText.Clamp(episode?.SinceMs ?? nowMs),
                   AcknowledgedUntil = episode?.AcknowledgedUntil(problem.Severity, nowMs),
               },
        ];
    }

    private sealed record Copy(ProblemLog Log)
    {
        public byte[] Bytes { get; } = ProblemLogFormat.Write(Log);
    }
}
