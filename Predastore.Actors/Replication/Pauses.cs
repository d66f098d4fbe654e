namespace Predastore.Actors.Replication;

/// <summary>Short waits of code that the simulation runs.</summary>
internal static class Pauses
{
    /// <summary>A cancelled <c>Task.Delay</c> would go on in another thread, and then a seed could not be run again.</summary>
    public static Task PauseAsync(this TimeProvider time, TimeSpan pause, CancellationToken cancel)
        => Task.Delay(pause, time, CancellationToken.None).WaitAsync(cancel);
}
