using Predastore.Host.Config;
using Predastore.Http.Protocol;

namespace Predastore.Host.Client;

/// <summary>Whom to ask, whom to trust and how to sign: from flags, the cluster file and the variables of the AWS tools, in this order.</summary>
internal sealed record StatusTarget(IReadOnlyList<Uri> Endpoints, string? CaFile, string Region, AuthEntry Credentials)
{
    /// <summary>Names the file into which a node writes its URL. The image sets it.</summary>
    public const string EndpointFileVariable = "S3D_ENDPOINT_FILE";

    /// <summary>Names one of <see cref="PinnedFiles"/>.</summary>
    public const string PinVariable = "S3D_TLS_PIN";

    /// <summary>The placeholder key in the cluster file that <c>s3d server</c> generates.</summary>
    public const string GeneratedKeyId = "unused";

    /// <summary>True if the authorities of the system count beside <see cref="CaFile"/>.</summary>
    public bool TrustsSystem { get; init; }

    /// <summary>The server's own certificates, which are accepted at any address. They may cover only a public name.</summary>
    public IReadOnlyList<string> PinnedFiles { get; init; } = [];

    /// <summary>The token header of temporary credentials; empty for a long-term key.</summary>
    public IReadOnlyList<(string Name, string Value)> SessionHeaders { get; init; } = [];

    /// <summary>A likely reason if the nodes reject <see cref="Credentials"/>; null if none is known.</summary>
    public string? DenialHint { get; private init; }

    /// <param name="file">The cluster file, if one is given.</param>
    /// <param name="flags">The other flags.</param>
    /// <param name="environment">Looks up a variable.</param>
    /// <exception cref="StartupException">Something is missing; one line.</exception>
    public static StatusTarget Resolve(ClusterFile? file, TargetFlags flags, Func<string, string?> environment)
    {
        if (file is { Auths: [{ AccessKeyId: GeneratedKeyId, SecretAccessKey.Length: 64 }] })
            return OfServer(file, flags, environment);
        RootKey? root = file is null && flags.Signs ? RootOf(environment) : null;
        string? endpoint = flags.Endpoint ?? (file is null ? environment("AWS_ENDPOINT_URL") : null);
        LocalServer? local = file is null && endpoint is null ? flags.FindServer(environment) : null;
        // Whoever has the variables of 's3d server' runs a store whose default is plain HTTP.
        IReadOnlyList<Uri> endpoints =
            endpoint is not null ? [ParseEndpoint(endpoint, flags.AllowsHttp || root is not null)]
            : file is not null ? [.. file.Nodes.Select(node => EndpointOf(file, node))]
            : local is not null ? [local.Endpoint]
            : throw Usage("found no server on this host; give a node with --endpoint URL or a cluster file with --config FILE, "
                + "or use --profile NAME. For a server on this host that does not use port 9000, set S3D_ADDRESS");
        string? caFile = flags.Ca ?? TlsCaOf(file) ?? environment("AWS_CA_BUNDLE");

        // Whoever names a key of their own must not act as root by accident.
        if (flags.Signs && local is not null && environment("AWS_ACCESS_KEY_ID") is not { Length: > 0 })
            root = local.Doubt is { } doubt ? throw new StartupException(doubt, ExitCode.Unreachable) : root ?? local.FindRoot();
        AuthEntry credentials = !flags.Signs ? Key("", "")
            : root is null ? CredentialsOf(file, environment)
            : Key(root.Id, root.Secret);
        string region = file?.Region ?? RegionOf(environment, local?.Region);
        RequireAscii("access key ID", credentials.AccessKeyId);
        RequireAscii("region", region);

        // Beside a long-term key, the variable is meant for a backup bucket or another tool.
        string token = file is null && root is null && credentials.AccessKeyId.StartsWith("ASIA", StringComparison.Ordinal)
            ? environment("AWS_SESSION_TOKEN") ?? ""
            : "";
        RequireAscii("session token", token);
        return new StatusTarget(endpoints, caFile, region, credentials)
        {
            TrustsSystem = file?.Of(NodeSetting.Cert) is not null,
            PinnedFiles = local?.PinnedFiles ?? [],
            DenialHint = root?.Ambiguity,
            SessionHeaders = token.Length > 0 ? [("x-amz-security-token", token)] : [],
        };
    }

    /// <summary>
    /// The region that the variables name. Scripts of a cluster set AWS_DEFAULT_REGION, so it wins over AWS_REGION.
    /// </summary>
    public static string RegionOf(Func<string, string?> environment, string? otherwise = null)
        => ((string[])["AWS_DEFAULT_REGION", "AWS_REGION"]).Select(environment)
            .FirstOrDefault(region => region is { Length: > 0 }) ?? otherwise ?? "us-east-1";

    /// <summary>Where S3 of a node is reached, as far as the file knows.</summary>
    public static Uri EndpointOf(ClusterFile file, uint node)
    {
        string host = file.Of(NodeSetting.Bind) is { } bind && !HostAddress.IsWildcard(bind) ? bind : file.HostOf(node);
        return new Uri($"https://{new HostPort(host, file.Of(NodeSetting.HttpsPort))}");
    }

    // MinIO's variables come last, because they may be those of the old store during a move.
    public static RootKey? RootOf(Func<string, string?> environment) => RootKey.Find(
        environment("AWS_ACCESS_KEY_ID") is { Length: > 0 }
        ? name => name.StartsWith(RootKey.OwnPrefix, StringComparison.Ordinal) ? environment(name) : null
        : environment);

    /// <summary>The URL that a node in the same container has written.</summary>
    public static string? WrittenEndpoint(Func<string, string?> environment)
        => environment(EndpointFileVariable) is { } path && File.Exists(path) ? File.ReadAllText(path).Trim() : null;

    // A generated file has neither the S3 address nor a key. As with any --config, the AWS variables may be for a backup bucket.
    private static StatusTarget OfServer(ClusterFile file, TargetFlags flags, Func<string, string?> environment)
    {
        return !flags.Signs || RootOf(Own) is not null
            ? Resolve(null, flags with { Ca = flags.Ca ?? environment("AWS_CA_BUNDLE") }, Own) with { Region = file.Region }
            : throw Usage($"{file.Source} was generated by 's3d server', and has no access key; set {RootKey.User} and "
                + $"{RootKey.Password}, or use --profile NAME instead");

        string? Own(string name) => name.StartsWith("AWS_", StringComparison.Ordinal) ? null : environment(name);
    }

    private static AuthEntry Key(string id, string secret) => new(id, secret, "", "", null, "", IsAdmin: true, 0);

    public static Uri ParseEndpoint(string endpoint, bool allowsHttp)
    {
        if (!Urls.TryParse(endpoint, out Uri? uri) || uri.Scheme is not ("https" or "http"))
            throw Usage($"--endpoint {endpoint} is not an address; write it like https://127.11.12.1:8443");
        // A signed request over plain HTTP can be read and repeated by whoever sits between.
        if (uri.Scheme == "http" && !allowsHttp && !HostAddress.IsLoopback(uri.Host))
            throw Usage($"--endpoint {endpoint} uses plain HTTP, which is allowed only on loopback; use https, or add --allow-http");
        return uri;
    }

    public static string? TlsCaOf(ClusterFile? file) => file?.Of(FileSetting.TlsCa);

    private static AuthEntry CredentialsOf(ClusterFile? file, Func<string, string?> environment)
    {
        if (file is not null)
            return file.Auths.First(auth => auth.IsAdmin);
        return environment("AWS_ACCESS_KEY_ID") is { Length: > 0 } key && environment("AWS_SECRET_ACCESS_KEY") is { Length: > 0 } secret
            ? Key(key, secret)
            : throw Usage("no credentials to sign with; give --config FILE, or set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, "
                + $"or {RootKey.User} and {RootKey.Password}");
    }

    // The HTTP client cannot send such a header, and its error would look like that of an offline node.
    private static void RequireAscii(string what, string value)
    {
        if (value.AsSpan().IndexOfAnyExceptInRange(' ', '~') is >= 0 and int at)
        {
            throw Usage($"character {at + 1} of the {what} is U+{(int)value[at]:X4}, which is not printable ASCII; "
                + "correct it in the profile or the variable");
        }
    }

    private static StartupException Usage(string message) => new(message, ExitCode.Usage);
}
