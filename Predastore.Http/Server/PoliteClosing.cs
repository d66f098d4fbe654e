using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Predastore.Http.Server;

/// <summary>
/// Ends the connections of a door that closes, each at a moment when its client loses nothing: with an answer that says so
/// (<c>Connection: close</c>, GOAWAY), or when it has been idle for a while. A client that has just sent a request on a connection that
/// ends under it cannot know whether the request was carried out. Thread-safe.
/// </summary>
/// <param name="time">The clock.</param>
/// <param name="isLast">True if the clients have no other node to go to, so that waiting for their next request helps nobody.</param>
internal sealed class PoliteClosing(TimeProvider time, bool isLast = false)
{
    // The next request of a client that is at work comes sooner. On a busy machine, a second can pass while it prepares a large body.
    private static readonly TimeSpan IdleMax = TimeSpan.FromSeconds(3);

    // The first request comes after a TLS handshake, which takes long on a machine that is busy.
    private static readonly TimeSpan FirstRequestMax = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(20);

    private readonly Lock _lock = new();
    private readonly HashSet<Connection> _connections = [];
    private volatile bool _closing;

    /// <summary>Counts a connection until it has ended.</summary>
    public async Task HoldAsync(ConnectionContext context, ConnectionDelegate next)
    {
        var connection = new Connection(context.Features.GetRequiredFeature<IConnectionLifetimeNotificationFeature>(), time.GetTimestamp());
        context.Features.Set(connection);
        lock (_lock)
            _connections.Add(connection);
        try
        {
            await next(context);
        }
        finally
        {
            lock (_lock)
                _connections.Remove(connection);
        }
    }

    /// <summary>Carries out a request; its answer is the last one of its connection once the door closes.</summary>
    public async Task ServeAsync(HttpContext http, RequestDelegate serve)
    {
        Connection connection = http.Features.GetRequiredFeature<Connection>();
        bool isHttp2 = HttpProtocol.IsHttp2(http.Request.Protocol);
        lock (_lock)
        {
            connection.Requests++;
            connection.IsHttp2 = isHttp2;
        }

        if (!isHttp2)
            http.Response.OnStarting(() =>
            {
                if (_closing)
                    http.Response.Headers.Connection = "close";
                return Task.CompletedTask;
            });
        try
        {
            await serve(http);
        }
        finally
        {
            lock (_lock)
            {
                connection.Requests--;
                (connection.HasServed, connection.IdleSince) = (true, time.GetTimestamp());
            }
        }
    }

    /// <summary>Ends all connections; returns when none is left, or with the token: then those that are left have requests under way.</summary>
    /// <returns>How many are left.</returns>
    public async Task<int> EndAllAsync(CancellationToken limit)
    {
        _closing = true;
        while (true)
        {
            Connection[] ending;
            int left;
            lock (_lock)
            {
                left = _connections.Count;
                ending = [.. _connections.Where(MayEnd)];
                foreach (Connection connection in ending)
                    connection.AskedToEnd = true;
            }

            foreach (Connection connection in ending)
                connection.Lifetime.RequestClose();
            if (left == 0 || limit.IsCancellationRequested)
                return left;
            await Task.Delay(Poll, time, limit).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    // Over HTTP/2 requests that are under way go on: the client is told to begin no more of them.
    private bool MayEnd(Connection connection) => !connection.AskedToEnd && (connection.Requests > 0
        ? connection.IsHttp2
        : isLast || time.GetElapsedTime(connection.IdleSince) >= (connection.HasServed ? IdleMax : FirstRequestMax));

    private sealed class Connection(IConnectionLifetimeNotificationFeature lifetime, long openedAt)
    {
        public IConnectionLifetimeNotificationFeature Lifetime => lifetime;

        public int Requests { get; set; }

        public bool IsHttp2 { get; set; }

        public bool HasServed { get; set; }

        public bool AskedToEnd { get; set; }

        public long IdleSince { get; set; } = openedAt;
    }
}
