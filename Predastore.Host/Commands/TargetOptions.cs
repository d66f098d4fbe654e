using System.CommandLine;
using System.CommandLine.Parsing;
using Predastore.Host.Client;
using Predastore.Host.Client.Profiles;
using Predastore.Host.Config;
using Predastore.Host.Deployment.Server;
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
        Description = "The node to contact, like https://s3-a.example.com:9000. Default: the nodes of the cluster file, "
            + "$AWS_ENDPOINT_URL, or else the server on this host.",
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

    /// <summary>The cluster file of <c>--config</c>, of the profile or of this host; null if there is none.</summary>
    public string? ConfigOf(ParseResult result, CommandContext context)
        => ProfileOf(result, context) is { } profile ? profile.Config ?? ValueOf(result, _config) : FileOf(result, context);

    /// <summary>True if the command line has <c>--endpoint</c>.</summary>
    public bool HasEndpoint(ParseResult result) => ValueOf(result, _endpoint) is not null;

    /// <exception cref="StartupException">Something is missing; one line.</exception>
    public StatusTarget Read(ParseResult result, CommandContext context) => Read(
        result, context, ProfileOf(result, context), new TargetFlags(AllowsHttp: result.GetValue(_http))
        {
            FindServer = variables => new ThisHost(variables, context.SystemRoot).FindServer(),
        });

    /// <summary>For a request that has no secret. Its server may not have started yet.</summary>
    /// <exception cref="StartupException">A flag or a file is wrong.</exception>
    public StatusTarget ReadUnsigned(ParseResult result, CommandContext context)
    {
        ConnectionProfile? profile = null;
        try
        {
            profile = ProfileOf(result, context);
        }
        catch (StartupException) when (HasEndpoint(result) && result.GetValue(_profile) is null)
        {
            // The flags are enough, and the variables may be meant for another command.
        }

        StatusTarget target = Read(result, context, profile, new TargetFlags(AllowsHttp: true)
        {
            Signs = false,
            FindServer = variables => new ThisHost(variables, context.SystemRoot).FindServer()
                ?? HostOf(context).Configured().Find(),
        });
        return target.Endpoints.All(endpoint => endpoint.Scheme == "http") ? target with { CaFile = null, PinnedFiles = [] }
            : target with { TrustsSystem = target.TrustsSystem || target.CaFile == context.Environment("AWS_CA_BUNDLE") };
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

    private static ThisHost HostOf(CommandContext context) => new(context.Environment, context.SystemRoot);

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

    private StatusTarget Read(ParseResult result, CommandContext context, ConnectionProfile? profile, TargetFlags flags)
    {
        flags = flags with { Endpoint = ValueOf(result, _endpoint), Ca = ValueOf(result, _ca) };
        StatusTarget target = profile?.Resolve(flags) ?? StatusTarget.Resolve(
            FileOf(result, context) is { } path ? ClusterFile.Load(path) : null, flags, context.Environment);
        IEnumerable<string> own = target.Endpoints is [{ Scheme: "https" } only]
            ? HostOf(context).RunningAt(only)?.PinnedFiles ?? []
            : [];
        string? named = Given.Find(context.Environment, StatusTarget.PinVariable)?.Text;
        return target with { PinnedFiles = [.. target.PinnedFiles.Union(own).Append(named).OfType<string>()] };
    }

    private string? FileOf(ParseResult result, CommandContext context)
        => ValueOf(result, _config) ?? (HasEndpoint(result) ? null : HostOf(context).FindClusterFile());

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
