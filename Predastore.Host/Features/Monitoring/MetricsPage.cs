using System.Net;
using System.Security.Cryptography;
using System.Text;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using OpenTelemetry.Metrics;
using Predastore.Actors.Hosting;
using Predastore.Host.Config;
using Predastore.Http.Server;

namespace Predastore.Host.Features.Monitoring;

/// <summary>
/// <c>GET /metrics</c> in the text format of Prometheus, on a port of its own: on the port of S3 that is a bucket, and Prometheus cannot sign requests.
/// </summary>
internal sealed class MetricsPage : IAsyncDisposable
{
    private const int ConnectionsMax = 32;
    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(1);

    private readonly WebApplication _app;

    private MetricsPage(WebApplication app) => _app = app;

    /// <summary>Where the metrics are; with the port that was chosen where 0 was asked for.</summary>
    public Uri Address => new(new Uri(_app.Urls.First()), MetricsAddress.Path);

    /// <summary>Opens the port.</summary>
    /// <param name="token">What a request must bring as <c>Authorization: Bearer</c>; null for nothing.</param>
    /// <exception cref="IOException">It cannot be bound.</exception>
    public static async Task<MetricsPage> OpenAsync(
        HostPort listen, string? token, MeterProvider provider, ILoggerFactory loggers, CancellationToken cancel)
    {
        var endpoint = new IPEndPoint(await ListenAddress.ResolveAsync(listen.Host, cancel), listen.Port);
        WebApplicationBuilder builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.Services.AddSingleton(loggers);
        builder.Services.AddSingleton(typeof(ILogger<>), typeof(Logger<>));
        builder.Services.AddSingleton<IHostLifetime, QuietLifetime>();
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel =>
        {
            kestrel.AddServerHeader = false;
            kestrel.Limits.MaxConcurrentConnections = ConnectionsMax;
            kestrel.Limits.MaxRequestBodySize = 0;
            kestrel.Listen(endpoint, listen => listen.Use(ClosedConnectionReader.Before));
        });
        WebApplication app = builder.Build();
        if (token is not null)
            app.Use((http, next) => IsAllowed(http.Request, token) ? next(http) : RefuseAsync(http.Response));
        app.UseOpenTelemetryPrometheusScrapingEndpoint(provider, null, MetricsAddress.Path, null, null);
        app.Run(http =>
        {
            http.Response.StatusCode = StatusCodes.Status404NotFound;
            return http.Response.WriteAsync($"The metrics are at {MetricsAddress.Path}.\n", http.RequestAborted);
        });
        try
        {
            await app.StartAsync(cancel);
            return new MetricsPage(app);
        }
        catch
        {
            await app.DisposeAsync();
            throw;
        }
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        using var limit = new CancellationTokenSource(StopTimeout);
        await _app.StopAsync(limit.Token);
        await _app.DisposeAsync();
    }

    private static bool IsAllowed(HttpRequest request, string token) =>
        CryptographicOperations.FixedTimeEquals(Encoding.UTF8.GetBytes(request.Headers.Authorization.ToString()), Encoding.UTF8.GetBytes($"Bearer {token}"));

    private static Task RefuseAsync(HttpResponse response)
    {
        response.StatusCode = StatusCodes.Status401Unauthorized;
        response.Headers.WWWAuthenticate = "Bearer";
        return Task.CompletedTask;
    }
}
