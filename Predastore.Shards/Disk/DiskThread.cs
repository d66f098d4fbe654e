namespace Predastore.Shards.Disk;

/// <summary>Calls to a disk that may hang. Nothing can cancel such a call, so each gets a thread of its own.</summary>
public static class DiskThread
{
    /// <summary>How long others wait for a look at a disk.</summary>
    public static readonly TimeSpan AnswerMax = TimeSpan.FromSeconds(3);

    public static Task<T> Start<T>(Func<T> call)
        => Task.Factory.StartNew(call, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    /// <summary>The answer, or <paramref name="otherwise"/> if the disk fails or is silent.</summary>
    public static T AnswerOr<T>(T otherwise, Func<T> call)
    {
        try
        {
            return Start(call).WaitAsync(AnswerMax).GetAwaiter().GetResult();
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or TimeoutException)
        {
            return otherwise;
        }
    }
}
