using System.Globalization;

namespace Predastore.Host.Config;

/// <summary>An address as <c>s3d server</c> takes it: <c>:9000</c>, <c>HOST:9000</c>, <c>[::1]:9000</c> or <c>9000</c>.</summary>
internal static class ListenText
{
    /// <summary>Returns null if the text is none of these.</summary>
    public static HostPort? TryParse(string text, string defaultHost)
    {
        // A command that no shell has read keeps its quotes.
        text = text.Trim('"', '\'');
        int colon = text.LastIndexOf(':');
        string host = colon <= 0 ? defaultHost : text[..colon].Trim('[', ']');
        return int.TryParse(text.AsSpan(colon + 1), NumberStyles.None, CultureInfo.InvariantCulture, out int port)
            && port is > 0 and <= ushort.MaxValue && (HostAddress.IsWildcard(host) || HostAddress.IsValid(host))
            ? new HostPort(HostAddress.Canonical(host), port)
            : null;
    }
}
