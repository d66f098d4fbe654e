using System.CommandLine;
using System.Text.Json;
using Predastore.Host.Client;
using Predastore.Host.Config;
using Predastore.Host.Terminal;
using Predastore.Http.Admin;
using Spectre.Console;

namespace Predastore.Host.Commands.Admin;

/// <summary>
/// One verb of <c>s3d admin</c>: sends a request to <c>/_/admin/</c> and shows the answer as a table for people, or as the JSON that came
/// with <c>--json</c>.
/// </summary>
internal sealed record AdminVerb<TRequest, TAnswer>(AdminContract<TRequest, TAnswer> Action)
{
    private const double DefaultTimeoutSeconds = 600;
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(500);

    /// <summary>Name on the command line, if it is not the verb of the action.</summary>
    public string Verb { get; init; } = Action.Name.Split('/')[^1];

    /// <summary>For <c>--help</c>, if the description of the action does not fit.</summary>
    public string Description { get; init; } = Action.Description;

    /// <summary>The declared flags, if this verb has only some of them.</summary>
    public IEnumerable<AdminFlag> Flags { get; init; } = Action.Flags;

    /// <summary>Options that do not simply set a field of the request.</summary>
    public IReadOnlyList<Option> Options { get; init; } = [];

    /// <summary>Checks or completes the request. A <see cref="StartupException"/> names the wrong flag.</summary>
    public Func<ParseResult, TRequest, TRequest> Adjust { get; init; } = (_, request) => request;

    /// <summary>Makes the whole request from <see cref="Options"/> instead.</summary>
    public Func<ParseResult, TRequest>? Read { get; init; }

    /// <summary>Asks for confirmation before the request is sent, and throws without it.</summary>
    public Func<ParseResult, CancellationToken, Task> Confirm { get; init; } = (_, _) => Task.CompletedTask;

    /// <summary>Shows the answer to people.</summary>
    public required Action<IAnsiConsole, TAnswer> Show { get; init; }

    /// <summary>For the answer of one node.</summary>
    public TimeSpan Timeout { get; init; } = AdminClient.ActionTimeout;

    /// <summary>How the program ends after an answer.</summary>
    public Func<TAnswer, ExitCode> Exit { get; init; } = _ => ExitCode.Ok;

    /// <summary>True for an answer after which the same request is sent again, until <c>--timeout</c>; null where one request does it.</summary>
    public Func<TAnswer, bool>? IsUnderWay { get; init; }

    /// <summary>Makes the answer out of several requests, which it sends with its first argument; null where one request does it.</summary>
    public Func<Func<TRequest, Task<TAnswer>>, TRequest, CancellationToken, Task<TAnswer>>? InSteps { get; init; }

    /// <summary>Takes the place of the request, in a verb that needs other actions too.</summary>
    public Func<AdminCalls, ParseResult, TRequest, Task<TAnswer>>? Run { get; init; }

    /// <summary>Runs after the response is shown, and may print warnings.</summary>
    public Func<CommandContext, StatusTarget, TRequest, CancellationToken, Task>? FollowUp { get; init; }

    public Command Create(CommandContext context)
    {
        var command = new Command(Verb, Description);
        var declared = new RequestOptions(Action, context.Time, Flags);
        foreach (Option option in declared.Options.Concat(Options))
            command.Options.Add(option);
        var target = new TargetOptions(command);
        Option<bool> json = CommonOptions.Json();
        command.Options.Add(json);
        Option<double> timeout = new("--timeout")
        {
            Description = "How many seconds to wait for the change to complete.", HelpName = "SECONDS", DefaultValueFactory = _ => DefaultTimeoutSeconds,
            CustomParser = DurationOption.Seconds<double>,
        };
        if (IsUnderWay is not null)
            command.Options.Add(timeout);
        command.SetAction((result, cancel) => CommandLine.GuardAsync(context, async () =>
        {
            var client = new AdminClient(context.Time);
            StatusTarget whom = target.Read(result, context);
            TRequest request = Read is null
                ? Adjust(result, await declared.ReadAsync<TRequest>(result, new NameLookup(whom, context.Time, cancel)))
                : Read(result);
            await Confirm(result, cancel);
            long started = context.Time.GetTimestamp();
            Task<TAnswer> AskAsync(TRequest one) => client.RunAsync(whom, Action, one, Timeout, cancel);
            var calls = new AdminCalls(context, whom, result.GetValue(json) ? context.Error : context.Out, cancel);
            TAnswer answer = await (Run?.Invoke(calls, result, request) ?? InSteps?.Invoke(AskAsync, request, cancel)
                ?? AskAsync(request));
            answer = await Action.CompleteAsync(answer, request, AskAsync);
            while (IsUnderWay is not null && IsUnderWay(answer)
                && context.Time.GetElapsedTime(started).TotalSeconds < result.GetValue(timeout))
            {
                await Task.Delay(Pause, context.Time, cancel);
                answer = await AskAsync(request);
            }

            if (result.GetValue(json))
                context.Out.WriteLine(JsonSerializer.Serialize(answer, Action.Answer));
            else
                Show(Tables.ConsoleFor(context), answer);
            if (FollowUp is not null)
                await FollowUp(context, whom, request, cancel);
            return IsUnderWay is not null && IsUnderWay(answer) ? ExitCode.Refused : Exit(answer);
        }));
        return command;
    }
}

internal static class AdminVerbs
{
    /// <summary>The command of an action, as its contract declares it, with what <paramref name="more"/> changes.</summary>
    public static Command Verb<TRequest, TAnswer>(
        this CommandContext context, AdminContract<TRequest, TAnswer> action, Action<IAnsiConsole, TAnswer> show,
        Func<AdminVerb<TRequest, TAnswer>, AdminVerb<TRequest, TAnswer>>? more = null)
    {
        var verb = new AdminVerb<TRequest, TAnswer>(action) { Show = show };
        return (more?.Invoke(verb) ?? verb).Create(context);
    }
}
