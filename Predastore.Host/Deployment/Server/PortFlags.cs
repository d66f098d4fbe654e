using System.Globalization;
using Predastore.Host.Config;
using Predastore.Host.Deployment.Definition;

namespace Predastore.Host.Deployment.Server;

/// <summary><c>--peer-port</c> and <c>--data-port</c>. A port that is not given stays as it was. Pure.</summary>
internal sealed record PortFlags(int? Peer = null, int? Data = null)
{
    public const string PeerVariable = "S3D_PEER_PORT", DataVariable = "S3D_DATA_PORT";

    /// <summary>The membership port needs the next number.</summary>
    public const int PeerPortMax = ushort.MaxValue - 1;

    public static readonly PortFlags None = new();

    /// <exception cref="StartupException">A value is not a port.</exception>
    public static PortFlags Read(string? peer, string? data, Func<string, string?> environment) => new(
        Parse(peer is null ? Given.Find(environment, PeerVariable) : new Given("--peer-port", peer), PeerPortMax),
        Parse(data is null ? Given.Find(environment, DataVariable) : new Given("--data-port", data), ushort.MaxValue));

    /// <summary>The ports of a host that had <paramref name="before"/>. Null stands for the default ports.</summary>
    /// <exception cref="StartupException">Two listeners would have the same port.</exception>
    public PeerPorts? Apply(PeerPorts? before, ServerSettings settings)
    {
        if (this == None)
            return before;
        before ??= PeerPorts.Default;
        var ports = new PeerPorts(Peer ?? before.Control, Peer + 1 ?? before.Membership, Data ?? before.Data);
        (string Name, int? Port)[] listeners =
        [
            ("--peer-port", ports.Control), ("the membership port (--peer-port plus 1)", ports.Membership),
            ("--data-port", ports.Data), ("S3", settings.Address.Port), ("the console", settings.Console?.Port),
            ("--plain-address", settings.PlainAddress?.Port),
        ];
        return listeners.GroupBy(one => one.Port, one => one.Name)
            .FirstOrDefault(same => same.Key is not null && same.Count() > 1) is { } shared
            ? throw new StartupException(
                $"{string.Join(" and ", shared)} use port {shared.Key}; give each its own port", ExitCode.Usage)
            : ports.UnlessDefault();
    }

    private static int? Parse(Given? given, int max)
    {
        // Kubernetes sets such a value for a service that is called s3d-peer or s3d-data.
        if (given is null || (given.Source[0] != '-' && given.Text.Contains("://", StringComparison.Ordinal)))
            return null;
        return int.TryParse(given.Text, NumberStyles.None, CultureInfo.InvariantCulture, out int port) && port > 0 && port <= max
            ? port
            : throw given.Wrong($"\"{given.Text}\" is not a port; write a number from 1 to {max}");
    }
}
