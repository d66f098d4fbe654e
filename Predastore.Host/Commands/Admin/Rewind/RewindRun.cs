using System.CommandLine;
using System.Text.Json;
using Predastore.Host.Client;
using Predastore.Host.Config;
using Predastore.Host.Setup;
using Predastore.Host.Terminal;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Rewind;

namespace Predastore.Host.Commands.Admin.Rewind;

/// <summary>One run of a rewind command. Once the cluster has responded, later requests outlast an election.</summary>
internal sealed class RewindRun(CommandContext context, StatusTarget cluster, bool isJson, CancellationToken cancel)
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(300), OutageMax = TimeSpan.FromMinutes(2);

    private readonly AdminClient _client = new(context.Time);
    private bool _hasResponded;

    /// <summary>For text other than the result. With <c>--json</c> it goes to stderr.</summary>
    public CommandContext Messages { get; } = isJson ? context with { Out = context.Error } : context;

    public bool IsJson => isJson;

    public static Command Command<T, TAnswer>(
        CommandContext context, AdminContract<T, TAnswer> action, Option[] options, Func<RewindRun, T, ParseResult, Task> run,
        string? name = null)
        => AdminDialog.Command(context, name ?? action.Name.Split('/')[^1], action, options, (to, json, request, flags, cancel)
            => AdminDialog.OkAfterAsync(run(new RewindRun(context, to, json, cancel), request, flags)));

    public async Task<TAnswer> AskAsync<T, TAnswer>(AdminContract<T, TAnswer> action, T request)
    {
        long started = context.Time.GetTimestamp();
        while (true)
        {
            try
            {
                TAnswer answer = await _client.RunAsync(cluster, action, request, AdminClient.ActionTimeout, cancel);
                _hasResponded = true;
                return answer;
            }
            catch (StartupException outage) when (
                outage.IsOutage && _hasResponded && context.Time.GetElapsedTime(started) < OutageMax)
            {
                await PauseAsync();
            }
        }
    }

    public Task<RewindStatus> AllPagesAsync(RewindStatus first, RewindStatusRequest request)
        => RewindActions.Status.CompleteAsync(first, request, next => AskAsync(RewindActions.Status, next));

    public Task PauseAsync() => Task.Delay(Pause, context.Time, cancel);

    public Task ConfirmAsync(IEnumerable<string> lines, bool isGiven)
        => new Questions(context.In, Messages.Out).ConfirmAsync(string.Join('\n', lines), isGiven, cancel);

    public void Print<T, TAnswer>(AdminContract<T, TAnswer> action, TAnswer answer, Action<CommandContext, TAnswer> show)
    {
        if (isJson)
            context.Out.WriteLine(JsonSerializer.Serialize(answer, action.Answer));
        else
            show(context, answer);
    }
}
