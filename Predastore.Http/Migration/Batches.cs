namespace Predastore.Http.Migration;

/// <summary>Bounds the requests of an admin action that asks the source about many buckets or keys.</summary>
internal static class Batches
{
    private const int RequestsAtOnce = 8;

    /// <summary>The results are in the order of the items.</summary>
    public static async Task<List<TResult>> RunAsync<T, TResult>(IEnumerable<T> all, Func<T, Task<TResult>> call)
    {
        List<TResult> results = [];
        foreach (T[] batch in all.Chunk(RequestsAtOnce))
            results.AddRange(await Task.WhenAll(batch.Select(call)));
        return results;
    }
}
