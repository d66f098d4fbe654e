using Predastore.Host.Config;
using Predastore.Host.Deployment.Definition;
using Predastore.Host.Deployment.Joining;
using Predastore.Host.Setup;

namespace Predastore.Host.Deployment.Server;

/// <summary>What the command line and the environment of <c>s3d server</c> say about a cluster.</summary>
/// <param name="List">The hosts of the command line.</param>
/// <param name="Join">The membership port of a member to contact.</param>
/// <param name="Token">What admits this host.</param>
/// <param name="Advertise">Where other hosts reach this one.</param>
/// <param name="Secret">The credential of the cluster secret.</param>
/// <param name="RootPassword">The credential of the root password, if there is no cluster secret.</param>
internal sealed record ClusterFlags(
    HostList? List, HostPort? Join, JoinToken? Token, string? Advertise, Scram? Secret, Scram? RootPassword)
{
    public const string SecretVariable = "S3D_CLUSTER_SECRET", TokenVariable = "S3D_JOIN_TOKEN";

    private const int SecretCharsMin = 16;

    public static readonly ClusterFlags None = new(null, null, null, null, null, null);

    public PortFlags Ports { get; init; } = PortFlags.None;

    /// <summary>The membership ports that the command line names. The hosts of a list have the same peer port.</summary>
    public IReadOnlyList<HostPort> Contacts => Join is null
        ? [.. (List?.Hosts ?? []).Select(host => new HostPort(host, Ports.Peer + 1 ?? PeerPorts.Default.Membership))]
        : [Join];

    /// <summary>False if only member files can make this host part of a cluster.</summary>
    public bool NamesCluster => this is not { List: null, Join: null, Advertise: null };

    /// <exception cref="StartupException">The options contradict each other.</exception>
    public static ClusterFlags Read(
        ServerSettings settings, string? join, string? token, string? advertise, PortFlags ports,
        Func<string, string?> environment)
    {
        token ??= RootKey.Read(TokenVariable, environment);
        var flags = new ClusterFlags(
            settings.Urls.Count > 0 ? HostList.Parse(settings.Urls) : null,
            join is null ? null : JoinAddress.Parse(join, settings.Address.Port),
            token is null ? null : JoinToken.TryParse(token) ?? throw Wrong("the join token is incomplete; copy all of it"),
            ClusterPlan.ReadHost(advertise, "--advertise"),
            Secret: null, RootPassword: null)
        { Ports = ports };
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

    /// <exception cref="StartupException">A flag needs other hosts.</exception>
    public ClusterFlags ForSingleServer() => Ports == PortFlags.None
        ? this
        : throw Wrong("a single server opens no ports for other hosts; add --advertise HOST, or remove the peer ports");

    /// <summary>Deriving them takes time, which a single server saves.</summary>
    /// <exception cref="StartupException">The cluster secret is weak.</exception>
    public ClusterFlags WithCredentials(ServerSettings settings, Func<string, string?> environment)
        => SecretOf(RootKey.Read(SecretVariable, environment)?.Trim(), settings.Root) is { } secret
            ? this with { Secret = secret }
            : this with { RootPassword = settings.Root is { } root ? Scram.OfChosen(Scram.RootUser, root.Secret) : null };

    /// <summary>Those of a node with a cluster file. Its secret admits hosts once the operator has asked for joins.</summary>
    public static ClusterFlags OfFileNode(RootKey admin, Func<string, string?> environment)
        => None with { Secret = SecretOf(RootKey.Read(SecretVariable, environment)?.Trim(), admin) };

    /// <summary>The credential that this host has for a SCRAM user of an applicant, or why it has none.</summary>
    public (Scram? Credential, string Refusal) CredentialOf(string user) => user switch
    {
        Scram.SecretUser => (Secret, $"it has no {SecretVariable}; set the same secret on all hosts, or use a join token"),
        Scram.RootUser => (RootPassword, $"it needs {SecretVariable}; set the same secret on all hosts"),
        _ => (null, "it is not a member of a cluster yet"),
    };

    /// <exception cref="StartupException">The URLs promise HTTPS, and the node would serve plain HTTP.</exception>
    public void RequireScheme(NodeOptions node)
    {
        if (List is { IsHttps: true } && node.Certificate is null)
            throw Wrong("the URLs begin with https, but S3 has no certificate; add --certs-dir DIR, or write http");
    }

    private static Scram? SecretOf(string? secret, RootKey? root) => secret switch
    {
        null => null,
        { Length: < SecretCharsMin } => throw Wrong(
            $"{SecretVariable} must have at least {SecretCharsMin} characters; 'openssl rand -hex 16' generates one"),
        _ when secret == root?.Secret => throw Wrong(
            $"{SecretVariable} gives access to the master key, so it must differ from the root password"),
        _ => Scram.OfChosen(Scram.SecretUser, secret),
    };

    private static StartupException Wrong(string message) => new(message, ExitCode.Usage);
}
