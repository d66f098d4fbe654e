using System.CommandLine;
using Google.Protobuf;
using Predastore.Actors.Tracing;
using Predastore.Host.Client;
using Predastore.Host.Config;
using Predastore.Host.Features.Monitoring;
using Predastore.Host.Terminal;
using Predastore.Http.Admin.Traces;
using Predastore.Http.Protocol;

namespace Predastore.Host.Commands.Admin;

/// <summary><c>s3d admin trace</c>: the requests of all nodes with their phases, as they end.</summary>
internal static class TraceCommand
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan AnswerMax = TimeSpan.FromSeconds(30), EndMax = TimeSpan.FromSeconds(1);
    private static readonly JsonFormatter Json = new(JsonFormatter.Settings.Default.WithFormatDefaultValues(true));

    public static Command Create(CommandContext context)
    {
        Option<TimeSpan?> slower = DurationOption.Create("--slower", "Show only requests that take at least this long, like 100ms.");
        Option<TimeSpan?> length = DurationOption.Create("--for", "Stop after this time. Default: run until Ctrl+C.");
        Option<bool> json = new("--json") { Description = "Print one JSON line per request." };
        var command = new Command("trace", "Show the requests of all nodes live, with callers, reasons of denials, and phases.")
        {
            slower, length, json,
        };
        var declared = new RequestOptions(TraceActions.Watch, context.Time);
        foreach (Option option in declared.Options)
            command.Options.Add(option);
        var target = new TargetOptions(command);
        command.SetAction((result, cancel) => CommandLine.GuardAsync(context, async () =>
        {
            using var session = new AdminSession(target.Read(result, context), context.Time, AnswerMax);
            TraceFilter filter = declared.Read<TraceFilter>(result) with
            {
                Id = Guid.NewGuid(), SlowerMs = result.GetValue(slower)?.TotalMilliseconds ?? 0,
            };
            Task following = FollowAsync(context, session, filter, result.GetValue(length), result.GetValue(json), cancel);
            await following.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (!following.IsFaulted)
                await EndAsync(context, session, filter);
            await following;
            return ExitCode.Ok;
        }));
        return command;
    }

    private static async Task FollowAsync(
        CommandContext context, AdminSession session, TraceFilter filter, TimeSpan? length, bool json, CancellationToken cancel)
    {
        long started = context.Time.GetTimestamp();
        for (string told = ""; ; await Task.Delay(Pause, context.Time, cancel))
        {
            var answer = new WatchAnswer();
            string coverage;
            try
            {
                answer.MergeFrom(await session.AskAsync(TraceActions.Watch, filter, cancel));
                coverage = Coverage(answer);
            }
            catch (StartupException away) when (told.Length > 0)
            {
                // People trace a cluster that is in trouble, so an outage must not end the command.
                coverage = $"The trace is interrupted: {away.Message}.";
            }

            if (filter.Match is not null && answer is { Filtered: false, Nodes.Count: > 0 })
                throw new StartupException("the node is too old for these filters; use --errors", ExitCode.Refused);
            if (coverage != told)
                context.Error.WriteLine(told = coverage);
            Show(context, answer, json);
            if (context.Time.GetElapsedTime(started) >= length)
                return;
        }
    }

    // A node runs few traces at once. If this call fails, the trace expires.
    private static async Task EndAsync(CommandContext context, AdminSession session, TraceFilter filter)
    {
        using var limit = new CancellationTokenSource(EndMax, context.Time);
        await ((Task)session.AskAsync(TraceActions.Watch, filter with { Ends = true }, limit.Token))
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private static string Coverage(WatchAnswer answer) => answer.Nodes.Count == 0
        ? throw new StartupException("too many traces are running; stop one, and try again", ExitCode.Refused)
        : $"Tracing node {Named(answer, answer.Nodes)}."
            + (answer.Silent.Count == 0 ? "" : $" Node {Named(answer, answer.Silent)} is not responding, or the cluster upgrade is not finished.");

    private static string Named(WatchAnswer answer, IEnumerable<uint> nodes)
        => string.Join(", ", nodes.Select(node => $"{node}{NameOf(answer.NodeNames, node)}"));

    // An older node sends no names.
    private static string NameOf(IReadOnlyDictionary<uint, string> names, uint number)
        => names.TryGetValue(number, out string? name) ? $" [{SafeText.Line(name)}]" : "";

    private static void Show(CommandContext context, WatchAnswer answer, bool json)
    {
        foreach (TracedRequest request in answer.Requests.OrderBy(request => request.TimeMs))
        {
            if (json)
            {
                context.Out.WriteLine(Json.Format(request));
                continue;
            }

            context.Out.WriteLine($"{DateTimeOffset.FromUnixTimeMilliseconds(request.TimeMs):HH:mm:ss.fff} node {request.Node} {TraceText.Of(request)} from {request.Address}");
            if (request.AccessKey.Length > 0)
            {
                string caller = request.Principal.Length > 0 ? request.Principal : "not authenticated";
                context.Out.WriteLine(SafeText.Line($"  caller: {caller}, access key {request.AccessKey}"));
            }

            if (request.Denial.Length > 0)
                context.Out.WriteLine(SafeText.Line($"  denied: {request.Denial}"));
            foreach (TraceSpan span in request.Spans)
            {
                string name = span.Storage != 0 ? NameOf(answer.DiskNames, span.Storage)
                    : span.Node != request.Node ? NameOf(answer.NodeNames, span.Node) : "";
                context.Out.WriteLine(FormattableString.Invariant($"  at {span.StartMs,7:0.0} ms  {TraceText.Of(span, request.Node)}{name}"));
            }
        }

        if (answer.Dropped > 0)
            context.Error.WriteLine($"{answer.Dropped} more requests are not shown; narrow the trace with a filter.");
    }
}
