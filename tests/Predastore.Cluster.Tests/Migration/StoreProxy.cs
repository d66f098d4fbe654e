using System.Collections.Concurrent;
using System.Text;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Predastore.Cluster.Tests.Harness;

namespace Predastore.Cluster.Tests.Migration;

/// <summary>
/// Stands in front of a source. It counts the requests of the cluster, and makes the trouble that a test wants.
/// </summary>
internal sealed class StoreProxy : IAsyncDisposable
{
    private readonly HttpClient _http = OneServer.Http();
    private readonly WebApplication _server;
    private readonly OtherStore _store;

    private StoreProxy(OtherStore store)
    {
        WebApplicationBuilder builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel => kestrel.Listen(store.Beside));
        (_store, _server) = (store, builder.Build());
        _server.Run(PassAsync);
    }

    public string Url => $"http://{_store.Beside}";

    /// <summary>By method.</summary>
    public ConcurrentDictionary<string, int> Requests { get; } = [];

    /// <summary>Sees each request first. True if it has dealt with it.</summary>
    public Func<HttpContext, Task<bool>>? Before { get; set; }

    /// <summary>Changes each listing, after the store has made it.</summary>
    public Func<string, Task<string>>? Listing { get; set; }

    public static async Task<StoreProxy> StartAsync(OtherStore store)
    {
        var proxy = new StoreProxy(store);
        await proxy._server.StartAsync();
        return proxy;
    }

    public async ValueTask DisposeAsync()
    {
        await _server.StopAsync(new CancellationToken(canceled: true));
        await _server.DisposeAsync();
        _http.Dispose();
    }

    private async Task PassAsync(HttpContext context)
    {
        Requests.AddOrUpdate(context.Request.Method, 1, (_, count) => count + 1);
        if (Before is { } before && await before(context))
            return;
        string target = context.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget;
        var url = new Uri(_store.Url + target, new UriCreationOptions { DangerousDisablePathAndQueryCanonicalization = true });
        using var request = new HttpRequestMessage(new HttpMethod(context.Request.Method), url);
        foreach ((string name, var values) in context.Request.Headers)
            request.Headers.TryAddWithoutValidation(name, values.ToString());
        using HttpResponseMessage answer = await _http.SendAsync(request, context.RequestAborted);
        byte[] body = await answer.Content.ReadAsByteArrayAsync(context.RequestAborted);
        context.Response.StatusCode = (int)answer.StatusCode;
        foreach ((string name, var values) in answer.Headers.NonValidated.Concat(answer.Content.Headers.NonValidated))
            context.Response.Headers[name] = values.ToString();

        // As nginx does.
        context.Response.Headers.Server = "proxy";
        context.Response.Headers.Remove("Transfer-Encoding");
        if (Listing is { } change && context.Request.Query.ContainsKey("versions"))
            context.Response.ContentLength = (body = Encoding.UTF8.GetBytes(await change(Encoding.UTF8.GetString(body)))).Length;
        await context.Response.Body.WriteAsync(body, context.RequestAborted);
    }
}
