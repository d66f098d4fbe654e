using System.Globalization;
using System.Net;

namespace Predastore.Http.Outbound;

/// <summary>
/// The proxy of the environment, with <c>NO_PROXY</c> read as Go and curl read it. The runtime applies a name there only to that
/// very host, and sends loopback to the proxy, which then gets the tokens of requests that were meant to stay inside.
/// </summary>
/// <param name="runtime">Knows the proxy's address and credentials.</param>
/// <param name="noProxy">Names, addresses and CIDR ranges, with commas between them.</param>
public sealed class EnvironmentProxy(IWebProxy runtime, string noProxy) : IWebProxy
{
    private readonly string[] _exceptions =
        noProxy.Split([',', ' '], StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);

    /// <summary>Tools disagree on which spelling of the variable wins, so both count.</summary>
    public static EnvironmentProxy OfProcess { get; } = new(
        HttpClient.DefaultProxy,
        $"{Environment.GetEnvironmentVariable("NO_PROXY")},{Environment.GetEnvironmentVariable("no_proxy")}");

    public ICredentials? Credentials { get => runtime.Credentials; set => runtime.Credentials = value; }

    public Uri? GetProxy(Uri destination) => IsBypassed(destination) ? null : runtime.GetProxy(destination);

    public bool IsBypassed(Uri host)
    {
        string name = host.IdnHost.TrimEnd('.');
        IPAddress? address = IPAddress.TryParse(name, out IPAddress? literal) ? literal.Unmapped() : null;
        return IsLoopback(name, address) || Array.Exists(_exceptions, one => Covers(one, name, address, host.Port))
            || runtime.IsBypassed(host);
    }

    /// <summary>Words for the end of an error about a response, because the proxy may have sent it. Empty without one.</summary>
    public string NoteFor(Uri destination) => GetProxy(destination) is { } proxy
        ? $" through the proxy {proxy.Authority}, which NO_PROXY can exclude"
        : "";

    private static bool IsLoopback(string name, IPAddress? address)
        => address is null ? IsWithin(name, "localhost") : IPAddress.IsLoopback(address);

    private static bool Covers(string exception, string name, IPAddress? address, int port)
    {
        if (exception is "*")
            return true;
        if (IPNetwork.TryParse(exception, out IPNetwork range))
            return address is not null && range.Contains(address);
        if (IPEndPoint.TryParse(exception, out IPEndPoint? endpoint))
            return endpoint.Address.Unmapped().Equals(address) && (endpoint.Port == 0 || endpoint.Port == port);
        string[] parts = exception.Split(':', 2);
        return (parts is [_] || parts[1] == port.ToString(CultureInfo.InvariantCulture))
            && Uri.TryCreate($"http://{parts[0].TrimStart('*').Trim('.')}", UriKind.Absolute, out Uri? domain)
            && IsWithin(name, domain.IdnHost);
    }

    private static bool IsWithin(string name, string domain)
        => $".{name}".EndsWith($".{domain}", StringComparison.OrdinalIgnoreCase);
}
