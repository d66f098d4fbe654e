using System.Threading.Channels;

namespace Predastore.Benchmarks.Fill;

/// <summary>Does the requests of many callers together, one batch at a time. Thread-safe.</summary>
internal sealed class Batches<TRequest, TResult>
{
    private const int WaitingMax = 4096;

    private readonly Channel<(TRequest Request, TaskCompletionSource<TResult> Answer)> _waiting
        = Channel.CreateBounded<(TRequest, TaskCompletionSource<TResult>)>(WaitingMax);

    public Batches(Func<TRequest[], IReadOnlyList<TResult>> work) => _ = Task.Run(() => RunAsync(work));

    public async Task<TResult> AddAsync(TRequest request)
    {
        var answer = new TaskCompletionSource<TResult>(TaskCreationOptions.RunContinuationsAsynchronously);
        await _waiting.Writer.WriteAsync((request, answer));
        return await answer.Task.WaitAsync(TimeSpan.FromMinutes(5));
    }

    private async Task RunAsync(Func<TRequest[], IReadOnlyList<TResult>> work)
    {
        while (await _waiting.Reader.WaitToReadAsync())
        {
            List<(TRequest Request, TaskCompletionSource<TResult> Answer)> batch = [];
            while (_waiting.Reader.TryRead(out var one))
                batch.Add(one);
            try
            {
                foreach ((int place, TResult result) in work([.. batch.Select(one => one.Request)]).Index())
                    batch[place].Answer.SetResult(result);
            }
            catch (IOException error)
            {
                batch.ForEach(one => one.Answer.SetException(error));
            }
        }
    }
}
