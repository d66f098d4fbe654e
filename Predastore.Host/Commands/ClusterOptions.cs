using System.CommandLine;
using Predastore.Host.Deployment.Definition;
using Predastore.Host.Deployment.Server;
using Predastore.Host.Terminal;

namespace Predastore.Host.Commands;

/// <summary>The options of <c>s3d server</c> that make it a member of a cluster.</summary>
internal sealed class ClusterOptions
{
    private readonly Option<string?> _join = new("--join")
    {
        Description = $"Join the cluster of this host, with --token or ${ClusterFlags.SecretVariable}. PORT is its --peer-port.",
        HelpName = "HOST[:PORT]",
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

    private readonly Option<string?> _peerPort = new("--peer-port")
    {
        Description = "Other hosts connect to this TCP port and the next one. "
            + $"Default: ${PortFlags.PeerVariable}, the previous port, or {PeerPorts.Default.Control}.",
        HelpName = "PORT",
    };

    private readonly Option<string?> _dataPort = new("--data-port")
    {
        Description = "Other hosts transfer shards on this TCP and UDP port. "
            + $"Default: ${PortFlags.DataVariable}, the previous port, or {PeerPorts.Default.Data}.",
        HelpName = "PORT",
    };

    public void AddTo(Command command)
    {
        command.Options.Add(_join);
        command.Options.Add(_token);
        command.Options.Add(_advertise);
        command.Options.Add(_peerPort);
        command.Options.Add(_dataPort);
    }

    public ClusterFlags Read(ParseResult result, ServerSettings settings, CommandContext context) => ClusterFlags.Read(
        settings, result.GetValue(_join), result.GetValue(_token), result.GetValue(_advertise),
        PortFlags.Read(result.GetValue(_peerPort), result.GetValue(_dataPort), context.Environment), context.Environment);
}
