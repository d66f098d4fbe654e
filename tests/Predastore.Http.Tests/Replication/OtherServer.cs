using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;

namespace Predastore.Http.Tests.Replication;

/// <summary>A server on loopback that gives one response to everything.</summary>
internal sealed class OtherServer(WebApplication server) : IAsyncDisposable
{
    public string Address => server.Urls.Single();

    public static async Task<OtherServer> StartAsync(int status, string header, string body)
    {
        WebApplicationBuilder builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel => kestrel.Listen(System.Net.IPAddress.Loopback, 0));
        WebApplication server = builder.Build();
        server.Run(http =>
        {
            http.Response.StatusCode = status;
            http.Response.Headers[header.Split(": ")[0]] = header.Split(": ")[1];
            return http.Response.WriteAsync(body);
        });
        await server.StartAsync();
        return new OtherServer(server);
    }

    public ValueTask DisposeAsync() => server.DisposeAsync();
}
