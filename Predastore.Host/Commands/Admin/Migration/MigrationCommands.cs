using System.CommandLine;
using System.Text;
using Predastore.Host.Commands.Admin.Identities;
using Predastore.Host.Config;
using Predastore.Host.Terminal;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Migration;
using Predastore.Http.Protocol;
using static Predastore.Host.Commands.Admin.EventTargetCommand;

namespace Predastore.Host.Commands.Admin.Migration;

/// <summary><c>s3d admin migrate</c>: migrates buckets from another S3 store.</summary>
internal static class MigrationCommands
{
    /// <summary>A node applies a change bucket by bucket, and there may be thousands.</summary>
    public static readonly TimeSpan ChangeTimeout = TimeSpan.FromMinutes(30);

    // JSON may take six bytes for each byte of a key, and a request has at most 256 KiB.
    private const int KeysPerRequest = 40;

    public static Command Create(CommandContext context)
    {
        MigrationFlags status = new(needsRemote: false), report = new(needsRemote: false);
        MigrationFlags limit = new(), cut = new(), cancel = new();
        Option<long?> bytes = MigrationFlags.Limit(required: true);
        Option<bool> forceCut = CommonOptions.Switch("--force", "Cut over without checking the source's listing and settings.");
        Option<bool> forceCancel = CommonOptions.Switch(
            "--force", "Cancel even after the cutover. Clients lose the versions that have not been copied yet.");
        return new Command("migrate", "Migrate buckets with all versions from MinIO or another S3 store, while clients work.")
        {
            Start(context),
            Verb(context, MigrationActions.Status, [status.Remote, status.Buckets],
                flags => new(flags.GetValue(status.Remote), flags.GetValue(status.Buckets))),
            Verb(context, MigrationActions.Limit, [limit.Remote, bytes],
                flags => new(flags.GetValue(limit.Remote), flags.GetValue(bytes))),
            Keys(context),
            Verb(context, MigrationActions.Cut, [cut.Remote, cut.Buckets, forceCut],
                flags => new(flags.GetValue(cut.Remote), flags.GetValue(cut.Buckets), flags.GetValue(forceCut)),
                name: "cutover").WithAlias("cut"),
            MigrationFinishCommand.Create(context),
            Verb(context, MigrationActions.Cancel, [cancel.Remote, cancel.Buckets, forceCancel],
                flags => new(flags.GetValue(cancel.Remote), flags.GetValue(cancel.Buckets), flags.GetValue(forceCancel))),
            new AdminVerb<ReportRequest, MigrationReport>(MigrationActions.Report)
            {
                Options = [report.Remote, report.Buckets],
                Read = flags => new ReportRequest(flags.GetValue(report.Remote), flags.GetValue(report.Buckets)),
                InSteps = (ask, first, _) => WholeReportAsync(ask, first),
                Show = (_, all) => MigrationLines.Report(context, all),
            }.Create(context),
            Slashes(context),
        };
    }

    public static async Task<MigrationReport> WholeReportAsync(
        Func<ReportRequest, Task<MigrationReport>> ask, ReportRequest first)
    {
        MigrationReport report = await ask(first);
        List<ReportLine> lines = [.. report.Lines];
        for (MigrationReport page = report; page.Next is not null; lines.AddRange(page.Lines))
            page = await ask(first with { After = page.Next });
        return report with { Lines = lines, Next = null };
    }

    private static Command Verb<T>(
        CommandContext context, AdminContract<T, MigrationStatus> action, Option[] options, Func<ParseResult, T> read,
        string? name = null)
        => new AdminVerb<T, MigrationStatus>(action)
        {
            Verb = name ?? action.Name.Split('/')[^1],
            Options = options,
            Read = read,
            Timeout = action.Changes ? ChangeTimeout : Client.AdminClient.ActionTimeout,
            Show = (_, status) => MigrationLines.Status(context, status),
        }.Create(context);

    private static Command Start(CommandContext context)
    {
        var which = new MigrationFlags();
        Option<string?> account = IdentityVerb.Account();
        Option<long?> bytes = MigrationFlags.Limit(required: false);
        Option<bool> noUsers = CommonOptions.Switch("--no-users", "Do not import MinIO's users, keys, groups and policies.");
        Option<string> root = Flag(
            "--root-user", "NAME",
            "MinIO's root user. Its service accounts become keys with full access to the account.");
        Option<bool> replace = CommonOptions.Switch("--replace", "Overwrite existing users and settings that differ.");
        Option<bool> currentOnly = CommonOptions.Switch(
            "--current-only", "Migrate only the current objects, without older versions, delete markers and version ids.");
        return new AdminVerb<MigrationStart, MigrationStarted>(MigrationActions.Start)
        {
            Description = $"{MigrationActions.Start.Description} The exit code is 6 if a bucket cannot be migrated.",
            Options = [which.Remote, which.Buckets, account, bytes, noUsers, root, replace, currentOnly],
            Read = flags => new MigrationStart(flags.GetValue(which.Remote), flags.GetValue(which.Buckets))
            {
                Account = flags.GetValue(account),
                BytesPerSecond = flags.GetValue(bytes),
                NoUsers = flags.GetValue(noUsers),
                RootUser = flags.GetValue(root),
                Replace = flags.GetValue(replace),
                CurrentOnly = flags.GetValue(currentOnly),
            },
            Timeout = ChangeTimeout,
            Show = (_, started) => MigrationLines.Start(context.Out, started),
            Exit = started => started.Refused.Count > 0 ? ExitCode.Refused : ExitCode.Ok,
        }.Create(context);
    }

    private static Command Keys(CommandContext context)
    {
        Option<string> bucket = Flag("--bucket", "NAME", "A bucket that is being migrated.", required: true);
        Option<string> file = Flag("--file", "FILE", "A file with one object key per line.", required: true);
        return new AdminVerb<MigrationKeys, KeysFound>(MigrationActions.Keys)
        {
            Description = $"{MigrationActions.Keys.Description} The exit code is 1 if a key is missing.",
            Options = [bucket, file],
            Read = flags => new MigrationKeys(
                flags.GetValue(bucket), KeysOf(Content(flags, file, keepsSpaces: true)!, flags.GetValue(file)!)),
            InSteps = async (ask, all, _) =>
            {
                List<string> missing = [];
                foreach (string[] keys in all.Keys!.Chunk(KeysPerRequest))
                    missing.AddRange((await ask(all with { Keys = keys })).Missing);
                return new KeysFound(all.Keys!.Count - missing.Count, missing);
            },
            Show = (_, keys) =>
            {
                context.Out.WriteLine($"Keys found: {keys.Found:N0}. Keys missing: {keys.Missing.Count:N0}.");
                foreach (string key in keys.Missing)
                    context.Out.WriteLine($"  {SafeText.Line(key)}");
            },
            Exit = keys => keys.Missing.Count > 0 ? ExitCode.Failed : ExitCode.Ok,
        }.Create(context);
    }

    private static Command Slashes(CommandContext context)
    {
        Option<string> bucket = Flag("--bucket", "NAME", "The bucket.", required: true);
        Option<string> leading = Flag("--leading", "drop|keep", "What to do with leading slashes. Omit it to show the setting.");
        leading.AcceptOnlyFromAmong("drop", "keep");
        return new AdminVerb<SlashChange, SlashSetting>(MigrationActions.Slashes)
        {
            Options = [bucket, leading],
            Read = flags => new SlashChange(flags.GetValue(bucket), flags.GetValue(leading) is { } word ? word == "drop" : null),
            Show = (_, setting) => context.Out.WriteLine(setting.Drop
                ? $"The bucket {setting.Bucket} drops leading slashes: '/a' and 'a' are the same object."
                : $"The bucket {setting.Bucket} keeps leading slashes: '/a' and 'a' are two objects."),
        }.Create(context);
    }

    private static string[] KeysOf(string text, string file)
    {
        string[] lines = text.Split('\n');
        int bad = Array.FindIndex(lines, key => key.Contains('\0') || Encoding.UTF8.GetByteCount(key) > ResourceName.KeyBytesMax);
        return bad < 0
            ? [.. lines.Where(key => key.Length > 0).Distinct()]
            : throw new StartupException($"{file}, line {bad + 1}: the key exceeds 1,024 bytes or contains NUL", ExitCode.Usage);
    }
}
