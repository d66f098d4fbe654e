using Google.Protobuf;
using Predastore.Actors.Metadata;

namespace Predastore.Actors.Replication;

/// <summary>When a link has its next turn. Nothing is lost with it: a new leader only tries everything once sooner.</summary>
internal sealed class ReplicationSchedule(TimeProvider time)
{
    private const long CheckEveryMs = 7 * 86_400_000L;
    private static readonly TimeSpan Heartbeat = TimeSpan.FromSeconds(10), Soon = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan BackoffMin = TimeSpan.FromMilliseconds(250), Slice = TimeSpan.FromSeconds(5);

    private long? _greetedAt, _failedAt, _retriedAt;
    private long _sentAtGreeting;
    private TimeSpan _backoff;
    private volatile bool _hasSent;

    public Task Turn { get; private set; } = Task.CompletedTask;

    public long BegunAt { get; private set; }

    /// <summary>True while other links of the remote wait for a turn.</summary>
    public bool OthersWait { get; set; }

    /// <summary>Where the search among the failing rows goes on.</summary>
    public ByteString FailingCursor { get; set; } = ByteString.Empty;

    public bool MustYield => OthersWait && time.GetElapsedTime(BegunAt) > Slice;

    public static bool IsCheckDue(ReplicationStreamRow link, long nowMs)
        => link is { State: ReplicationStreamState.Active, Scanning: false, Check: null }
        && nowMs - (link.Checked?.EndedMs ?? link.CreatedMs) >= CheckEveryMs;

    public bool WantsTurn(ReplicationStreamRow link, long nowMs) => Passed(_failedAt, _backoff)
        && (link.State == ReplicationStreamState.Removed || (!link.Paused
            && (link.Backlog > link.Failing || link.Scanning || link.Check is not null || IsCheckDue(link, nowMs) || IsRetryDue(link)
                || IsGreetingDue(link))));

    /// <summary>A site tells its time once for all its links, so those greet only to let the target drop its graves.</summary>
    public bool IsGreetingDue(ReplicationStreamRow link) => link.Error is not null || _greetedAt is null
        || (_hasSent || link.Sent != _sentAtGreeting ? Passed(_greetedAt, Soon) : !link.Site && Passed(_greetedAt, Heartbeat));

    public bool IsRetryDue(ReplicationStreamRow link) => link.Failing > 0 && Passed(_retriedAt, Soon);

    public void Begin(Func<Task> turn)
    {
        (BegunAt, OthersWait) = (time.GetTimestamp(), false);
        Turn = turn();
    }

    // The count also tells of what a former leader sends after this greeting.
    public void Greeted(ReplicationStreamRow link) => (_greetedAt, _hasSent, _sentAtGreeting) = (time.GetTimestamp(), false, link.Sent);

    public void Sent() => _hasSent = true;

    public void Retried() => _retriedAt = time.GetTimestamp();

    public void Succeeded() => (_failedAt, _backoff) = (null, TimeSpan.Zero);

    /// <summary>The link rests, each time for twice as long. A switch of sites waits for its links, so they rest less.</summary>
    public void Failed(bool isSite) => (_failedAt, _backoff) = (
        time.GetTimestamp(),
        TimeSpan.FromTicks(Math.Clamp(_backoff.Ticks * 2, BackoffMin.Ticks, (isSite ? 2 * Soon : Heartbeat).Ticks)));

    private bool Passed(long? since, TimeSpan span) => since is null || time.GetElapsedTime(since.Value) >= span;
}
