using System.Diagnostics.Metrics;
using System.Net;
using System.Net.Security;
using System.Text;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Predastore.Actors.Hosting;
using Predastore.Http.Console;
using Predastore.Http.Iam;
using Predastore.Http.Identity.Vault;
using Predastore.Http.Logs;
using Predastore.Http.Protocol;
using Predastore.Http.Replication;
using Predastore.Http.Requests;
using Predastore.Http.Sites;
using Predastore.Shards.Transport;

namespace Predastore.Http.Server;

/// <summary>The gate on Kestrel: HTTPS, HTTP/1.1 and HTTP/2. Disposing it lets requests under way end for a while.</summary>
public sealed class S3Endpoint : IAsyncDisposable
{
    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(15);

    // What is left after CloseAsync has had its time.
    private static readonly TimeSpan CutTimeout = TimeSpan.FromMilliseconds(100);

    private readonly WebApplication _app;
    private readonly DoorSockets _sockets;
    private readonly OpenConnections _connections;
    private readonly S3Metrics _metrics;
    private readonly BucketLogs _logs;
    private readonly VaultKeyring? _vaultKeys;
    private bool _closed;

    private S3Endpoint(
        WebApplication app, DoorSockets sockets, OpenConnections open, S3Metrics metrics, BucketLogs logs, VaultKeyring? vaultKeys) =>
        (_app, _sockets, _connections, _metrics, _logs, _vaultKeys) = (app, sockets, open, metrics, logs, vaultKeys);

    /// <summary>The services that its requests share.</summary>
    public required Gate Gate { get; init; }

    /// <inheritdoc cref="InnerDoor"/>
    public required InnerDoor Inner { get; init; }

    /// <summary>Sends and takes replication; null without <see cref="S3EndpointOptions.LinkStore"/>.</summary>
    public ReplicationService? Links { get; private init; }

    /// <summary>Its part in a pair of sites; null without <see cref="S3EndpointOptions.Site"/>.</summary>
    public SiteService? Site { get; private init; }

    /// <summary>Where it listens, HTTPS first; with the port that was chosen where 0 was asked for.</summary>
    public IReadOnlyList<Uri> Addresses => [.. _app.Urls.Select(url => new Uri(url))];

    /// <summary>What keeps this node from using its Vault, now or soon; null for nothing.</summary>
    public string? VaultTrouble => Vault?.Trouble;

    private VaultWatch? Vault { get; init; }

    private CancellationTokenSource Ending { get; init; } = null!;

    private Task Jobs { get; init; } = Task.CompletedTask;

    /// <summary>Builds the gate and opens it.</summary>
    /// <exception cref="IOException">A port cannot be bound.</exception>
    /// <exception cref="NotSupportedException">The runtime's web server has known holes.</exception>
    public static async Task<S3Endpoint> StartAsync(S3EndpointOptions options, CancellationToken cancel)
    {
        RuntimeFloor.Check();
        WebApplicationBuilder builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.Services.AddSingleton<ILoggerFactory>(new RefusalLog(options.Loggers, options.Time));
        builder.Services.AddSingleton(typeof(ILogger<>), typeof(Logger<>));
        builder.Services.Configure<HostOptions>(host => host.ShutdownTimeout = StopTimeout);

        builder.Services.AddSingleton<IHostLifetime, QuietLifetime>();
        builder.WebHost.UseKestrelCore().UseKestrelHttpsConfiguration();

        var sockets = new DoorSockets(options.ReservedPorts);
        var connections = new OpenConnections(options.Limits, options.Time, options.IsAlone);
        builder.Services.RemoveAll<IConnectionListenerFactory>()
            .AddSingleton<IConnectionListenerFactory>(_ => new ClientTransport(sockets, connections, options.Limits.Machine));
        ListenOptions? s3 = null, consolePort = null;
        builder.WebHost.ConfigureKestrel(kestrel => (s3, consolePort) = Configure(kestrel, options, connections));
        BackgroundJobs jobs = options.Jobs ?? new BackgroundJobs(options.Loggers.CreateLogger<BackgroundJobs>(), options.Time);
        VaultClient? vault = options.Vault is { } settings ? new VaultClient(settings) : null;
        VaultWatch? watch = vault is null ? null : new(vault, options.Time, options.Loggers.CreateLogger<VaultWatch>());
        VaultKeyring? vaultKeys = vault is null ? null : new VaultKeyring(vault, options.Time);
        var ending = new CancellationTokenSource();
        var gate = new Gate(options, () => options.Health.ServingNodes, options.Loggers.CreateLogger<RequestPipeline>(),
            self => new Keyrings(new StoredKeyring(self), vaultKeys))
        { Closing = ending.Token };
        SiteService? site = options.Site is { } ofSite ? new SiteService(ofSite.PartsOf(gate)) : null;
        if (site is not null)
            (gate.RequireWritableSiteAsync, gate.PrepareFailoverAsync) = (site.RefuseEarlyAsync, site.PrepareFailoverAsync);
        ReplicationService? ends = options.LinkStore is { } linkStore
            ? new ReplicationService(gate, linkStore, options.Transfers, site is null ? null : site.Sender.WithSettingsFirst)
            : null;
        options.LinkStore?.Audit.NotePublicAcl = gate.PublicAcls.NoteIncoming;
        gate.LinkTargets = ends is null ? null : ends.Sender.TargetOf;
        var linkDoor = new ReplicationEndpoint(
            gate, ends is null ? null : ends.Receiver.HandleAsync, site is null ? options.SiteCalls : site.HandleAsync);
        var keys = new KeyUse(gate);
        WebApplication app = builder.Build();
        var logs = new BucketLogs(
            new LogDelivery(gate).WriteAsync, options.LogsDeliverAfter, options.Loggers.CreateLogger<BucketLogs>(), jobs);
        var metrics = new S3Metrics(options.Meters, options.AccessLog, logs);
        var pipeline = new RequestPipeline(
            gate, options, new RequestWatch(metrics, options, new ServerLogs(logs, gate.Identities)), keys, linkDoor, site);
        var links = new ConsoleLinks(options.IsConsolePlain, options.PublicUrl, () => PortOf(s3), () => PortOf(consolePort));
        var console = new ConsoleDoor(pipeline.HandleAsync, gate, links, options.Authority, options.Loggers.CreateLogger<ConsoleDoor>());
        RequestDelegate serve = new TrustedProxies(options.TrustedProxies).Before(HttpFraming.Before(http
            => ConsoleDoor.IsFor(http) ? console.HandleAsync(http)
            : options.Console is not null && IsBrowserAtRoot(http.Request, options) ? links.SendToConsole(http)
            : pipeline.HandleAsync(http)));
        app.Run(http => connections.ServeAsync(http, serve));
        await app.StartAsync(cancel);
        Job[] own = [keys.Job, gate.Reads.Job];
        Task running = jobs.RunAsync(watch is null ? own : [.. own, watch.Job], app.Lifetime.ApplicationStopping);
        return new S3Endpoint(app, sockets, connections, metrics, logs, vaultKeys)
        {
            Gate = gate, Inner = new InnerDoor(gate, options.Health, pipeline.HandleAsync), Vault = watch, Jobs = running, Ending = ending,
            Links = ends, Site = site,
        };

        static int PortOf(ListenOptions? listener) => listener!.IPEndPoint!.Port;
    }

    /// <summary>
    /// Closes the gate so that clients lose nothing: new connections are refused, requests under way end, and every client is told to go
    /// elsewhere.
    /// </summary>
    /// <param name="limit">Ends the wait for requests that are still under way; disposing cuts them.</param>
    /// <returns>Connections that are left.</returns>
    public async Task<int> CloseAsync(CancellationToken limit)
    {
        await _sockets.CloseAsync();
        _closed = true;
        await Ending.CancelAsync();

        // One slow client can take all the time, so write what is there first.
        Task writing = _logs.DeliverAllAsync(limit);
        int left = await _connections.EndAllAsync(limit);
        await writing;
        await Gate.Reads.DrainAsync(limit);
        await _logs.DeliverAllAsync(limit);
        return left;
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        using var limit = new CancellationTokenSource(_closed ? CutTimeout : StopTimeout);
        await Ending.CancelAsync();
        await _app.StopAsync(limit.Token);
        await Jobs;
        await _app.DisposeAsync();
        await _logs.DisposeAsync();
        _vaultKeys?.Dispose();
        _metrics.Dispose();
    }

    // Somebody has typed the address of S3 into a browser. Below a domain, "/" is the listing of a bucket or a website.
    private static bool IsBrowserAtRoot(HttpRequest request, S3EndpointOptions options)
        => request is { Method: "GET", Path.Value: "/", QueryString.HasValue: false, Headers.Authorization.Count: 0 }
            && request.Headers.Accept.ToString().StartsWith("text/html", StringComparison.Ordinal)
            && ResourceName.BucketOfHost(request.Host.Value ?? "", [.. options.Domains, .. options.WebsiteDomains]) is null;

    // Returns the listeners that the links of the console lead to.
    private static (ListenOptions? S3, ListenOptions? Console) Configure(
        KestrelServerOptions kestrel, S3EndpointOptions options, OpenConnections connections)
    {
        kestrel.AddServerHeader = false;
        kestrel.AllowSynchronousIO = false;

        // Signatures cover the raw bytes of headers, so read each byte as one character.
        kestrel.RequestHeaderEncodingSelector = _ => Encoding.Latin1;
        kestrel.ResponseHeaderEncodingSelector = _ => Encoding.Latin1;
        SetLimits(kestrel.Limits, options.Limits);
        kestrel.ConfigureEndpointDefaults(listen => listen.Use(next => connection => connections.HoldAsync(connection, next)));
        ListenOptions? https = null, console = null, plain = null;
        if (options.Endpoint is not null)
        {
            kestrel.Listen(options.Endpoint, listen
                => UseHttps(https = listen, options, connections)
                    .Use(connections.BeforeHttp).Use(Http10Reader.Before).Use(ClosedConnectionReader.Before));
        }

        if (options.Console is not null)
        {
            kestrel.Listen(options.Console, listen =>
            {
                (console = listen).Protocols = HttpProtocols.Http1;
                if (!options.IsConsolePlain)
                {
                    listen.Use(next => connection => PlainVisitors.ServeAsync(connection, next, options.Limits.Handshake));
                    UseHttps(listen, options, connections);
                }

                listen.Use(connections.BeforeHttp).Use(ConsoleDoor.Mark).Use(ClosedConnectionReader.Before);
            });
        }

        if (options.Plain is not null)
        {
            kestrel.Listen(options.Plain, listen =>
            {
                (plain = listen).Protocols = HttpProtocols.Http1;
                listen.Use(connections.BeforeHttp).Use(Http10Reader.Before).Use(ClosedConnectionReader.Before);
            });
        }

        return (options.IsConsolePlain ? plain : https, console);
    }

    private static IConnectionBuilder UseHttps(ListenOptions listen, S3EndpointOptions options, OpenConnections connections)
    {
        SslStreamCertificateContext? only = options.CertificateFor is null
            ? SslStreamCertificateContext.Create(options.Certificate!, additionalCertificates: null, offline: true)
            : null;
        listen.Protocols = HttpProtocols.Http1AndHttp2;
        if (options.TlsEngine == TlsEngine.OpenSsl)
        {
            Meter meter = listen.ApplicationServices.GetRequiredService<IMeterFactory>()
                .Create("Microsoft.AspNetCore.Server.Kestrel");
            listen.Use(next =>
            {
                var https = new OpenSslHttps(CertificateFor, options.Limits, meter, options.Loggers.CreateLogger<OpenSslHttps>());
                return connection => https.ServeAsync(connection, next);
            });
        }
        else
        {
            listen.Use(RecordWriter.Before);
        }

        // This step passes on a connection that already has TLS. Without it, Kestrel would not serve HTTP/2 on the port.
        return listen.UseHttps(new TlsHandshakeCallbackOptions
        {
            HandshakeTimeout = options.Limits.Handshake,
            OnConnection = hello => ValueTask.FromResult(new SslServerAuthenticationOptions
            {
                ServerCertificateContext = CertificateFor(hello.Connection, hello.ClientHelloInfo.ServerName),
                ApplicationProtocols = [.. TlsFeatures.Protocols],
            }),
        }).Use(TlsClosing.Before);

        SslStreamCertificateContext CertificateFor(ConnectionContext connection, string? name)
        {
            connections.BeginHandshake(connection);
            return only ?? options.CertificateFor!(DialledBy(connection, name));
        }
    }

    // A client that dials an address sends no name.
    private static string DialledBy(ConnectionContext connection, string? name) => name is { Length: > 0 } ? name
        : connection.LocalEndPoint is IPEndPoint { Address: var own } ? $"{own.Unmapped()}"
        : "";

    private static void SetLimits(KestrelServerLimits kestrel, S3Limits limits)
    {
        kestrel.MaxConcurrentUpgradedConnections = 0;
        kestrel.RequestHeadersTimeout = limits.Headers;
        kestrel.KeepAliveTimeout = limits.Idle;
        kestrel.MinRequestBodyDataRate = new MinDataRate(limits.BodyBytesPerSecondMin, limits.RateGrace);
        kestrel.MinResponseDataRate = new MinDataRate(limits.AnswerBytesPerSecondMin, limits.RateGrace);
        kestrel.MaxRequestLineSize = S3Limits.RequestLineBytesMax;
        kestrel.MaxRequestHeadersTotalSize = S3Limits.HeaderBytesReadMax;
        kestrel.MaxRequestHeaderCount = S3Limits.HeadersReadMax;
        kestrel.MaxRequestBufferSize = limits.Machine.BodyBufferBytes;
        kestrel.MaxResponseBufferSize = S3Limits.AnswerBufferBytes;

        // An upload may have 5 GiB, so each operation limits its own body.
        kestrel.MaxRequestBodySize = null;
        kestrel.Http2.MaxStreamsPerConnection = limits.StreamsPerConnectionMax;
        kestrel.Http2.MaxRequestHeaderFieldSize = S3Limits.RequestLineBytesMax;
        kestrel.Http2.MaxFrameSize = S3Limits.FrameBytesMax;

        // With a smaller window, the unread bodies of queued uploads would stop the running uploads of their connection.
        kestrel.Http2.InitialConnectionWindowSize = 2 * limits.StreamsPerConnectionMax * limits.StreamWindowBytes;
        kestrel.Http2.InitialStreamWindowSize = limits.StreamWindowBytes;
        kestrel.Http2.KeepAlivePingDelay = limits.Idle;
        kestrel.Http2.KeepAlivePingTimeout = limits.Headers;
    }
}
