using Predastore.Host.Client;
using Predastore.Host.Terminal;
using Predastore.Http.Admin;

namespace Predastore.Host.Commands.Admin;

/// <summary>The connection of a command that consists of several admin actions.</summary>
/// <param name="Context">The world.</param>
/// <param name="Target">The cluster.</param>
/// <param name="Progress">Standard output, or standard error with <c>--json</c>.</param>
/// <param name="Cancel">Ends the command.</param>
internal sealed record AdminCalls(CommandContext Context, StatusTarget Target, TextWriter Progress, CancellationToken Cancel)
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(500);

    public Task<TAnswer> RunAsync<TRequest, TAnswer>(AdminContract<TRequest, TAnswer> action, TRequest request)
        => RunAsync(action, request, AdminClient.ActionTimeout);

    public Task<TAnswer> RunAsync<TRequest, TAnswer>(AdminContract<TRequest, TAnswer> action, TRequest request, TimeSpan timeout)
        => new AdminClient(Context.Time).RunAsync(Target, action, request, timeout, Cancel);

    public Task<TAnswer> RunAsync<TAnswer>(AdminContract<NoArguments, TAnswer> action) => RunAsync(action, new NoArguments());

    /// <summary>Returns the first result that is final, or the last one when the time is over.</summary>
    public async Task<T> PollAsync<T>(Func<Task<T>> ask, Func<T, bool> isFinal, double seconds)
    {
        for (long started = Context.Time.GetTimestamp(); ; await Task.Delay(Pause, Context.Time, Cancel))
        {
            T result = await ask();
            if (isFinal(result) || !(Context.Time.GetElapsedTime(started).TotalSeconds < seconds))
                return result;
        }
    }
}
