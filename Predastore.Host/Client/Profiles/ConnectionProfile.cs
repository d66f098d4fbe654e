using Predastore.Host.Config;

namespace Predastore.Host.Client.Profiles;

/// <summary>A saved connection: a cluster file, or an endpoint with an access key.</summary>
internal sealed record ConnectionProfile(string Name)
{
    public string? Config { get; init; }

    public string? Endpoint { get; init; }

    public string? CaFile { get; init; }

    public string? Region { get; init; }

    public string? KeyId { get; init; }

    public string? Secret { get; init; }

    /// <summary>Applies to <see cref="Endpoint"/> only, and not to an endpoint that overrides it.</summary>
    public bool AllowsHttp { get; init; }

    /// <summary>The target of this profile. The flags override it, and the environment is ignored.</summary>
    public StatusTarget Resolve(TargetFlags flags)
    {
        if ((Config ?? flags.Endpoint ?? Endpoint) is null)
            throw new StartupException($"profile {Name} has no endpoint_url; add it, or give --endpoint URL", ExitCode.Usage);
        if (flags.Signs && Config is null && (KeyId is null || Secret is null))
        {
            throw new StartupException(
                $"profile {Name} has no long-term access key; give it aws_access_key_id and aws_secret_access_key, "
                + "and no role_arn or aws_session_token", ExitCode.Usage);
        }

        TargetFlags completed = flags with
        {
            Endpoint = flags.Endpoint ?? Endpoint,
            Ca = flags.Ca ?? CaFile,
            AllowsHttp = flags.AllowsHttp || (AllowsHttp && flags.Endpoint is null),
        };
        return StatusTarget.Resolve(Config is null ? null : ClusterFile.Load(Config), completed, Variable);
    }

    /// <summary>Omits the secret, which a record would print.</summary>
    public override string ToString() => Name;

    private string? Variable(string name) => name switch
    {
        "AWS_ACCESS_KEY_ID" => KeyId,
        "AWS_SECRET_ACCESS_KEY" => Secret,
        "AWS_REGION" => Region,
        _ => null,
    };
}
