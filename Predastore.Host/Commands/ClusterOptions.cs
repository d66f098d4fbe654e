using System.CommandLine;
using Predastore.Host.Formation;
using Predastore.Host.Standalone;
using Predastore.Host.Terminal;

namespace Predastore.Host.Commands;

/// <summary>The options of <c>s3d server</c> that make it a member of a cluster.</summary>
internal sealed class ClusterOptions
{
    private readonly Option<string?> _join = new("--join")
    {
        Description = $"Join the cluster of this host, with --token or ${ClusterFlags.SecretVariable}.",
        HelpName = "HOST",
    };

    private readonly Option<string?> _token = new("--token")
    {
        Description = $"A token of 's3d token'. Only the first start uses it. Default: ${ClusterFlags.TokenVariable}.",
        HelpName = "TOKEN",
    };

    private readonly Option<string?> _advertise = new("--advertise")
    {
        Description = "The name or address at which other hosts reach this one. On a single server, it lets hosts join.",
        HelpName = "HOST",
    };

    public void AddTo(Command command)
    {
        command.Options.Add(_join);
        command.Options.Add(_token);
        command.Options.Add(_advertise);
    }

    /// <summary>Null for a single server.</summary>
    public ClusterFlags? Read(ParseResult result, ServerSettings settings, CommandContext context) => ClusterFlags.Read(
        settings, result.GetValue(_join), result.GetValue(_token), result.GetValue(_advertise), context.Environment);
}
