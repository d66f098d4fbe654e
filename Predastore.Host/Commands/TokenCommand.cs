using System.CommandLine;
using Predastore.Host.Config;
using Predastore.Host.Deployment.Definition;
using Predastore.Host.Deployment.Joining;
using Predastore.Host.Deployment.Keys;
using Predastore.Host.Deployment.Server;
using Predastore.Host.Terminal;
using Predastore.Shards;

namespace Predastore.Host.Commands;

/// <summary><c>s3d token</c>: issues a join token. It reads a data directory, so an S3 key is not enough to run it.</summary>
internal static class TokenCommand
{
    private static readonly TimeSpan DefaultLifetime = TimeSpan.FromHours(1);

    public static Command Create(CommandContext context)
    {
        Argument<string[]> directories = new("DIR")
        {
            Description = "A data directory of the 's3d server' on this host. For a node with a cluster file, use --config.",
            Arity = ArgumentArity.ZeroOrMore,
        };
        Option<TimeSpan?> lifetime = DurationOption.Create("--ttl", "How long the token is valid, at most 24h. Default: 1h.");
        Option<string?> config = new("--config", "-c")
        {
            Description = "The cluster file of a node that runs on this host. With the first token, all nodes open a port for "
                + "joins, and trust the certificates of joined hosts.",
            HelpName = "FILE",
        };
        NodeOption node = new("With --config: the name or number of that node.");
        var paths = new SettingFlags(FileSetting.Paths);
        var command = new Command(
            "token", "Print a single-use token with which a host joins the cluster. Run it on a member host.")
        {
            directories, lifetime, config, node,
        };
        paths.AddTo(command);
        command.SetAction((result, cancel) => CommandLine.GuardAsync(context, async () =>
        {
            SettingValues flags = paths.Read(result, context.Environment);
            (MemberState state, ClusterAuthority authority) =
                (result.GetValue(directories) ?? [], result.GetValue(config), result.GetValue(node)) switch
                {
                    ([_, ..] named, null, null) when !flags.Has(FileSetting.BasePath)
                        => Open(named, flags.Of(NodeSetting.MasterKeyFiles), context),
                    ([], { } path, not null) when ClusterFile.Load(path) is var file => await JoinRequest.SendAsync(
                        FileSetting.FolderOf(file, flags, node.NumberIn(file, result)!.Value), FileSetting.RequireKeyFiles(flags),
                        context.Time, cancel),
                    _ => throw new StartupException("specify either a data directory, or --config and --node", ExitCode.Usage),
                };
            if (state.Definition.IsAlone)
                throw new StartupException("to let hosts join a single server, restart it with --advertise and the address at "
                    + "which they reach it", ExitCode.Usage);
            var token = JoinToken.Issue(
                authority, state.Definition.Id, context.Time.GetUtcNow() + (result.GetValue(lifetime) ?? DefaultLifetime));
            context.Out.WriteLine(token.Text);
            context.Error.WriteLine($"The token gives access to all data. Use it before {TimeText.FormatMinute(token.Expires)}:");
            string member = JoinAddress.Format(state.Self.Location.Contact);
            context.Error.WriteLine($"  s3d server DIR... --join {ShellText.Word(member)} --token TOKEN");
            return ExitCode.Ok;
        }));
        return command;
    }

    /// <exception cref="StartupException">The directories are not those of a member.</exception>
    public static (MemberState State, ClusterAuthority Authority) Open(
        string[] directories, string[]? keyFiles, CommandContext context)
    {
        IEnumerable<string?> files = (keyFiles ?? []).Append(context.Environment(NodeSetting.KeyFileVariable));
        (MemberState state, ClusterAuthority authority) = MemberKeys.Open(
            ServerWords.Folders(directories), files.OfType<string>());
        return state.Definition.Find(state.Node) is null
            ? throw new StartupException("this host was removed from its cluster; run the command on a member host")
            : (state, authority);
    }
}
