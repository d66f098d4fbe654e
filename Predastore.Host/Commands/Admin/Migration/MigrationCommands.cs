using System.CommandLine;
using System.Text;
using Predastore.Host.Commands.Admin.Identities;
using Predastore.Host.Config;
using Predastore.Host.Setup;
using Predastore.Host.Terminal;
using Predastore.Http.Admin.Migration;
using Predastore.Http.Protocol;
using Spectre.Console;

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
        return new Command("migrate", "Migrate buckets with all versions from MinIO or another S3 store, while clients work.")
        {
            context.Verb(MigrationActions.Start, (_, started) => MigrationLines.Start(context.Out, started), verb => verb with
            {
                Description = $"{verb.Description} The exit code is 6 if a bucket cannot be migrated.",
                Timeout = ChangeTimeout,
                Exit = started => started.Refused.Count > 0 ? ExitCode.Refused : ExitCode.Ok,
            }),
            context.Verb(MigrationActions.Status, Show),
            context.Verb(MigrationActions.Limit, Show, verb => verb with { Timeout = ChangeTimeout }),
            Keys(context),
            context.Verb(MigrationActions.Cut, Show, verb => verb with { Verb = "cutover", Timeout = ChangeTimeout })
                .WithAlias("cut"),
            MigrationFinishCommand.Create(context),
            Reclaim(context),
            Follow(context),
            context.Verb(MigrationActions.Cancel, Show, verb => verb with { Timeout = ChangeTimeout }),
            context.Verb(MigrationActions.Report, (_, all) => MigrationLines.Report(context, all)),
            Slashes(context),
        };

        void Show(IAnsiConsole _, MigrationStatus status) => MigrationLines.Status(context, status);
    }

    private static Command Reclaim(CommandContext context)
    {
        Option<bool> yes = CommonOptions.Yes();
        return new AdminVerb<MigrationReclaim, MigrationStatus>(MigrationActions.Reclaim)
        {
            Options = [yes],

            // The dry run finds a refusal before anybody is asked.
            Run = async (calls, flags, request) =>
            {
                if (request is { DryRun: false, Stop: false })
                {
                    MigrationStatus plan =
                        await calls.RunAsync(MigrationActions.Reclaim, request with { DryRun = true }, ChangeTimeout);
                    await new Questions(context.In, context.Error)
                        .ConfirmAsync(MigrationLines.Consequence(plan), flags.GetValue(yes), calls.Cancel);
                }

                return await calls.RunAsync(MigrationActions.Reclaim, request, ChangeTimeout);
            },
            Show = (_, status) => MigrationLines.Status(context, status),
        }.Create(context);
    }

    private static Command Follow(CommandContext context)
    {
        Option<bool> yes = CommonOptions.Yes();
        return new AdminVerb<MigrationChoice, MigrationStatus>(MigrationActions.Follow)
        {
            Options = [yes],

            // The request names the buckets of the question, so that the consent covers none that pauses meanwhile.
            Run = async (calls, flags, request) =>
            {
                MigrationStatus status = await calls.RunAsync(MigrationActions.Status, request, ChangeTimeout);
                if (status.Buckets.Where(one => one.Paused).ToArray() is [_, ..] paused)
                {
                    await new Questions(context.In, context.Error)
                        .ConfirmAsync(MigrationLines.ConsequenceOfFollowing(paused), flags.GetValue(yes), calls.Cancel);
                    request = request with { Buckets = [.. paused.Select(one => one.Bucket)] };
                }

                return await calls.RunAsync(MigrationActions.Follow, request, ChangeTimeout);
            },
            Show = (_, status) => MigrationLines.Status(context, status),
        }.Create(context);
    }

    private static Command Keys(CommandContext context)
    {
        Option<string> file = IdentityVerb.Needed("--file", "A file with one object key per line.", "FILE");
        return new AdminVerb<MigrationKeys, KeysFound>(MigrationActions.Keys)
        {
            Description = $"{MigrationActions.Keys.Description} The exit code is 1 if a key is missing.",
            Options = [file],
            Adjust = (flags, request) => request with { Keys = KeysOf(flags.GetRequiredValue(file)) },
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
        Option<string?> leading = IdentityVerb.Text(
            "--leading", "What to do with leading slashes. Omit it to show the setting.", "drop|keep");
        leading.AcceptOnlyFromAmong("drop", "keep");
        return new AdminVerb<SlashChange, SlashSetting>(MigrationActions.Slashes)
        {
            Options = [leading],
            Adjust = (flags, change) => change with { Drop = flags.GetValue(leading) is { } word ? word == "drop" : null },
            Show = (_, setting) => context.Out.WriteLine(setting.Drop
                ? $"The bucket {setting.Bucket} drops leading slashes: '/a' and 'a' are the same object."
                : $"The bucket {setting.Bucket} keeps leading slashes: '/a' and 'a' are two objects."),
        }.Create(context);
    }

    private static string[] KeysOf(string file)
    {
        string[] lines = RequestOptions.Content("--file", file, keepsSpaces: true).Split('\n');
        int bad = Array.FindIndex(lines, key => key.Contains('\0') || Encoding.UTF8.GetByteCount(key) > ResourceName.KeyBytesMax);
        return bad < 0
            ? [.. lines.Where(key => key.Length > 0).Distinct()]
            : throw new StartupException($"{file}, line {bad + 1}: the key exceeds 1,024 bytes or contains NUL", ExitCode.Usage);
    }
}
