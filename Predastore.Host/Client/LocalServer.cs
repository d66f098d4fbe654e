using Predastore.Host.Config;

namespace Predastore.Host.Client;

/// <summary>The server on the host of a command.</summary>
/// <param name="Endpoint">Where this host reaches its S3 port.</param>
internal sealed record LocalServer(Uri Endpoint)
{
    /// <summary>Where <c>s3d server</c> listens without options.</summary>
    public static readonly LocalServer Default = new(EndpointOf("http", new HostPort("127.0.0.1", 9000)));

    /// <summary>The files with the certificates that it may present. They need not cover <see cref="Endpoint"/>.</summary>
    public IReadOnlyList<string> PinnedFiles { get; init; } = [];

    /// <summary>Null if it is not known.</summary>
    public string? Region { get; init; }

    /// <summary>Reads its root key from the files of the host; null if they do not have it.</summary>
    public Func<RootKey?> FindRoot { get; init; } = () => null;

    /// <summary>The error for a request with the host's root key, if another program may have the port; else null.</summary>
    public string? Doubt { get; init; }

    /// <summary>The URL at which a host reaches one of its own listeners.</summary>
    public static Uri EndpointOf(string scheme, HostPort listener)
        => new($"{scheme}://{(HostAddress.IsWildcard(listener.Host) ? listener with { Host = "127.0.0.1" } : listener)}");
}
