using System.Net;
using System.Net.Sockets;
using Predastore.Shards.Caching;

namespace Predastore.Http.Identity.Ldap;

/// <summary>Allows each key a burst of failed sign-ins, and then one in each interval. Thread-safe.</summary>
internal sealed class SignInThrottle(int burst, TimeSpan interval, TimeProvider time)
{
    private const int KeysMax = 20_000;

    private readonly BoundedCache<string, TimeSpan> _forgivenAt = new(KeysMax);
    private readonly Lock _lock = new();
    private readonly long _started = time.GetTimestamp();

    private TimeSpan Now => time.GetElapsedTime(_started);

    /// <summary>The key of a client address. One IPv6 client has a whole /64.</summary>
    public static string KeyOf(string address)
        => IPAddress.TryParse(address, out IPAddress? parsed)
            && parsed is { AddressFamily: AddressFamily.InterNetworkV6, IsIPv4MappedToIPv6: false }
            ? Convert.ToHexString(parsed.GetAddressBytes(), 0, 8)
            : address;

    public bool IsBlocked(string key) => _forgivenAt.TryGet(key, out TimeSpan at) && at - Now > interval * (burst - 1);

    public void CountFailure(string key)
    {
        lock (_lock)
            _forgivenAt.Set(key, (_forgivenAt.TryGet(key, out TimeSpan at) && at > Now ? at : Now) + interval);
    }
}
