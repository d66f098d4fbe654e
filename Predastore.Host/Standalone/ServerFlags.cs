using Predastore.Host.Config;

namespace Predastore.Host.Standalone;

/// <summary>What the command line of <c>s3d server</c> says; null where it is silent.</summary>
internal sealed record ServerFlags
{
    public IReadOnlyList<string> Folders { get; init; } = [];

    public string? Address { get; init; }

    public string? ConsoleAddress { get; init; }

    public string? TlsCert { get; init; }

    public string? TlsKey { get; init; }

    public string? CertsFolder { get; init; }

    public string? SettingsFile { get; init; }

    public string? MinioDirectory { get; init; }

    /// <summary>The flags that every node has.</summary>
    public NodeFlags Node { get; init; } = new();
}
