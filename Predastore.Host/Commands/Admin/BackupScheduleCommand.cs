using System.CommandLine;
using Predastore.Host.Config;
using Predastore.Host.Terminal;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Backups;
using Predastore.Http.Admin.SharedSettings;

namespace Predastore.Host.Commands.Admin;

/// <summary><c>s3d admin backup schedule</c>: replaces <c>[backup]</c> in the shared settings, and checks the effect.</summary>
internal sealed class BackupScheduleCommand
{
    private const string Table = "backup";
    private const double WaitSeconds = 20;

    private readonly HostProofOptions _proof = new();
    private readonly Option<bool> _off = new("--off") { Description = "End the scheduled backups. The repository stays." };

    private readonly (string Key, Option Option)[] _keys =
    [
        ("repository", Text("--repository", "LOCATION", "A directory that all hosts have mounted, or s3://BUCKET/PREFIX.")),
        ("every", Text("--every", "TIME", "The time between two backups, from 1m to 31d. Default: 1d.")),
        ("at", Text("--at", "HH:MM", "A time of day in UTC at which a backup is due. Default: 00:00.")),
        Keep("last", "Keep the newest N snapshots. Without a --keep option, all are kept."),
        Keep("daily", "Keep one snapshot for each of N days."),
        Keep("weekly", "Keep one snapshot for each of N weeks."),
        Keep("monthly", "Keep one snapshot for each of N months."),
        ("endpoint", Text("--repository-endpoint", "URL", "The S3 store of a repository in a bucket.")),
        ("region", Text("--repository-region", "NAME", "The region of that bucket.")),
        ("access_key_id", Text("--repository-key-id", "ID", "The access key for that bucket.")),
        ("secret_file", Text("--repository-secret-file", "FILE", "A file on each host with the secret of that key.")),
        ("ca", Text("--repository-ca", "FILE", "A file on each host with the CA of that store (PEM).")),
    ];

    public Command Create(CommandContext context) => new AdminVerb<NoArguments, BackupSchedule>(BackupActions.Status)
    {
        Verb = "schedule",
        Description = "Schedule backups, or replace the whole schedule. No node restarts.",
        Options = [.. _keys.Select(one => one.Option), _off, _proof.Directory, _proof.KeyFiles],
        Run = (calls, result, _) => RunAsync(calls, result),
        Show = ScheduleCommands.Show,
        Exit = schedule => schedule is { LastFault: null, State: not BackupSchedule.Paused } ? ExitCode.Ok : ExitCode.Failed,
    }.Create(context);

    private static Option<string?> Text(string name, string value, string description)
        => new(name) { Description = description, HelpName = value };

    private static (string, Option) Keep(string period, string description)
        => ($"keep_{period}", new Option<int?>($"--keep-{period}") { Description = description, HelpName = "N" });

    private static void RequireInForce(SettingsDocument settings, TextWriter output)
    {
        if (settings.Nodes is null)
            output.WriteLine("Nodes of an older version restart one at a time to apply the schedule.");
        foreach (NodeSettingsState node in settings.Nodes ?? [])
        {
            if (node.Overridden.Contains($"[{Table}]"))
            {
                throw new StartupException($"the change is stored, but {node.File} on node {node.Node} overrides it; remove "
                    + "[backup] from that file on each host, and restart those nodes", ExitCode.Refused);
            }

            if (node.Revision != settings.Revision)
                output.WriteLine($"Node {node.Node} has not confirmed the change, and applies it when it is back.");
        }
    }

    private async Task<BackupSchedule> RunAsync(AdminCalls calls, ParseResult result)
    {
        (SettingTables tables, BackupTable? wanted) = Read(result);
        BackupSchedule before = await calls.RunAsync(BackupActions.Status);
        RequireInForce(
            await SettingsEdit.RunAsync(
                calls, result, _proof, isDryRun: false,
                stored => Task.FromResult(new SettingsChange(tables.ReplaceIn(stored.Toml, Table)))),
            calls.Progress);

        // The first attempt shows whether the leader can write to the repository.
        BackupSchedule now = await calls.PollAsync(
            () => calls.RunAsync(BackupActions.Status), one => IsWanted(one) && HasOutcome(one), WaitSeconds);
        if (!IsWanted(now))
            throw new StartupException("the change is stored, but not in force yet; 's3d status' says why", ExitCode.Refused);
        if (now.LastFault is null && !HasOutcome(now))
            calls.Progress.WriteLine("The first backup has not finished yet. Check it with 's3d admin backup status'.");
        return now;

        bool IsWanted(BackupSchedule one)
            => one.Repository == wanted?.Repository && one.EverySeconds == (long?)wanted?.Every.TotalSeconds;

        bool HasOutcome(BackupSchedule one) => one.State is BackupSchedule.Off or BackupSchedule.Paused
            || (one.LastFault is null ? one.LastSnapshot is not null : one.LastFault != before.LastFault);
    }

    private (SettingTables Tables, BackupTable? Schedule) Read(ParseResult result)
    {
        TargetOptions.RefuseMisplaced(result, option => option.Name is not ("--config" or "--endpoint" or "--tls-ca"));
        var tables = new SettingTables();
        foreach ((string key, Option option) in _keys)
            tables[Table, key] = option is Option<int?> count ? result.GetValue(count) : result.GetValue((Option<string?>)option);
        if (result.GetValue(_off) ? !tables.IsEmpty : tables[Table, "repository"] is null or "")
            throw new StartupException("give either --repository LOCATION with the schedule, or --off", ExitCode.Usage);
        try
        {
            BackupTable? schedule = BackupTable.Of(SettingsFile.Parse(tables.ToToml(), "settings.toml").Checked());
            (tables[Table, "repository"], tables[Table, "secret_file"], tables[Table, "ca"]) =
                (schedule?.Repository, schedule?.SecretFile, schedule?.Ca);
            return (tables, schedule);
        }
        catch (ClusterFileException wrong)
        {
            throw new StartupException(
                $"the schedule is invalid: {wrong.Reason}. 's3d admin backup schedule --help' lists the options", ExitCode.Usage);
        }
    }
}
