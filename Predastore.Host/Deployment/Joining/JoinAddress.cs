using Predastore.Host.Config;
using Predastore.Host.Deployment.Definition;
using Predastore.Host.Deployment.Server;
using Predastore.Http.Protocol;

namespace Predastore.Host.Deployment.Joining;

/// <summary>The value of <c>--join</c>: a member's host, and its <c>--peer-port</c> unless that is the default. Pure.</summary>
internal static class JoinAddress
{
    private const string Flag = "--join";

    /// <summary>Returns the membership port of the member.</summary>
    /// <exception cref="StartupException">The text names no member.</exception>
    public static HostPort Parse(string text, int s3Port)
    {
        // People paste the S3 endpoint of the member, whose port says nothing about the peer port.
        if (Urls.TryParse(text, out Uri? url) && url.Scheme is "http" or "https")
            text = url.IdnHost;
        if (text.Count(letter => letter == ':') != 1 && !text.Contains("]:", StringComparison.Ordinal))
            return new HostPort(HostsAndDisks.ReadHost(text, Flag)!, PeerPorts.Default.Membership);
        var given = new Given(Flag, text);
        if (ListenText.TryParse(text, "") is not { Port: <= PortFlags.PeerPortMax } peer)
            throw given.Wrong($"\"{text}\" is not an address; write it like host1, host1:6660 or [fd00::1]:6660");
        return peer.Port == s3Port
            ? throw given.Wrong($"{s3Port} is the S3 port; leave the port out, or write the --peer-port of that host")
            : new HostPort(HostsAndDisks.ReadHost(peer.Host, Flag)!, peer.Port + 1);
    }

    /// <summary>The text that <see cref="Parse"/> reads as this membership port.</summary>
    public static string Format(HostPort contact)
        => contact.Port == PeerPorts.Default.Membership ? contact.Host : $"{contact with { Port = contact.Port - 1 }}";
}
