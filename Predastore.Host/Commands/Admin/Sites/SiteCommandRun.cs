using System.CommandLine;
using System.Text.Json;
using Predastore.Host.Client;
using Predastore.Host.Config;
using Predastore.Host.Setup;
using Predastore.Host.Terminal;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Sites;

namespace Predastore.Host.Commands.Admin.Sites;

/// <summary>One run of a <c>s3d admin site</c> command. Most send several requests, to confirm or to poll.</summary>
internal sealed class SiteCommandRun(CommandContext context, StatusTarget cluster, bool isJson, CancellationToken cancel)
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(250), ProgressInterval = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan ChangeTimeout = TimeSpan.FromMinutes(3);

    private readonly AdminClient _client = new(context.Time);

    public static Command Command<T, TAnswer>(
        CommandContext context, string name, AdminContract<T, TAnswer> action, Option[] options,
        Func<SiteCommandRun, T, ParseResult, Task> run)
        => AdminDialog.Command(context, name, action, options, (cluster, isJson, request, flags, cancel)
            => AdminDialog.OkAfterAsync(run(new SiteCommandRun(context, cluster, isJson, cancel), request, flags)));

    public Task<TAnswer> AskAsync<T, TAnswer>(AdminContract<T, TAnswer> action, T request)
        => _client.RunAsync(cluster, action, request, action.Changes ? ChangeTimeout : AdminClient.ActionTimeout, cancel);

    public Task<SiteStatus> StatusAsync() => AskAsync(SiteActions.Status, new NoArguments());

    /// <summary>Polls the status until the operation is no longer in progress, or the time is up.</summary>
    public async Task<SiteStatus> WaitAsync(SiteStatus status, Func<SiteStatus, bool> isInProgress, uint seconds)
    {
        long start = context.Time.GetTimestamp(), lastProgress = start;
        while (isInProgress(status) && context.Time.GetElapsedTime(start).TotalSeconds < seconds)
        {
            if (context.Time.GetElapsedTime(lastProgress) >= ProgressInterval)
            {
                context.Error.WriteLine($"Still in progress. {status.Problem}".TrimEnd());
                lastProgress = context.Time.GetTimestamp();
            }

            await Task.Delay(PollInterval, context.Time, cancel);
            try
            {
                status = await StatusAsync();
            }
            catch (StartupException outage) when (outage.IsOutage)
            {
                // Each step survives a change of the leader, so the wait does too.
            }
        }

        return status;
    }

    public Task ConfirmAsync(string risk, bool isGiven)
        => new Questions(context.In, isJson ? context.Error : context.Out).ConfirmAsync(risk, isGiven, cancel);

    public void Print(SiteStatus status)
    {
        if (isJson)
            context.Out.WriteLine(JsonSerializer.Serialize(status, SiteJson.Default.SiteStatus));
        else
            SiteLines.Status(context.Out, status);
    }

    public async Task ReportAsync()
    {
        List<RejoinNote> notes = [];
        RejoinReport? page = null;
        do
        {
            page = await AskAsync(SiteActions.Report, new RejoinReportRequest(page?.Next));
            if (isJson)
                notes.AddRange(page.Notes);
            else
                SiteLines.Notes(context.Out, page.Notes);
        }
        while (page.Next is not null);

        context.Out.WriteLine(
            isJson
                ? JsonSerializer.Serialize(page with { Notes = notes }, SiteJson.Default.RejoinReport)
                : SiteLines.Total(page));
    }
}
