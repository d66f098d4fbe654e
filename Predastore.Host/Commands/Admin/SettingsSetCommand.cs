using System.CommandLine;
using Predastore.Host.Commands.Help;
using Predastore.Host.Config;
using Predastore.Host.Deployment.Definition;
using Predastore.Host.Setup;
using Predastore.Host.Terminal;
using Predastore.Http.Admin.SharedSettings;
using Spectre.Console;

namespace Predastore.Host.Commands.Admin;

/// <summary><c>s3d admin settings set</c>: changes single settings, or replaces all with a file.</summary>
internal sealed class SettingsSetCommand
{
    private readonly Argument<string[]> _assignments = new("KEY=VALUE")
    {
        Description = "A setting and its new value, like s3.disk_reserve=2%. Separate the items of a list with commas. "
            + "Other users of the machine can see a command line, so put a secret into a file.",
    };

    private readonly Option<string[]> _unset = new("--unset")
    {
        Description = "Remove a setting, like s3.domains, or a whole table, like nats. Can be repeated.",
        HelpName = "KEY",
    };

    private readonly Option<string?> _file = new("--file")
    {
        Description = "A TOML file that replaces all settings. If it would remove a table, the command asks first.",
        HelpName = "FILE",
    };

    private readonly Option<bool> _dryRun = CommonOptions.Switch("--dry-run", "Only check the change, and print the difference."),
        _yes = CommonOptions.Yes(),
        _empty = CommonOptions.Switch("--allow-empty", "Accept a file without settings, which removes all of them."),
        _stale = CommonOptions.Switch("--allow-stale", "Accept an export even if it undoes changes that were made after it.");

    private readonly HostProofOptions _proof = new();

    private bool _isDryRun;

    // The settings that the command was asked to set, and the tables of those that a host's file replaces as a whole.
    private string[] _asked = [];

    public Command Create(CommandContext context)
    {
        Command command = new AdminVerb<SettingsChange, SettingsDocument>(SettingsActions.Set)
        {
            Description = "Change some shared settings, or replace all of them with a file. The nodes restart one at a time, "
                + "unless only the backup schedule changes. A change of file paths, Vault, NATS, the transport, or the backup "
                + "target or retention needs --data-dir or --encryption-key-file. On a single server or with a cluster file, "
                + "all do.",
            Options = [_unset, _file, _dryRun, _yes, _empty, _stale, _proof.Directory, _proof.KeyFiles],
            Read = Read,
            Run = (calls, result, file) => SettingsEdit.RunAsync(
                calls, result, _proof, _isDryRun = result.GetValue(_dryRun), stored => EditAsync(calls, result, stored, file)),
            Show = Show,
            Exit = settings => OverridesIn(settings).Any(one => _asked.Contains(one.Setting)) ? ExitCode.Refused : ExitCode.Ok,
        }.Create(context);
        command.Arguments.Add(_assignments);
        return command;
    }

    private static StartupException Usage(string message) => new(message, ExitCode.Usage);

    private static StartupException Unknown(string name, IEnumerable<string> others)
    {
        string[] names = [.. SettingAssignment.Rows.Keys, .. others];
        string? guess = Array.Find(names, one => one.EndsWith($".{name}", StringComparison.Ordinal))
            ?? Spelling.Closest(name, names);
        return Usage($"'{name}' is not a shared setting; "
            + (guess is null ? "write TABLE.KEY as in docs/reference/configuration.md" : $"did you mean {guess}?"));
    }

    private static SettingsChange Assign(string toml, SettingAssignment[] assignments)
    {
        try
        {
            string next = assignments.Aggregate(toml, (text, one) => one.ApplyTo(text));
            _ = SettingsFile.Parse(next, SharedSettings.None.Source).Checked();
            return new SettingsChange(next);
        }
        catch (ClusterFileException wrong)
        {
            throw Usage($"the settings would be invalid, so nothing was changed: {wrong.Reason}");
        }
    }

    private static IEnumerable<(uint Node, string Setting, string? Source)> OverridesIn(SettingsDocument settings) =>
        from node in settings.Nodes ?? []
        from one in node.Overridden.Select(name => (Setting: name, Source: node.File))
            .Concat(node.OverriddenBy?.Select(pair => (Setting: pair.Key, Source: (string?)pair.Value)) ?? [])
        select (node.Node, one.Setting, one.Source);

    private async Task<SettingsChange> EditAsync(
        AdminCalls calls, ParseResult result, SettingsDocument stored, SettingsChange file)
    {
        SettingAssignment[] assignments = AssignmentsOf(result);
        SettingsChange change =
            file.Path is null ? Assign(stored.Toml, assignments) : await ReplaceAsync(calls, result, stored, file);
        IEnumerable<SettingEntry> asked = SettingTables.Parse(change.Toml, SettingsEdit.Source).Entries
            .Except(SettingTables.Parse(stored.Toml, SettingsEdit.Source).Entries)
            .Concat(assignments.Select(one => new SettingEntry(one.Table, one.Key ?? "", "")));
        _asked =
            [.. asked.SelectMany(entry => new[] { entry.Name, $"[{entry.Table}]" }).Except([$"[{NodeSetting.S3.Table}]"])];
        return change;
    }

    // Without a file, the text is known only once the stored settings are.
    private SettingsChange Read(ParseResult result)
    {
        if (AssignmentsOf(result) is [] == result.GetValue(_file) is null)
            throw Usage("give either KEY=VALUE and --unset KEY, or --file FILE");
        if (result.GetValue(_file) is not { } path)
        {
            return result.GetValue(_empty) || result.GetValue(_stale)
                ? throw Usage("--allow-empty and --allow-stale need --file")
                : new SettingsChange("");
        }

        var read = SharedSettings.OfFile(path);
        _ = read.Values().Checked();
        return !SettingTables.Parse(read.Toml, read.Source).IsEmpty || result.GetValue(_empty)
            ? new SettingsChange(read.Toml, Path: read.Source)
            : throw Usage($"{read.Source} has no settings, so it would remove all of them, including the backup schedule; "
                + "add --allow-empty if you want that");
    }

    private SettingAssignment[] AssignmentsOf(ParseResult result)
    {
        string[] tables = [.. NodeSetting.Tables.Select(table => table.Table!)];
        IEnumerable<SettingAssignment> removals = (result.GetValue(_unset) ?? []).Select(name
            => SettingAssignment.Rows.GetValueOrDefault(name) is { } row ? new SettingAssignment(row.Group.Table!, row.Key, null)
            : tables.Contains(name) ? new SettingAssignment(name, null, null)
            : throw Unknown(name.Split('=')[0], tables));
        IEnumerable<SettingAssignment> values = (result.GetValue(_assignments) ?? []).Select(word => word.Split('=', 2) switch
        {
            // The parser takes an unknown option for one more argument.
            [['-', ..], ..] => throw Usage(UsageError.UnknownOption(result.CommandResult.Command, word)),
            [var name, var value] => SettingAssignment.Of(
                SettingAssignment.Rows.GetValueOrDefault(name) ?? throw Unknown(name, []), value),
            _ => throw Usage("write each setting as KEY=VALUE, without spaces around the equals sign, and a file as --file FILE"),
        });
        SettingAssignment[] all = [.. removals, .. values];
        return all.GroupBy(one => one.Name).FirstOrDefault(same => same.Count() > 1) is { } twice
            ? throw Usage($"{twice.Key} is given twice; separate the items of a list with commas")
            : all;
    }

    private async Task<SettingsChange> ReplaceAsync(
        AdminCalls calls, ParseResult result, SettingsDocument stored, SettingsChange file)
    {
        var now = SettingTables.Parse(stored.Toml, SettingsEdit.Source);
        var next = SettingTables.Parse(file.Toml, file.Path!);
        if (!result.GetValue(_stale) && SettingsExport.Conflicts(file.Toml, now, stored.Store) is [_, ..] changed)
        {
            throw new StartupException($"{file.Path} is a stale export, and would undo later changes of "
                + $"{string.Join(", ", changed)}; export the settings again, or add --allow-stale", ExitCode.Refused);
        }

        if (now.Names.Except(next.Names).ToArray() is [_, ..] removed && !next.IsEmpty)
        {
            string risk = $"{file.Path} lacks {string.Join(" and ", removed.Select(name => $"[{name}]"))}, so it removes:\n"
                + string.Join('\n', now.Entries.Where(entry => removed.Contains(entry.Table)).Select(entry => $"  {entry}"))
                + (removed.Contains(NodeSetting.Backup.Table) ? "\nThat ends the scheduled backups." : "");
            await new Questions(calls.Context.In, calls.Context.Error)
                .ConfirmAsync(risk, result.GetValue(_yes) || _isDryRun, calls.Cancel);
        }

        return file with { Toml = SettingsExport.Strip(file.Toml) };
    }

    private void Show(IAnsiConsole console, SettingsDocument settings)
    {
        console.WriteLine(settings.Nodes switch
        {
            _ when _isDryRun => "The cluster would accept this change. Nothing was stored.",
            { } nodes when nodes.All(node => node.Revision == settings.Revision && !node.NeedsRestart)
                => "The settings are stored, and no node needs a restart.",
            _ => "The settings are stored. The nodes restart one at a time, and 's3d status' warns until all have applied them.",
        });
        foreach ((uint node, string setting, string? source) in OverridesIn(settings))
        {
            console.WriteLine($"On node {node}, {source} overrides {setting}"
                + (_asked.Contains(setting) ? ", so the change has no effect there. Remove that, and restart the host." : "."));
        }
    }
}
