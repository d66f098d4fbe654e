using Predastore.Host.Config;

namespace Predastore.Host.Deployment.Joining;

/// <summary>What an input gives a host for meeting others.</summary>
/// <param name="Hosts">The membership ports that it names, besides those of the definition.</param>
/// <param name="Secret">The credential of the cluster secret.</param>
/// <param name="RootPassword">The credential of the root password, if there is no cluster secret.</param>
internal sealed record PeerContacts(IReadOnlyList<HostPort> Hosts, Scram? Secret = null, Scram? RootPassword = null)
{
    public const string SecretVariable = "S3D_CLUSTER_SECRET";

    private const int SecretCharsMin = 16;

    /// <summary>Reads the cluster secret. Deriving a credential takes time, which a single server saves.</summary>
    /// <exception cref="StartupException">The secret is weak.</exception>
    public static Scram? ReadSecret(Func<string, string?> environment, RootKey? root)
        => RootKey.Read(SecretVariable, environment)?.Trim() switch
        {
            null => null,
            { Length: < SecretCharsMin } => throw Wrong(
                $"{SecretVariable} must have at least {SecretCharsMin} characters; 'openssl rand -hex 16' generates one"),
            var secret when secret == root?.Secret => throw Wrong(
                $"{SecretVariable} gives access to the master key, so it must differ from the root password"),
            var secret => Scram.OfChosen(Scram.SecretUser, secret),
        };

    /// <summary>The credential that this host has for a SCRAM user of an applicant, or why it has none.</summary>
    public (Scram? Credential, string Refusal) CredentialOf(string user) => user switch
    {
        Scram.SecretUser => (Secret, $"it has no {SecretVariable}; set the same secret on all hosts, or use a join token"),
        Scram.RootUser => (RootPassword, $"it needs {SecretVariable}; set the same secret on all hosts"),
        _ => (null, "it is not a member of a cluster yet"),
    };

    private static StartupException Wrong(string message) => new(message, ExitCode.Usage);
}
