using System.Net;
using System.Net.Sockets;

namespace Predastore.Http.Server;

/// <summary>
/// Keeps the S3 and console ports open while a node restarts within its process. New connections wait in the backlog of the
/// kernel for the next web server, instead of being refused. Thread-safe.
/// </summary>
public sealed class ReservedPorts : IDisposable
{
    /// <summary>A restart that takes longer waits for something else, so clients should try another node.</summary>
    public static readonly TimeSpan Limit = TimeSpan.FromSeconds(45);

    private readonly Lock _lock = new();
    private readonly Dictionary<IPEndPoint, Socket> _sockets = [];
    private readonly Func<bool> _isRestarting;
    private readonly ITimer _timer;

    public ReservedPorts(Func<bool> isRestarting, TimeProvider time)
    {
        _isRestarting = isRestarting;
        _timer = time.CreateTimer(_ => Release(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    public bool Has(int port)
    {
        lock (_lock)
            return _sockets.Keys.Any(endpoint => endpoint.Port == port);
    }

    public void Dispose()
    {
        _timer.Dispose();
        Release();
    }

    /// <summary>During a restart, listens on an address that a web server has just closed.</summary>
    internal void Reserve(IPEndPoint endpoint, Func<EndPoint, Socket> bind)
    {
        if (endpoint.Port == 0 || !_isRestarting())
            return;
        lock (_lock)
        {
            try
            {
                (_sockets[endpoint] = bind(endpoint)).Listen();
                _timer.Change(Limit, Timeout.InfiniteTimeSpan);
            }
            catch (SocketException)
            {
                // The next start reports what is wrong with the address.
                Release();
            }
        }
    }

    /// <summary>The reserved socket of an address. For a new address it releases all, because they may overlap with it.</summary>
    internal Socket? Take(IPEndPoint endpoint)
    {
        lock (_lock)
        {
            if (!_sockets.Remove(endpoint, out Socket? socket))
                Release();
            return socket;
        }
    }

    private void Release()
    {
        lock (_lock)
        {
            foreach (Socket socket in _sockets.Values)
                socket.Dispose();
            _sockets.Clear();
        }
    }
}
