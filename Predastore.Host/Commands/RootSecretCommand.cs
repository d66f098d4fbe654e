using System.CommandLine;
using Predastore.Host.Config;
using Predastore.Host.Deployment.Directories;
using Predastore.Host.Deployment.Keys;
using Predastore.Host.Terminal;

namespace Predastore.Host.Commands;

/// <summary><c>s3d root-secret</c>: prints the secret of the root key that a server has generated.</summary>
internal static class RootSecretCommand
{
    public static Command Create(CommandContext context)
    {
        Argument<string> directory = new("DIR") { Description = "A data directory of 's3d server' on this host." };
        var command = new Command("root-secret", "Print the secret of the root key that the server has generated.") { directory };
        command.SetAction((result, _) => CommandLine.GuardAsync(context, () =>
        {
            string named = result.GetRequiredValue(directory);
            var keys = new StoreKeys(StorePaths.OwnOf(named));
            if (!keys.HasRoot)
            {
                throw new StartupException($"{named} has no generated root key that this user can read; name a data directory of "
                    + $"a server that runs without {RootKey.Password}, and run the command as the owner of that directory. "
                    + "If the directories have moved, start the server once");
            }

            context.Out.WriteLine(keys.Root().Secret);
            return Task.FromResult(ExitCode.Ok);
        }));
        return command;
    }
}
