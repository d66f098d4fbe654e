using System.CommandLine;
using Predastore.Host.Config;
using Predastore.Host.Formation;
using Predastore.Host.Standalone;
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
            Description = "A data directory of the 's3d server' on this host.",
            Arity = ArgumentArity.OneOrMore,
        };
        Option<TimeSpan?> lifetime = DurationOption.Create("--ttl", "How long the token is valid, at most 24h. Default: 1h.");
        Option<string[]> keys = KeyFilesOption();
        var command = new Command(
            "token", "Print a single-use token with which a host joins the cluster. Run it on a member host.")
        {
            directories, lifetime, keys,
        };
        command.SetAction((result, _) => CommandLine.GuardAsync(context, () =>
        {
            (MemberState state, ClusterAuthority authority) = Open(
                result.GetRequiredValue(directories), result.GetValue(keys), context);
            var token = JoinToken.Issue(
                authority, state.Definition.Id, context.Time.GetUtcNow() + (result.GetValue(lifetime) ?? DefaultLifetime));
            context.Out.WriteLine(token.Text);
            context.Error.WriteLine($"The token gives access to all data. Use it before {TimeText.FormatMinute(token.Expires)}:");
            string member = JoinAddress.Format(state.Definition.Find(state.Node)!.Location.Contact);
            context.Error.WriteLine($"  s3d server DIR... --join {ShellText.Word(member)} --token TOKEN");
            return Task.FromResult(ExitCode.Ok);
        }));
        return command;
    }

    public static Option<string[]> KeyFilesOption() => new("--encryption-key-file")
    {
        Description = "The master key file, if it is not stored with the data.",
        HelpName = "FILE",
    };

    /// <exception cref="StartupException">The directories are not those of a member.</exception>
    public static (MemberState State, ClusterAuthority Authority) Open(
        string[] directories, string[]? keyFiles, CommandContext context)
    {
        IEnumerable<string?> files = (keyFiles ?? []).Append(context.Environment(NodeOptionsResolver.KeyFileVariable));
        (MemberState state, ClusterAuthority authority) = MemberKeys.Open(
            ServerWords.Folders(directories), files.OfType<string>());
        return state.Definition.Find(state.Node) is null
            ? throw new StartupException("this host was removed from its cluster; run the command on a member host")
            : (state, authority);
    }
}
