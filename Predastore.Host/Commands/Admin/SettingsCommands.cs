using System.CommandLine;
using Predastore.Host.Config;
using Predastore.Host.Terminal;
using Predastore.Http.Admin.SharedSettings;

namespace Predastore.Host.Commands.Admin;

/// <summary><c>s3d admin settings</c>: the shared settings of all nodes.</summary>
internal static class SettingsCommands
{
    public static Command Create(CommandContext context) => new("settings", "Show and change the shared settings of a cluster.")
    {
        context.Verb(SettingsActions.Show, (_, settings)
            => context.Out.WriteLine(SettingsExport.Of(settings.Toml, settings.Store).ReplaceLineEndings().TrimEnd())),
        new SettingsSetCommand().Create(context),
    };
}
