using System.CommandLine;
using Predastore.Host.Config;
using Predastore.Host.Deployment.Definition;
using Predastore.Host.Terminal;
using Predastore.Http.Admin.SharedSettings;
using Spectre.Console;

namespace Predastore.Host.Commands.Admin;

/// <summary><c>s3d admin settings</c>: the shared settings of all nodes.</summary>
internal static class SettingsCommands
{
    public static Command Create(CommandContext context) => new("settings", "Show and change the shared settings of a cluster.")
    {
        context.Verb(SettingsActions.Show, (_, settings) => context.Out.WriteLine(settings.Toml.ReplaceLineEndings().TrimEnd())),
        Set().Create(context),
    };

    private static AdminVerb<SettingsChange, SettingsDocument> Set()
    {
        Option<string> file =
            new("--file") { Description = "A TOML file with all settings.", HelpName = "FILE", Required = true };
        Option<bool> empty = new("--allow-empty") { Description = "Accept a file without settings, which removes all of them." };
        var proof = new HostProofOptions();
        return new(SettingsActions.Set)
        {
            Description = $"{SettingsActions.Set.Description} A change of file paths, Vault, NATS, the transport, or the "
                + "backup target or retention needs --data-dir or --encryption-key-file. On a single server or with a cluster "
                + "file, all do.",
            Options = [file, empty, proof.Directory, proof.KeyFiles],
            Read = result =>
            {
                var read = SharedSettings.OfFile(result.GetRequiredValue(file));
                _ = read.Values().Checked();
                return !SettingTables.Parse(read.Toml, read.Source).IsEmpty || result.GetValue(empty)
                    ? new SettingsChange(read.Toml, Path: read.Source)
                    : throw new StartupException($"{read.Source} has no settings, so it would remove all of them, including "
                        + "the backup schedule; add --allow-empty if you want that", ExitCode.Usage);
            },
            Run = (calls, result, change) => SettingsEdit.RunAsync(calls, result, proof, _ => change),
            Show = ShowStored,
        };
    }

    private static void ShowStored(IAnsiConsole console, SettingsDocument settings)
    {
        console.WriteLine(settings.Nodes?.All(node => node.Revision == settings.Revision && !node.NeedsRestart) == true
            ? "The settings are stored, and no node needs a restart."
            : "The settings are stored. The nodes restart one at a time, and 's3d status' warns until all have applied them.");
        foreach (NodeSettingsState node in settings.Nodes?.Where(node => node.Overridden.Count > 0) ?? [])
            console.WriteLine($"On node {node.Node}, {node.File} overrides {string.Join(", ", node.Overridden)}.");
    }
}
