using System.CommandLine;
using Predastore.Host.Client;
using Predastore.Host.Config;
using Predastore.Host.Terminal;
using Predastore.Http.Admin.Rewind;
using Predastore.Http.Protocol;
using Predastore.Shards;

namespace Predastore.Host.Commands.Admin.Rewind;

/// <summary><c>s3d admin rewind log</c>: the incidents of a bucket, or its single changes.</summary>
internal static class RewindLogCommand
{
    // A busy bucket can have millions of changes and few incidents, so the limit also bounds the requests.
    private const int IncidentsPerRequestMin = 10;

    public static Command Create(CommandContext context)
    {
        Option<bool> changes = CommonOptions.Switch("--changes", "List single changes instead of incidents.");
        return RewindRun.Command(context, RewindActions.Log, [changes], async (run, request, flags) =>
        {
            IncidentList? list = flags.GetValue(changes) || request is { Deleted: true } or { Limit: < 1 }
                ? null
                : await TryReadIncidentsAsync(run, request);
            if (list is not null && !run.IsJson)
                Show(context, list);
            else
                run.Print(RewindActions.Log, await ReadAsync(run, request) with { Incidents = list?.Incidents }, RewindLines.Log);
        });
    }

    /// <summary>The result has a <c>Next</c> if there may be more incidents.</summary>
    public static async Task<IncidentList> ReadIncidentsAsync(RewindRun run, IncidentsRequest request, int limit)
    {
        IncidentList list = await run.AskAsync(RewindActions.Incidents, request);
        for (int left = limit / IncidentsPerRequestMin; left > 1 && list.Next is not null && list.Incidents.Count < limit; left--)
        {
            IncidentList page = await run.AskAsync(
                RewindActions.Incidents, request with { BucketId = list.BucketId, After = list.Next });
            list = page with
            {
                Incidents = [.. list.Incidents.Where(incident => incident.Undo is not null), .. page.Incidents],
                Notes = [.. list.Notes.Union(page.Notes)],
            };
        }

        return list with
        {
            Incidents = [.. list.Incidents.OrderByDescending(incident => incident.FirstChange).Take(limit)],
            Next = list.Incidents.Count > limit ? "" : list.Next,
        };
    }

    public static string Line(RewindIncident incident) => SafeText.Line(
        $"{TimeText.Format(incident.Started)}, {incident.Summary} ({string.Join(", ", Details(incident))})");

    public static void Show(CommandContext context, IncidentList list)
    {
        int width = list.Incidents.Select(incident => incident.Id.Length).DefaultIfEmpty().Max();
        foreach (string line in list.Incidents.Select(one => $"{one.Id.PadRight(width)}  {Line(one)}").Concat(list.Notes))
            context.Out.WriteLine(line);
        if (list.Next is not null)
            context.Out.WriteLine("There are older changes. To see them, run 'rewind log' with a higher --limit.");
        if (list.Incidents is [var newest, ..])
        {
            context.Out.WriteLine("To list single changes, run 'rewind log' with --changes.");
            context.Out.WriteLine("To undo an incident, such as the first, run: "
                + $"s3d admin rewind undo --bucket {list.Bucket} --incident {newest.Id}");
        }
        else if (list.Next is null)
        {
            context.Out.WriteLine($"The history of bucket {list.Bucket} has no matching change.");
        }
    }

    private static IEnumerable<string> Details(RewindIncident incident)
    {
        yield return StatusTable.Bytes(incident.Bytes);
        if ((long)(incident.Ended - incident.Started).TotalSeconds is > 0 and long seconds)
            yield return $"in {DurationText.Format(seconds)}";
        if (incident.Address.Length > 0)
            yield return $"from {incident.Address}";
        if (incident.Undo is not null)
            yield return $"first change {incident.FirstChange}";
        if (incident.Evicted > 0)
            yield return $"{incident.Evicted:N0} evicted";
        if (incident.UndoneBy is { } restore)
            yield return $"undone by restore {restore}";
    }

    private static async Task<IncidentList?> TryReadIncidentsAsync(RewindRun run, RewindLogRequest request)
    {
        try
        {
            return await ReadIncidentsAsync(run, new(request.Bucket, request.BucketId, request.Prefix), request.Limit);
        }
        catch (StartupException older) when (older.Message.Contains("There is no such action", StringComparison.Ordinal))
        {
            run.Messages.Error.WriteLine("The server's version has no incidents, so these are single changes.");
            return null;
        }
    }

    private static async Task<RewindLog> ReadAsync(RewindRun run, RewindLogRequest request)
    {
        List<RewindLogEntry> changes = [];
        RewindLog? first = null;
        do
        {
            int wanted = Math.Min(request.Limit - changes.Count, RewindAdmin.LogPageMax);
            RewindLog page = await run.AskAsync(RewindActions.Log, request with { Limit = wanted });
            first ??= page;
            changes.AddRange(page.Changes);
            request = request with { BucketId = page.BucketId, After = page.Next };
        }
        while (request.After is not null && changes.Count < request.Limit);

        return first with { Changes = changes, Next = request.After };
    }
}
