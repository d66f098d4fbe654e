using System.CommandLine;
using Predastore.Host.Commands.Admin.Identities;
using Predastore.Host.Config;
using Predastore.Host.Terminal;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Rewind;

namespace Predastore.Host.Commands.Admin.Rewind;

/// <summary><c>s3d admin rewind undo</c>: finds both ends of an incident, and continues as a restore.</summary>
internal static class RewindUndoCommand
{
    private const int IncidentsListedMax = 100;

    private static readonly string[] Shared = ["--bucket", "--bucket-id", "--prefix", "--allow-unverified", "--keep-settings"];

    public static Command Create(CommandContext context)
    {
        Option<string?> incident = IdentityVerb.Optional(
            "--incident", "The incident, as 's3d admin rewind log' shows it. Optional if the bucket has only one.", "ID");
        AdminContract<RewindRestoreRequest, RewindRestore> undo = RewindActions.Restore with
        {
            Description = "Undo an incident, such as a bulk deletion. The changes of other users stay.",
            Flags =
            [
                .. RewindActions.Restore.Flags.Where(flag => Shared.Contains(flag.Syntax.Split(' ')[0])),
                new("--to BUCKET", "A new name for a deleted bucket.") { RefusesEmpty = true },
            ],
        };
        return RewindRestoreCommand.Create(context, "undo", undo, [incident], async (run, given, flags) =>
        {
            RewindRestoreRequest whole = await FindAsync(run, new(given.Bucket, given.BucketId, Id: flags.GetValue(incident)));
            return whole with
            {
                Prefix = Narrow(whole.Prefix, given.Prefix),
                To = given.To,
                KeepSettings = given.KeepSettings,
                AllowUnverified = given.AllowUnverified,
            };
        });
    }

    // After an eviction, the prefix of the incident is the only bound of its undo. So the flag must not widen it.
    private static string? Narrow(string? ofIncident, string? wanted)
    {
        if (wanted is null || ofIncident?.StartsWith(wanted, StringComparison.Ordinal) == true)
            return ofIncident;
        return wanted.StartsWith(ofIncident ?? "", StringComparison.Ordinal) ? wanted : throw new StartupException(
            "--prefix matches no key of the incident; leave it out, or list the keys with --dry-run --list-keys",
            ExitCode.Refused);
    }

    private static async Task<RewindRestoreRequest> FindAsync(RewindRun run, IncidentsRequest request)
    {
        RewindIncident incident = request.Id is null ? await OnlyAsync(run, request) : await CountAsync(run, request);
        run.Messages.Out.WriteLine($"Incident {incident.Id}: {RewindLogCommand.Line(incident)}");
        foreach (string warning in incident.Warnings)
            run.Messages.Out.WriteLine($"Warning: {warning}");
        return incident.Undo
            ?? throw new StartupException($"the start of incident {incident.Id} was not found", ExitCode.Refused);
    }

    // Not the newest one, because any client can add a newer incident after the administrator has read the log.
    private static async Task<RewindIncident> OnlyAsync(RewindRun run, IncidentsRequest request)
    {
        IncidentList list = await RewindLogCommand.ReadIncidentsAsync(run, request, IncidentsListedMax);
        if (list is { Incidents: [var only], Next: null })
            return only;
        RewindLogCommand.Show(run.Messages, list);
        throw new StartupException(
            list.Incidents.Count == 0 ? "nothing to undo" : "select an incident with --incident", ExitCode.Refused);
    }

    private static async Task<RewindIncident> CountAsync(RewindRun run, IncidentsRequest request)
    {
        IncidentList list = await run.AskAsync(RewindActions.Incidents, request);
        while (list.Next is not null)
        {
            run.Messages.Error.WriteLine($"Counting: {list.Incidents.Sum(incident => incident.Changes):N0} changes so far.");
            list = await run.AskAsync(RewindActions.Incidents, request with { BucketId = list.BucketId, After = list.Next });
        }

        return list.Incidents[0];
    }
}
