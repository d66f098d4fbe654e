using System.Net;

namespace Predastore.Http;

/// <summary>A socket for both IP versions reports an IPv4 address in its IPv6 form.</summary>
public static class AddressExtensions
{
    /// <summary>The IPv4 address of such a form; any other address as it is.</summary>
    public static IPAddress Unmapped(this IPAddress address) => address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address;
}
