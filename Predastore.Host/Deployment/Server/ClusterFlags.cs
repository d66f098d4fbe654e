using Predastore.Host.Config;
using Predastore.Host.Deployment.Definition;
using Predastore.Host.Deployment.Joining;

namespace Predastore.Host.Deployment.Server;

/// <summary>What the command line and the environment of <c>s3d server</c> say about a cluster.</summary>
/// <param name="List">The hosts of the command line.</param>
/// <param name="Join">The membership port of a member to contact.</param>
/// <param name="Token">What admits this host.</param>
/// <param name="Advertise">Where other hosts reach this one.</param>
/// <param name="Ports">Where this host listens for them.</param>
internal sealed record ClusterFlags(HostList? List, HostPort? Join, JoinToken? Token, string? Advertise, PortFlags Ports)
{
    public const string TokenVariable = "S3D_JOIN_TOKEN";

    /// <summary>The membership ports that the command line names. The hosts of a list have the same peer port.</summary>
    public IReadOnlyList<HostPort> Contacts => Join is null
        ? [.. (List?.Hosts ?? []).Select(host => new HostPort(host, Ports.Peer + 1 ?? PeerPorts.Default.Membership))]
        : [Join];

    /// <summary>False if only member files can make this host part of a cluster.</summary>
    public bool NamesCluster => this is not { List: null, Join: null, Advertise: null };

    /// <exception cref="StartupException">The options contradict each other.</exception>
    public static ClusterFlags Read(ServerSettings settings, Func<string, string?> environment)
    {
        SettingValues given = settings.Values;
        string? token = given.Of(ServerSetting.Token) ?? RootKey.Read(TokenVariable, environment);
        var flags = new ClusterFlags(
            settings.Urls.Count > 0 ? HostList.Parse(settings.Urls) : null,
            given.Of(ServerSetting.Join) is { } join ? JoinAddress.Parse(join, settings.Address.Port) : null,
            token is null ? null : JoinToken.TryParse(token) ?? throw Wrong("the join token is incomplete; copy all of it"),
            given.Of(ServerSetting.Advertise), new PortFlags(given.Of(ServerSetting.PeerPort), given.Of(ServerSetting.DataPort)));
        return flags switch
        {
            { List: not null, Join: not null }
                => throw Wrong("--join takes local directories, not URLs; remove one or the other"),
            { Contacts: not [] } when settings.MinioDirectory is not null
                => throw Wrong("only a single server imports a MinIO volume; import it first, and then add hosts"),
            { Token: not null, Contacts: [] } => throw Wrong("a join token needs --join HOST"),
            { List.Port: int port } when port != settings.Address.Port
                => throw Wrong($"the URLs have port {port}, but S3 listens on {settings.Address.Port}; add --address :{port}"),
            _ => flags,
        };
    }

    /// <summary>The hosts that it names, and the credentials of this one.</summary>
    /// <exception cref="StartupException">The cluster secret is weak, or a flag of a single server needs other hosts.</exception>
    public PeerContacts ContactsOf(bool isAlone, RootKey? root, Func<string, string?> environment)
    {
        if (isAlone)
        {
            return Ports == PortFlags.None ? new([])
                : throw Wrong("a single server opens no ports for other hosts; add --advertise HOST, or remove the peer ports");
        }

        Scram? secret = PeerContacts.ReadSecret(environment, root);
        return new(Contacts, secret, secret is null && root is not null ? Scram.OfChosen(Scram.RootUser, root.Secret) : null);
    }

    private static StartupException Wrong(string message) => new(message, ExitCode.Usage);
}
