using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;

namespace Predastore.Host.Tests;

/// <summary>A web server on a free port of loopback. It reads the body of a request, and lets the test answer.</summary>
internal sealed class SmallServer(WebApplication server) : IAsyncDisposable
{
    public string Url => server.Urls.Single();

    public static async Task<SmallServer> StartAsync(Func<HttpContext, byte[], Task> answer)
    {
        WebApplicationBuilder builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0));
        WebApplication server = builder.Build();
        server.Run(async http =>
        {
            using var body = new MemoryStream();
            await http.Request.Body.CopyToAsync(body);
            await answer(http, body.ToArray());
        });
        await server.StartAsync();
        return new SmallServer(server);
    }

    public ValueTask DisposeAsync() => server.DisposeAsync();
}
