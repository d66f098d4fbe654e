using System.Collections.Concurrent;
using System.Net;
using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Predastore.Testing;

namespace Predastore.Http.Tests.Encryption;

/// <summary>What Vault's transit engine answers, as its documentation says, on a free port of loopback.</summary>
internal sealed class FakeVault : IAsyncDisposable
{
    public const string Token = "hvs.test";
    public const string TokenWithoutRights = "hvs.bare";

    private readonly ConcurrentDictionary<string, string> _keys = new();
    private readonly WebApplication _app;

    private FakeVault(WebApplication app) => _app = app;

    public Uri Address => new(_app.Urls.Single() + "/");

    /// <summary>Calls of the engine so far, without the address.</summary>
    public ConcurrentQueue<string> Calls { get; } = [];

    /// <summary>What is left of the token's 1000 seconds.</summary>
    public int SecondsLeft { get; set; } = 1000;

    /// <summary>The most that a renewal gives.</summary>
    public int SecondsMax { get; set; } = int.MaxValue;

    /// <summary>Answers in place of the engine.</summary>
    public Func<HttpContext, Task>? Instead { get; set; }

    public static async Task<FakeVault> StartAsync()
    {
        WebApplicationBuilder builder = WebApplication.CreateSlimBuilder();
        builder.WebHost.ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0));
        var vault = new FakeVault(builder.Build());
        vault._app.Run(vault.AnswerAsync);
        await vault._app.StartAsync();
        return vault;
    }

    public async ValueTask DisposeAsync() => await _app.DisposeAsync();

    private async Task AnswerAsync(HttpContext http)
    {
        string path = http.Request.Path.Value!;
        if (path.StartsWith("/v1/auth/token/", StringComparison.Ordinal))
        {
            await AnswerOfTokenAsync(http, path);
            return;
        }

        Calls.Enqueue(path);
        JsonNode? body = await JsonNode.ParseAsync(http.Request.Body);
        if (Instead is { } instead)
            await instead(http);
        else if (http.Request.Headers["X-Vault-Token"] != Token)
            await RefuseAsync(http, 403, "permission denied");
        else if (!path.EndsWith("/reports", StringComparison.Ordinal))
            await RefuseAsync(http, 400, "encryption key not found");
        else if (path.StartsWith("/v1/transit/datakey/plaintext/", StringComparison.Ordinal))
            await SendAsync(http, Make());
        else if (path.StartsWith("/v1/transit/decrypt/", StringComparison.Ordinal) && _keys.TryGetValue((string)body!["ciphertext"]!, out string? plain))
            await SendAsync(http, new JsonObject { ["plaintext"] = plain });
        else
            await RefuseAsync(http, 400, "invalid ciphertext");
    }

    private Task AnswerOfTokenAsync(HttpContext http, string path)
    {
        string token = http.Request.Headers["X-Vault-Token"].ToString();
        if (token is not (Token or TokenWithoutRights))
            return RefuseAsync(http, 403, "permission denied");
        if (path.EndsWith("/lookup-self", StringComparison.Ordinal))
            return SendAsync(http, new JsonObject { ["ttl"] = SecondsLeft, ["creation_ttl"] = 1000, ["renewable"] = true });
        SecondsLeft = Math.Min(1000, SecondsMax);
        return http.Response.WriteAsync(
            new JsonObject { ["auth"] = new JsonObject { ["lease_duration"] = SecondsLeft } }.ToJsonString());
    }

    private JsonObject Make()
    {
        string plain = Convert.ToBase64String(Noise.Next(32)), text = $"vault:v1:{Convert.ToBase64String(Noise.Next(60))}";
        _keys[text] = plain;
        return new JsonObject { ["plaintext"] = plain, ["ciphertext"] = text };
    }

    private static Task SendAsync(HttpContext http, JsonObject data) => http.Response.WriteAsync(new JsonObject { ["data"] = data }.ToJsonString());

    private static Task RefuseAsync(HttpContext http, int status, string why)
    {
        http.Response.StatusCode = status;
        return http.Response.WriteAsync(new JsonObject { ["errors"] = new JsonArray(why) }.ToJsonString());
    }
}
