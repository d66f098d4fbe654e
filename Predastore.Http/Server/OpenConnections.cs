using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Predastore.Http.Requests;

namespace Predastore.Http.Server;

/// <summary>
/// Limits the connections of clients, and ends them when the server is full or stops. Each ends at a moment when its client loses
/// nothing: with a response that says so (<c>Connection: close</c>, GOAWAY), or when it has been idle for a while. A client that
/// has just sent a request on a connection that ends under it cannot know whether the request was carried out. Thread-safe.
/// </summary>
/// <param name="limits">How many may be open.</param>
/// <param name="time">The clock.</param>
/// <param name="isLast">True if the clients have no other node, so that a stop need not wait for their next request.</param>
internal sealed class OpenConnections(S3Limits limits, TimeProvider time, bool isLast = false)
{
    // The search for idle connections looks at all of them, so it ends several.
    private const int EndedForRoomMax = 64;

    // The next request of a working client comes sooner. On a busy machine, it may take a second to prepare a large body.
    private static readonly TimeSpan IdleMax = TimeSpan.FromSeconds(3);

    // A client that has just connected will send a request, but on a busy machine not at once.
    private static readonly TimeSpan FirstRequestMax = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(20);

    private readonly Lock _lock = new();
    private readonly HashSet<Connection> _connections = [];
    private volatile bool _closing;
    private int _admitted;
    private long _lastHandshakeStep;

    // Completes when a connection ends. Null unless a client is waiting for that.
    private volatile TaskCompletionSource? _room;

    /// <summary>Waits until there is room for one more connection, which must then pass <see cref="HoldAsync"/>.</summary>
    /// <param name="isUnbound">True once the port has closed. The last client then gets in at once.</param>
    public async ValueTask AdmitAsync(Func<bool> isUnbound)
    {
        while (true)
        {
            Task room;
            lock (_lock)
            {
                if (_admitted < limits.ConnectionsMax || isUnbound())
                {
                    _admitted++;
                    return;
                }

                room = (_room ??= new(TaskCreationOptions.RunContinuationsAsynchronously)).Task;
            }

            // Busy clients make room with their next response, and lose nothing by it.
            await room.WaitAsync(Poll, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (!room.IsCompleted)
                End(all => all.Where(MakesRoom()).OrderBy(one => one.IdleSince).Take(EndedForRoomMax));
        }
    }

    /// <summary>Counts a connection until it has ended.</summary>
    public async Task HoldAsync(ConnectionContext context, ConnectionDelegate next)
    {
        var connection = new Connection(context, time.GetTimestamp());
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
            {
                _connections.Remove(connection);
                _admitted--;
                _room?.SetResult();
                _room = null;
            }
        }
    }

    /// <summary>Notes that a client has begun its TLS handshake. It may send a request before the server sees its end.</summary>
    public void BeginHandshake(ConnectionContext context) => Enter(context, Phase.Handshake);

    /// <summary>The step of a connection after TLS, or in its place.</summary>
    public ConnectionDelegate BeforeHttp(ConnectionDelegate next) => context =>
    {
        Enter(context, Phase.Http);
        return next(context);
    };

    /// <summary>Carries out a request. It is the last of its connection if the server stops, or another client waits.</summary>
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
                if (_closing || _room is not null)
                    http.Response.Headers.Connection = "close";
                return Task.CompletedTask;
            });
        else if (_room is not null)
            connection.End();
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

    /// <summary>Ends all connections. It returns when none is left, or when the token fires.</summary>
    /// <returns>How many are left.</returns>
    public async Task<int> EndAllAsync(CancellationToken limit)
    {
        _closing = true;
        while (true)
        {
            int left = End(all => all.Where(MayEnd));
            if (left == 0 || limit.IsCancellationRequested)
                return left;
            await Task.Delay(Poll, time, limit).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private void Enter(ConnectionContext context, Phase phase)
    {
        Connection connection = context.Features.GetRequiredFeature<Connection>();
        lock (_lock)
        {
            bool isHandshakeStep = phase == Phase.Handshake || connection.Phase == Phase.Handshake;
            (connection.Phase, connection.IdleSince) = (phase, time.GetTimestamp());
            _lastHandshakeStep = isHandshakeStep ? connection.IdleSince : _lastHandshakeStep;
        }
    }

    // Returns how many connections are open.
    private int End(Func<IEnumerable<Connection>, IEnumerable<Connection>> choose)
    {
        Connection[] ending;
        int open;
        lock (_lock)
        {
            open = _connections.Count;
            ending = [.. choose(_connections.Where(connection => !connection.AskedToEnd))];
            foreach (Connection connection in ending)
                connection.AskedToEnd = true;
        }

        foreach (Connection connection in ending)
            connection.End();
        return open;
    }

    // The handshakes of a crowd are slow, but they keep ending. They go only if all have stalled, and nothing else can go.
    private Func<Connection, bool> MakesRoom()
    {
        bool endsHandshakes = _connections.Count >= limits.ConnectionsMax
            && time.GetElapsedTime(_lastHandshakeStep) >= 2 * limits.IdleWhenFull && !_connections.Any(one => one.IsIdle);
        return connection => endsHandshakes
            ? connection.Phase == Phase.Handshake
            : connection.IsIdle
                && time.GetElapsedTime(connection.IdleSince) >= limits.IdleWhenFull * (connection.HasServed ? 1 : 2);
    }

    // Over HTTP/2 requests that are under way go on: the client is told to begin no more of them.
    private bool MayEnd(Connection connection) => connection.Requests > 0
        ? connection.IsHttp2
        : isLast || (connection.IsIdle
            && time.GetElapsedTime(connection.IdleSince) >= (connection.HasServed ? IdleMax : FirstRequestMax));

    private enum Phase
    {
        Connected,
        Handshake,
        Http,
    }

    private sealed class Connection(ConnectionContext context, long openedAt)
    {
        private readonly IConnectionLifetimeNotificationFeature _lifetime =
            context.Features.GetRequiredFeature<IConnectionLifetimeNotificationFeature>();

        public Phase Phase { get; set; }

        public int Requests { get; set; }

        public bool IsIdle => Requests == 0 && Phase != Phase.Handshake;

        public bool IsHttp2 { get; set; }

        public bool HasServed { get; set; }

        public bool AskedToEnd { get; set; }

        public long IdleSince { get; set; } = openedAt;

        // Only the HTTP layer reacts to a request to close.
        public void End()
        {
            if (Phase == Phase.Http)
                _lifetime.RequestClose();
            else
                context.Abort();
        }
    }
}
