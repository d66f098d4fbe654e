using System.CommandLine;
using Predastore.Host.Client;
using Predastore.Host.Config;
using Predastore.Host.Terminal;

namespace Predastore.Host.Commands;

/// <summary>The flags that say which cluster is asked, shared by everything that asks one.</summary>
internal sealed class TargetOptions
{
    private readonly Option<string?> _config = new("--config", "-c")
    {
        Description = "The cluster file. Its nodes are asked, and its first administrator's key signs the request.",
        HelpName = "FILE",
    };

    private readonly Option<string?> _endpoint = new("--endpoint")
    {
        Description = "The node to ask, like https://127.11.12.1:8443. Without it, the nodes of the cluster file are asked in turn, or $AWS_ENDPOINT_URL if there is no file.",
        HelpName = "URL",
    };

    private readonly Option<string?> _ca = new("--tls-ca", "--ca")
    {
        Description = "The cluster's CA (PEM). Without it, s3d takes [tls] ca, then $AWS_CA_BUNDLE, then the authorities of the operating system.",
        HelpName = "FILE",
    };

    private readonly Option<bool> _http = new("--allow-http")
    {
        Description = "Allow plain HTTP to another machine. Whoever listens there can read answers, and repeat requests for 15 minutes.",
    };

    public void AddTo(Command command)
    {
        command.Options.Add(_config);
        command.Options.Add(_endpoint);
        if (command.Options.Any(own => own.Name == "--ca"))
            _ca.Aliases.Remove("--ca");
        command.Options.Add(_ca);
        command.Options.Add(_http);
    }

    /// <summary>The cluster file that was named; null if none was.</summary>
    public string? ConfigOf(ParseResult result) => result.GetValue(_config);

    /// <exception cref="StartupException">Something is missing; one line.</exception>
    public StatusTarget Read(ParseResult result, CommandContext context) => StatusTarget.Resolve(
        result.GetValue(_config) is { } path ? ClusterFile.Load(path) : null,
        result.GetValue(_endpoint), result.GetValue(_ca), context.Environment, result.GetValue(_http));
}
