using System.Net;
using Predastore.Http;

namespace Predastore.Host.Config;

/// <summary>A host and a TCP/UDP port as the cluster file writes them; IPv6 hosts are kept without brackets.</summary>
public sealed record HostPort(string Host, int Port)
{
    public override string ToString() => Host.Contains(':') ? $"[{Host}]:{Port}" : $"{Host}:{Port}";
}

/// <summary>Pure questions about host names; nothing here asks DNS.</summary>
public static class HostAddress
{
    /// <summary>True for 127.0.0.0/8, ::1 and "localhost"; any other name may be reached from outside.</summary>
    public static bool IsLoopback(string host) =>
        host.Equals("localhost", StringComparison.OrdinalIgnoreCase)
        || (IPAddress.TryParse(host, out IPAddress? address) && IPAddress.IsLoopback(address));

    /// <summary>
    /// The one spelling of a host, so that hosts can be compared as text: lower case, and an IPv6 address in its shortest form,
    /// without brackets.
    /// </summary>
    public static string Canonical(string host)
    {
        string bare = host is ['[', .. var inner, ']'] ? inner : host;
        if (bare.Contains('%'))
            return bare;
        return bare.Contains(':') && !bare.Contains('[') && IPAddress.TryParse(bare, out IPAddress? address)
            ? address.Unmapped().ToString()
            : host.ToLowerInvariant();
    }

    /// <summary>True for an IPv6 address that needs an interface name, which differs from host to host.</summary>
    public static bool IsLinkLocal(string host)
        => IPAddress.TryParse(host, out IPAddress? address) && (address.IsIPv6LinkLocal || host.Contains('%'));

    /// <summary>True for an IP address, false for a name.</summary>
    public static bool IsAddress(string host) => IPAddress.TryParse(host, out _);

    /// <summary>True for an address that means "all of this machine" and that nobody can dial.</summary>
    public static bool IsWildcard(string host) =>
        host is "*" or "+"
        || (IPAddress.TryParse(host, out IPAddress? address)
            && (address.Equals(IPAddress.Any) || address.Equals(IPAddress.IPv6Any)
                || (address.IsIPv4MappedToIPv6 && address.MapToIPv4().Equals(IPAddress.Any))));

    /// <summary>Where a node listens for its peers. A wildcard includes IPv6 if the peers dial an IPv6 address.</summary>
    public static string BindFor(string host, string? bind)
        => bind is not null && IsWildcard(bind) && host.Contains(':') ? "::" : bind ?? host;

    /// <summary>True for a name that buckets can stand below.</summary>
    public static bool IsDomain(string name) => IsValid(name) && !name.Contains(':') && !IsWildcard(name);

    /// <summary>An IP address, or a DNS name of letters, digits, hyphens and dots; no port, scheme, brackets or spaces.</summary>
    public static bool IsValid(string host)
    {
        if (host.Length is 0 or > 253)
            return false;
        if (host.Contains(':'))
            return IPAddress.TryParse(host, out _) && !host.Contains('[');
        return host.Split('.').All(label =>
            label.Length is > 0 and <= 63 && label[0] != '-' && label[^1] != '-'
            && label.All(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_'));
    }
}
