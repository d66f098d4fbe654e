using System.CommandLine;
using System.CommandLine.Parsing;
using Predastore.Host.Client;
using Predastore.Host.Client.Profiles;
using Predastore.Host.Config;
using Predastore.Host.Terminal;

namespace Predastore.Host.Commands;

/// <summary>The flags that say which cluster is asked, shared by everything that asks one.</summary>
internal sealed class TargetOptions
{
    private readonly Option<string?> _profile = new("--profile")
    {
        Description = "A connection saved by 's3d profile set', or a profile of the AWS CLI. Default: $S3D_PROFILE.",
        HelpName = "NAME",
    };

    private readonly Option<string?> _config = new("--config", "-c")
    {
        Description = "The cluster file. Its nodes are tried in order, and its first admin key signs the request.",
        HelpName = "FILE",
    };

    private readonly Option<string?> _endpoint = new("--endpoint")
    {
        Description = "The node to contact, like https://s3-a.example.com:8443. Default: the nodes of the cluster file, or else $AWS_ENDPOINT_URL.",
        HelpName = "URL",
    };

    private readonly Option<string?> _ca = new("--tls-ca", "--ca")
    {
        Description = "The cluster's CA (PEM). Default: [tls] ca of the cluster file, then $AWS_CA_BUNDLE, then the system trust store.",
        HelpName = "FILE",
    };

    private readonly Option<bool> _http = new("--allow-http")
    {
        Description = "Allow plain HTTP to another machine. An eavesdropper can then read responses, and replay requests for 15 minutes.",
    };

    /// <summary>Adds the flags to a command.</summary>
    public TargetOptions(Command command)
    {
        command.Options.Add(_profile);
        command.Options.Add(_config);
        command.Options.Add(_endpoint);
        if (command.Options.Any(own => own.Name == "--ca" || own.Aliases.Contains("--ca")))
            _ca.Aliases.Remove("--ca");
        command.Options.Add(_ca);
        command.Options.Add(_http);
    }

    /// <summary>These options of a command; none if it contacts no cluster.</summary>
    public static IEnumerable<Option> Of(Command command) => command.Options.Any(option => option.Name == "--profile")
        ? command.Options.Where(
            option => option.Name is "--profile" or "--config" or "--endpoint" or "--tls-ca" or "--allow-http")
        : [];

    /// <summary>The cluster file of <c>--config</c> or of the profile; null if there is none.</summary>
    public string? ConfigOf(ParseResult result, CommandContext context)
        => ProfileOf(result, context)?.Config ?? ValueOf(result, _config);

    /// <exception cref="StartupException">Something is missing; one line.</exception>
    public StatusTarget Read(ParseResult result, CommandContext context)
    {
        (string? endpoint, string? ca, bool http) = (ValueOf(result, _endpoint), ValueOf(result, _ca), result.GetValue(_http));
        StatusTarget target = ProfileOf(result, context)?.Resolve(endpoint, ca, http) ?? StatusTarget.Resolve(
            ValueOf(result, _config) is { } path ? ClusterFile.Load(path) : null, endpoint, ca, context.Environment, http);
        return target with { PinnedFile = Given.Find(context.Environment, StatusTarget.PinVariable)?.Text };
    }

    /// <summary>
    /// The parser accepts the options of a parent command, as in <c>s3d admin backup --repository DIR list</c>. A default must
    /// not take their place.
    /// </summary>
    public static void RefuseMisplaced(ParseResult result, Func<Option, bool> matters)
    {
        if (OfParents(result).FirstOrDefault(one => matters(one.Option)) is { } given)
        {
            throw new StartupException(
                $"{given.Option.Name} has no effect before '{result.CommandResult.Command.Name}'; move it to the end",
                ExitCode.Usage);
        }
    }

    private static IEnumerable<OptionResult> OfParents(ParseResult result)
    {
        for (SymbolResult? above = result.CommandResult.Parent; above is CommandResult parent; above = above.Parent)
        {
            foreach (OptionResult given in parent.Children.OfType<OptionResult>().Where(one => !one.Implicit))
                yield return given;
        }
    }

    // 's3d --config FILE admin ...' must not reach the store that the variables name. Scripts with both must keep working.
    private static string? ValueOf(ParseResult result, Option<string?> option) => result.GetValue(option)
        ?? OfParents(result).FirstOrDefault(one => one.Option.Name == option.Name)?.Tokens[^1].Value;

    private ConnectionProfile? ProfileOf(ParseResult result, CommandContext context)
    {
        ConnectionProfile? profile = (result.GetValue(_config), result.GetValue(_profile)) switch
        {
            (null, var name) => ProfileChoice.Find(name, result.GetValue(_endpoint) is not null, context.Environment),
            (_, null) => null,
            _ => throw new StartupException("give either --profile or --config", ExitCode.Usage),
        };
        RefuseMisplaced(result, option => profile is not null || option.Name == _profile.Name);
        return profile;
    }
}
