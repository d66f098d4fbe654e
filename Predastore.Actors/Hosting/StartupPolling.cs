using Predastore.Shards;

namespace Predastore.Actors.Hosting;

/// <summary>
/// The parts of a starting node wait for each other, and each is ready within milliseconds. Their usual retry intervals would add
/// up to more than the whole start. So the attempts of about the first second follow each other quickly.
/// </summary>
public static class StartupPolling
{
    /// <summary>The attempts that have a shorter pause.</summary>
    public const int QuickAttempts = 48;

    private const int AttemptsPerStep = 12;
    private static readonly TimeSpan FirstPause = TimeSpan.FromMilliseconds(5);

    /// <summary>The pause after an attempt, counted from 0. It is never longer than <paramref name="usual"/>.</summary>
    public static TimeSpan Pause(long attempt, TimeSpan usual)
        => attempt < QuickAttempts ? ExponentialBackoff.Delay(attempt / AttemptsPerStep, FirstPause, usual) : usual;
}
