using System.Globalization;
using System.Net;
using Predastore.Http.Server;

namespace Predastore.Host.Config;

/// <summary>Reads <c>[s3] trusted_proxies</c>. A slip here lets clients choose their address, so nothing is guessed.</summary>
internal static class ProxyRanges
{
    public static IPNetwork Parse(string text, Given given)
    {
        string[] parts = text.Split('/', 2);
        if (!TrustedProxies.TryParseAddress(parts[0], out IPAddress? address) || address.IsIPv4MappedToIPv6)
            throw Wrong("is not an IP address or CIDR range; write it like \"10.0.0.5\" or \"10.0.1.0/24\"");
        int whole = 8 * address.GetAddressBytes().Length, bits = whole;
        if (parts.Length == 2
            && (!int.TryParse(parts[1], NumberStyles.None, CultureInfo.InvariantCulture, out bits) || bits > whole))
            throw Wrong($"must have a prefix length from 1 to {whole}");
        if (bits == 0)
            throw Wrong("would let every client spoof its address; list only the proxies");
        var range = new IPNetwork(address, bits);
        return range.BaseAddress.Equals(address)
            ? range
            : throw Wrong($"is not the start of a range; write \"{address}\" for one proxy, or \"{range}\" for the range");

        Exception Wrong(string why) => given.Wrong($"\"{text}\" in trusted_proxies {why}");
    }
}
