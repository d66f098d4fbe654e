using System.CommandLine;
using Predastore.Host.Formation;
using Predastore.Host.Terminal;
using Predastore.Http.Admin;
using Predastore.Http.Admin.SharedSettings;
using Spectre.Console;

namespace Predastore.Host.Commands.Admin;

/// <summary><c>s3d admin settings</c>: the shared settings of a cluster without a cluster file.</summary>
internal static class SettingsCommands
{
    public static Command Create(CommandContext context) => new("settings", "Show and change the shared settings of a cluster.")
    {
        new AdminVerb<NoArguments, SettingsDocument>(SettingsActions.Show)
        {
            Read = _ => new NoArguments(),
            Show = (_, settings) => context.Out.WriteLine(settings.Toml.ReplaceLineEndings().TrimEnd()),
        }.Create(context),
        Set(context).Create(context),
    };

    private static AdminVerb<SettingsChange, SettingsDocument> Set(CommandContext context)
    {
        Option<string> file =
            new("--file") { Description = "A TOML file with all settings.", HelpName = "FILE", Required = true };
        Option<string?> data = new("--data-dir")
        {
            Description =
                "A local data directory. A change of file paths, Vault, NATS or the backup target or retention needs it.",
            HelpName = "DIR",
        };
        Option<string[]> keys = TokenCommand.KeyFilesOption();
        return new(SettingsActions.Set)
        {
            Options = [file, data, keys],
            Read = result =>
            {
                var read = SharedSettings.OfFile(result.GetRequiredValue(file));
                _ = read.Parse("us-east-1");
                var change = new SettingsChange(read.Toml, Path: read.Source);
                if (result.GetValue(data) is not { } directory)
                    return change;
                (MemberState state, ClusterAuthority authority) = TokenCommand.Open([directory], result.GetValue(keys), context);
                change = change with { IfRevision = state.Definition.Settings.Revision };
                return change with { Proof = SharedSettings.ProofOf(change, authority) };
            },
            Show = (console, _) => console.WriteLine(
                "The settings are stored. The nodes restart one at a time, and 's3d status' warns until all have applied them."),
        };
    }
}
