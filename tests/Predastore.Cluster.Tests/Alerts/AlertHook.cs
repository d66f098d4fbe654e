using System.Collections.Concurrent;
using System.Net;
using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;

namespace Predastore.Cluster.Tests.Alerts;

/// <summary>A web server that records the requests that it accepts.</summary>
internal sealed class AlertHook : IAsyncDisposable
{
    private readonly WebApplication _server;
    private readonly ConcurrentQueue<(string Request, JsonNode? Body)> _accepted = [];

    private AlertHook(string host)
    {
        WebApplicationBuilder builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Parse(host), 0));
        _server = builder.Build();
        _server.Run(TakeAsync);
    }

    public string Url => _server.Urls.Single();

    /// <summary>Requests for this path get 503.</summary>
    public string? FailingPath { get; set; }

    public static async Task<AlertHook> StartAsync(string host)
    {
        var hook = new AlertHook(host);
        await hook._server.StartAsync();
        return hook;
    }

    /// <summary>The bodies of requests like <c>POST /path</c>, the oldest first.</summary>
    public JsonNode?[] Of(string request) => [.. _accepted.Where(one => one.Request == request).Select(one => one.Body)];

    public ValueTask DisposeAsync() => _server.DisposeAsync();

    private async Task TakeAsync(HttpContext http)
    {
        HttpRequest request = http.Request;
        if (request.Path == FailingPath)
        {
            http.Response.StatusCode = StatusCodes.Status503ServiceUnavailable;
            return;
        }

        JsonNode? body = request.ContentLength > 0 ? await JsonNode.ParseAsync(request.Body) : null;
        _accepted.Enqueue(($"{request.Method} {request.Path}{request.QueryString}", body));
    }
}
