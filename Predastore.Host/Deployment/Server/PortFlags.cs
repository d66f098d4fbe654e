using System.Globalization;
using Predastore.Host.Config;
using Predastore.Host.Deployment.Definition;
using Predastore.Host.Plans;

namespace Predastore.Host.Deployment.Server;

/// <summary><c>--peer-port</c> and <c>--data-port</c>. A port that is not given stays as it was. Pure.</summary>
internal sealed record PortFlags(int? Peer = null, int? Data = null)
{
    /// <summary>The membership port needs the next number.</summary>
    public const int PeerPortMax = ushort.MaxValue - 1;

    public static readonly PortFlags None = new();

    /// <summary>The ports of a host that had <paramref name="before"/>. Null stands for the default ports.</summary>
    /// <exception cref="StartupException">Two listeners would have the same port.</exception>
    public PeerPorts? Apply(PeerPorts? before, ServerSettings settings)
    {
        if (this == None)
            return before;
        before ??= PeerPorts.Default;
        var ports = new PeerPorts(Peer ?? before.Control, Peer + 1 ?? before.Membership, Data ?? before.Data);
        Listener? plain = settings.Plain is { } port ? port with { Name = port.PortOption } : null;
        Listener.RequireNone(
            Listener.SharingPorts([.. ListenersOf(ports, ServerWords.Everywhere), settings.S3, settings.Console, plain]),
            ExitCode.Usage);
        return ports.UnlessDefault();
    }

    /// <summary>The listeners for other hosts, before there is a plan that has them.</summary>
    public static IEnumerable<Listener> ListenersOf(PeerPorts ports, string host) => new (string Name, int Port)[]
    {
        ("--peer-port", ports.Control), ("the membership port (--peer-port plus 1)", ports.Membership),
        ("--data-port", ports.Data),
    }.Select(one => new Listener(one.Name, new(host, one.Port), one.Name, one.Name));

    public static int? Parse(Given given, int max)
    {
        // Kubernetes sets such a value for a service that is called s3d-peer or s3d-data.
        if (!given.IsFlag && given.Text.Contains("://", StringComparison.Ordinal))
            return null;
        return int.TryParse(given.Text, NumberStyles.None, CultureInfo.InvariantCulture, out int port) && port > 0 && port <= max
            ? port
            : throw given.Wrong($"\"{given.Text}\" is not a port; write a number from 1 to {max}");
    }
}
