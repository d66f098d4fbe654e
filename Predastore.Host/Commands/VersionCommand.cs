using System.CommandLine;
using System.Runtime.InteropServices;
using System.Text.Json.Nodes;
using Predastore.Host.Terminal;
using FeatureLevels = Predastore.Actors.Metadata.FeatureLevels;

namespace Predastore.Host.Commands;

/// <summary><c>s3d version</c>: the version of this program. It contacts no cluster.</summary>
internal static class VersionCommand
{
    public static Command Create(CommandContext context)
    {
        Option<bool> json = CommonOptions.Json();
        var command = new Command(
            "version", "Print the version of this program. 's3d admin upgrade status' shows the versions of the running nodes.")
        {
            json,
        };
        command.SetAction(flags =>
        {
            string platform = RuntimeInformation.RuntimeIdentifier;
            context.Out.WriteLine(flags.GetValue(json)
                ? new JsonObject
                {
                    ["version"] = FeatureLevels.Version,
                    ["platform"] = platform,
                    ["maxFeatureLevel"] = FeatureLevels.Max,
                }.ToString()
                : $"s3d {FeatureLevels.Version} for {platform}, with feature levels up to {FeatureLevels.Max}");
        });
        return command;
    }
}
