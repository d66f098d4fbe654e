using Predastore.Host.Config;

namespace Predastore.Host.Deployment.Server;

/// <summary>What the command line of <c>s3d server</c> says; null where it is silent.</summary>
internal sealed record ServerFlags
{
    public IReadOnlyList<string> Folders { get; init; } = [];

    public string? Address { get; init; }

    public string? PlainAddress { get; init; }

    public string? ConsoleAddress { get; init; }

    public string? TlsCert { get; init; }

    public string? TlsKey { get; init; }

    public string? CertsFolder { get; init; }

    /// <summary>MinIO's <c>--config-dir</c>, which may have a certificate in <c>certs</c>.</summary>
    public string? MinioConfigFolder { get; init; }

    /// <summary>True to create a store in directories that have other files.</summary>
    public bool AllowsOtherFiles { get; init; }

    /// <summary>All words of the command line.</summary>
    public IReadOnlyList<string> Words { get; init; } = [];

    /// <summary>About flags that have no effect.</summary>
    public IReadOnlyList<string> Warnings { get; init; } = [];

    public string? SettingsFile { get; init; }

    /// <summary>True if <see cref="SettingsFile"/> applies at every start of a cluster member too, and is never shared.</summary>
    public bool AreSettingsLocal { get; init; }

    public string? MinioDirectory { get; init; }

    public string? MetadataDirectory { get; init; }

    public string? IndexDirectory { get; init; }

    public string? Zone { get; init; }

    public IReadOnlyList<string> Weights { get; init; } = [];

    /// <summary>The flags that every node has.</summary>
    public NodeFlags Node { get; init; } = new();
}
