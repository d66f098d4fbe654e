using System.Diagnostics.CodeAnalysis;
using Akka.Actor;
using Akka.Event;
using Predastore.Actors.Hosting.Partitions.Wire;
using Predastore.Shards;

namespace Predastore.Actors.Hosting.Partitions;

/// <summary>Times of a keeper, from <c>predastore.partitions</c>.</summary>
/// <param name="Tick">Pause between two rounds that went well.</param>
/// <param name="Deadline">A round is cancelled after this long.</param>
/// <param name="BackoffMin">Pause after the first failure; doubles with each further one.</param>
/// <param name="BackoffMax">The longest pause.</param>
internal sealed record PartitionTimes(TimeSpan Tick, TimeSpan Deadline, TimeSpan BackoffMin, TimeSpan BackoffMax)
{
    private const int Groups = 8;

    public static PartitionTimes From(Akka.Configuration.Config config) => new(
        config.GetTimeSpan("predastore.partitions.tick-interval"),
        config.GetTimeSpan("predastore.partitions.run-deadline"),
        config.GetTimeSpan("predastore.partitions.backoff-min"),
        config.GetTimeSpan("predastore.partitions.backoff-max"));

    /// <summary>
    /// Pause after a good round, between a half and one and a half ticks. All keepers of a node then begin at once, so that their queries share a few
    /// rounds of the metadata group.
    /// </summary>
    public TimeSpan UntilBeat(TimeSpan now) => (1.5 * Tick) - TimeSpan.FromTicks(now.Ticks % Math.Max(1, Tick.Ticks));

    /// <summary>
    /// The same for rounds that have work: they begin in groups, spread over the tick. Together they would need more connections
    /// than a node keeps open, and the TLS handshakes would stall the clients at every tick.
    /// </summary>
    public TimeSpan UntilStaggered(TimeSpan now, int partition) => UntilBeat(now + (Tick * (partition % Groups) / Groups));

    /// <summary>Pause after so many failures in a row.</summary>
    public TimeSpan After(int failures) => failures == 0 ? Tick : ExponentialBackoff.Delay(failures - 1, BackoffMin, BackoffMax);
}

/// <summary>
/// Runs the work of one partition, one round at a time: the next one begins only after the last one has returned, even if it ignored
/// its deadline. Stopping (the partition moves away) cancels the round.
/// </summary>
[SuppressMessage("Reliability", "CA1001", Justification = "Akka ends actors by PostStop; a round may hold the token for longer")]
internal sealed class PartitionKeeper : UntypedActor, IWithTimers
{
    private static readonly TimeSpan SettledPauseMax = TimeSpan.FromSeconds(30);

    private readonly int _partition;
    private readonly IPartitionWork _work;
    private readonly PartitionTimes _times;
    private readonly PartitionStates? _states;
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly CancellationTokenSource _stopped = new();
    private bool _running;
    private int _failures;

    public PartitionKeeper(int partition, IPartitionWork work, PartitionTimes times, PartitionStates? states)
    {
        _partition = partition;
        _work = work;
        _times = times;
        _states = states;
    }

    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props(int partition, IPartitionWork work, PartitionTimes times, PartitionStates? states = null) =>
        Akka.Actor.Props.Create(() => new PartitionKeeper(partition, work, times, states));

    protected override void PreStart() => Self.Tell(Tick.Instance);

    protected override void PostStop()
    {
        _stopped.Cancel();
        _work.HandOver(_partition);
        _states?.Stopped(this);
    }

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case TouchPartition:
                break;
            case Tick when !_running:
                _running = true;
                _states?.Began(this);
                RunAsync(_work, _partition, _times.Deadline, _stopped.Token).PipeTo(Self);
                break;
            case Tick:
                break;
            case RoundEnded ended:
                _running = false;
                Ended(ended.Error);
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    private void Ended(Exception? error)
    {
        _states?.Ended(this, _partition, error);
        _failures = error is null ? 0 : _failures + 1;
        if (error is not null)
        {
            // An error is logged with its stack trace.
            bool isDefect = error is SystemException and not (IOException or TimeoutException or OperationCanceledException
                or ObjectDisposedException or InvalidDataException);
            _log.Log(
                isDefect ? LogLevel.ErrorLevel : LogLevel.WarningLevel, error,
                "Maintenance of partition {0} failed {1} times in a row: {2}", _partition, _failures, error.Message);
        }

        if (error is null && _work.HasMore(_partition))
            Self.Tell(Tick.Instance);
        else if (error is null && _work.IsSettled(_partition))
            Rest(Context.System.Scheduler, Self, Context.System.Scheduler.MonotonicClock + SettledPauseMax);
        else
            Timers.StartSingleTimer(Tick.Instance, Tick.Instance, error is null ? UntilNextRound() : _times.After(_failures));
    }

    // The scheduler's thread looks for work at every tick, because a timer of the actor would wake a thread for each partition.
    private void Rest(IScheduler scheduler, IActorRef self, TimeSpan until)
        => scheduler.Advanced.ScheduleOnce(_times.UntilBeat(scheduler.MonotonicClock), () =>
        {
            if (scheduler.MonotonicClock < until && _work.IsSettled(_partition))
                Rest(scheduler, self, until);
            else
                self.Tell(Tick.Instance, ActorRefs.NoSender);
        });

    private TimeSpan UntilNextRound()
    {
        TimeSpan now = Context.System.Scheduler.MonotonicClock;
        return _work.ExpectsWork(_partition) ? _times.UntilStaggered(now, _partition) : _times.UntilBeat(now);
    }

    private static async Task<RoundEnded> RunAsync(IPartitionWork work, int partition, TimeSpan deadline, CancellationToken stopped)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(stopped);
        limit.CancelAfter(deadline);
        try
        {
            // Run it outside the actor's thread, because work that blocks before its first await would hold up other actors.
            await Task.Run(() => work.RunAsync(partition, limit.Token), CancellationToken.None);
            return new RoundEnded(null);
        }
        catch (OperationCanceledException) when (limit.IsCancellationRequested && !stopped.IsCancellationRequested)
        {
            return new RoundEnded(new TimeoutException($"not done after {deadline.TotalSeconds:0} s"));
        }
        catch (Exception e)
        {
            return new RoundEnded(e);
        }
    }

    private sealed class Tick : INoSerializationVerificationNeeded
    {
        public static readonly Tick Instance = new();
    }

    private sealed record RoundEnded(Exception? Error) : INoSerializationVerificationNeeded;
}
