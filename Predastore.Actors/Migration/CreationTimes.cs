namespace Predastore.Actors.Migration;

/// <summary>The creation times of buckets for one round of checks. A source lists all at once, so each is asked once.</summary>
internal sealed class CreationTimes
{
    private readonly Dictionary<string, Task<IReadOnlyDictionary<string, long>>> _byRemote = [];

    /// <summary>In milliseconds; 0 if the source reports no useful time. Thread-safe.</summary>
    public async Task<long> OfAsync(BucketSource source, CancellationToken cancel)
    {
        Task<IReadOnlyDictionary<string, long>>? times;
        lock (_byRemote)
        {
            if (!_byRemote.TryGetValue(source.Migration.Move.Remote, out times))
                _byRemote[source.Migration.Move.Remote] = times = source.Client.ListCreationTimesAsync(cancel);
        }

        return (await times.ConfigureAwait(false)).GetValueOrDefault(source.Bucket.Name);
    }
}
