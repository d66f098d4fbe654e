using System.CommandLine;
using Predastore.Host.Client;
using Predastore.Host.Client.Profiles;
using Predastore.Host.Commands.Admin.Identities;
using Predastore.Host.Config;
using Predastore.Host.Deployment.Server;
using Predastore.Host.Terminal;
using Predastore.Http.Protocol;
using Spectre.Console;

namespace Predastore.Host.Commands;

/// <summary><c>s3d profile</c>: saves connections under a name. It contacts no cluster.</summary>
internal sealed class ProfileCommands(CommandContext context)
{
    private readonly ProfileStore _store = new(context.Environment);

    public Command Create() => new("profile", "Save connections, for use with --profile NAME or $S3D_PROFILE.")
    {
        Set(), List(), Remove(),
    };

    private static string? FullPath(string? path) => path is null ? null : Path.GetFullPath(path);

    private static StartupException Usage(string message) => new(message, ExitCode.Usage);

    private Command Set()
    {
        Argument<string> name = new("NAME") { Description = "The profile. 'default' applies if nothing else selects a cluster." };
        Option<string?> config = IdentityVerb.Optional("--config", "A cluster file. The profile saves only its path.", "FILE"),
            endpoint = IdentityVerb.Optional("--endpoint", "The node to contact.", "URL"),
            ca = IdentityVerb.Optional("--tls-ca", "The cluster's CA (PEM). The profile saves only its path.", "FILE"),
            region = IdentityVerb.Optional("--region", "The region to sign for."),
            id = IdentityVerb.Optional("--key-id", "The access key ID. Requires --secret-file and --endpoint.", "ID");
        Option<FileInfo> secret = new("--secret-file") { Description = "A file with the secret key.", HelpName = "FILE" };
        Option<bool> http = CommonOptions.Switch("--allow-http", "Allow plain HTTP to another machine.");
        var command = new Command(
            "set", "Create or replace a profile. Without --config and --key-id, it saves the connection of the environment.")
        {
            name, config, endpoint, ca, region, id, secret, http,
        };
        return WithAction(command, flags => Save(new ConnectionProfile(flags.GetRequiredValue(name))
        {
            Config = FullPath(flags.GetValue(config)),
            Endpoint = flags.GetValue(endpoint),
            CaFile = FullPath(flags.GetValue(ca)),
            Region = flags.GetValue(region),
            KeyId = flags.GetValue(id),
            Secret = flags.GetValue(secret) is { } file ? IdentityVerb.ReadFile(file).Trim() : null,
            AllowsHttp = flags.GetValue(http),
        }));
    }

    private void Save(ConnectionProfile profile)
    {
        if (profile.Config is not null && (profile.KeyId ?? profile.Secret ?? profile.Region) is not null)
            throw Usage("a cluster file has the key and the region; omit --key-id, --secret-file and --region, or --config");
        if (profile is { Config: null, KeyId: null, Secret: null })
            profile = FromEnvironment(profile);
        else if (profile.Config is null && profile is { KeyId: null } or { Secret: null } or { Endpoint: null })
            throw Usage("give --key-id, --secret-file and --endpoint together");
        if (profile.KeyId is { } id && !RootKey.IsId(id))
            throw Usage($"the access key ID {RootKey.IdRule}");
        if (profile.Region is { } region && !ResourceName.IsValidRegion(region))
            throw Usage($"'{region}' is not a region; write it like eu-west-1");

        // Refuse an invalid endpoint, cluster file or CA file now, and not in every later command.
        StatusTarget target = profile.Resolve(new TargetFlags());
        ClusterHttp.CreateHandler(target.CaFile, StatusClient.NodeTimeout).Dispose();
        context.Out.WriteLine($"Saved {_store.Save(profile)}. Test it with 's3d bucket list --profile {profile.Name}'.");
    }

    private ConnectionProfile FromEnvironment(ConnectionProfile given)
    {
        // A profile saves only a key that the variables name, and not one from the files of this host.
        var flags = new TargetFlags(given.Endpoint, given.CaFile, given.AllowsHttp)
        {
            FindServer = variables => new ThisHost(variables, context.SystemRoot).FindServer() is { } found
                ? found with { FindRoot = () => null }
                : null,
        };
        StatusTarget target = StatusTarget.Resolve(null, flags, context.Environment);
        if (target.SessionHeaders.Count > 0)
            throw Usage("the credentials in the environment are temporary; a profile needs a long-term access key");
        return given with
        {
            Endpoint = target.Endpoints[0].GetLeftPart(UriPartial.Authority),
            CaFile = target.CaFile is "" ? null : FullPath(target.CaFile),
            Region = given.Region ?? target.Region,
            KeyId = target.Credentials.AccessKeyId,
            Secret = target.Credentials.SecretAccessKey,
            AllowsHttp = target.Endpoints[0].Scheme == "http",
        };
    }

    private Command List() => WithAction(new Command("list", "List the saved profiles, without their secrets."), _ =>
    {
        Table table = Tables.New("Profile", "Endpoint or cluster file", "Access key", "Region");
        foreach (ConnectionProfile profile in _store.Names().Select(_store.Find).OfType<ConnectionProfile>())
            Tables.Row(table, profile.Name, profile.Endpoint ?? profile.Config!, profile.KeyId ?? "", profile.Region ?? "");
        Tables.ConsoleFor(context).Write(table);
    });

    private Command Remove()
    {
        Argument<string> name = new("NAME") { Description = "The profile." };
        name.CompletionSources.Add(_ => _store.Names());
        return WithAction(new Command("remove", "Remove a profile. Its access key stays valid.") { name }, flags =>
        {
            _store.Remove(flags.GetRequiredValue(name));
            context.Out.WriteLine("The profile is removed.");
        });
    }

    private Command WithAction(Command command, Action<ParseResult> work)
    {
        command.SetAction((flags, _) => CommandLine.GuardAsync(context, () =>
        {
            work(flags);
            return Task.FromResult(ExitCode.Ok);
        }));
        return command;
    }
}
