using System.Text;
using Predastore.Actors.Objects;
using Predastore.Shards;
using Predastore.Shards.Protocol;
using Predastore.Simulation.Tests.Raft;
using Predastore.Simulation.Tests.Store;

namespace Predastore.Simulation.Tests.Replication;

/// <summary>What two clusters share: the clock, the dice and the notes of a run.</summary>
internal sealed class ReplicationWorld : IDisposable
{
    public const long MinuteMs = 60_000;
    public const long DayMs = 24 * 60 * MinuteMs;

    private const long StartMs = 1_893_456_000_000;

    private readonly List<string> _notes = [];
    private long _leaptMs;
    private Exception? _violation;

    public ReplicationWorld(ReplicationSettings settings)
    {
        (Settings, Random) = (settings, new SimRandom(settings.Seed));
        Digest = new Digest(() => Clock.Now);
        AnswerOptions.SetInline(true);
        Entropy.Seed(new Random((int)(Random.Next() >> 33)));
        TransferArrays.Renew();
        Planted.Set(settings.Bug);
        Clock.AfterStep = AfterStep;
    }

    public static bool Traces { get; } = SeedRunner.Number("PREDA_TRACE") == 1;

    public ReplicationSettings Settings { get; }

    public VirtualClock Clock { get; } = new();

    public SimRandom Random { get; }

    /// <summary>Of every command, request and note.</summary>
    public Digest Digest { get; }

    /// <summary>Nothing new goes wrong while this is set.</summary>
    public bool Calm { get; set; } = true;

    /// <summary>The true time, in Unix milliseconds.</summary>
    public long NowMs => StartMs + Clock.Now + _leaptMs;

    /// <summary>Lets time pass in which no timer fires. Otherwise a month would take millions of steps.</summary>
    public void Leap(long ms) => _leaptMs += ms;

    public bool Strikes(ReplicationTrouble trouble, int perMille) => !Calm && Settings.Has(trouble) && Random.Chance(perMille);

    /// <summary>Does something again and again, until the world is calm. A scripted run does none of it.</summary>
    public void Repeat(int meanMs, Action action) => Clock.After(Random.Next(2 * meanMs), () =>
    {
        if (Calm || Settings.Script is not null)
            return;
        action();
        Repeat(meanMs, action);
    });

    public void Note(string what)
    {
        _notes.Add($"{Clock.Now} {what}");
        Digest.Add(Encoding.UTF8.GetBytes(what));
        Trace(() => what);
    }

    /// <summary>Prints a line if PREDA_TRACE is 1.</summary>
    public void Trace(Func<string> what)
    {
        if (Traces)
            Console.WriteLine($"{Clock.Now} {what()}");
    }

    /// <summary>Ends the run after this step. Production code would catch an exception.</summary>
    public void Fail(Exception violation) => _violation ??= violation;

    /// <summary>Ends the run if work in the background throws.</summary>
    public void Watch(Task work) => work.ContinueWith(
        ended => Fail(ended.Exception!.GetBaseException()), CancellationToken.None,
        TaskContinuationOptions.OnlyOnFaulted | TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);

    public void Run(long ms, Func<bool>? until = null)
    {
        AfterStep();
        Clock.RunUntil(Clock.Now + ms, until);
    }

    /// <summary>Runs until a step of a scenario has occurred, and fails if it does not.</summary>
    public void Await(string what, Func<bool> hasOccurred)
    {
        Run(5 * MinuteMs, hasOccurred);
        InvariantException.Check(hasOccurred(), $"The scenario has not occurred: {what}");
    }

    public string Describe() => string.Concat(_notes.TakeLast(25).Select(line => $"  {line}\n"));

    public void Dispose()
    {
        Clock.Dispose();
        AnswerOptions.SetInline(false);
        Entropy.Seed(null);
        Planted.Set(PlantedBug.None);
    }

    private void AfterStep()
    {
        InvariantException.Check(Clock.LeftThreadAt is null, $"the simulation left its thread{Clock.LeftThreadAt}");
        if (_violation is not null)
            throw _violation as InvariantException ?? new InvariantException(_violation.ToString());
    }
}
