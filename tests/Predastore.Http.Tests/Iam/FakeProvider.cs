using System.Net;
using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using Microsoft.Extensions.Logging;
using Microsoft.IdentityModel.JsonWebTokens;
using Microsoft.IdentityModel.Tokens;

namespace Predastore.Http.Tests.Iam;

/// <summary>An OpenID Connect provider on a free port of loopback: its two documents, and its tokens.</summary>
internal sealed class FakeProvider : IAsyncDisposable
{
    private readonly WebApplication _app;

    // Tests share a gate, and a provider may get the port of an earlier one.
    private readonly string _realm = $"/realms/Staff{Guid.NewGuid():N}";
    private int _fetches;

    private FakeProvider(WebApplication app) => _app = app;

    public string Issuer => _app.Urls.Single() + _realm;

    /// <summary>What condition keys call it.</summary>
    public string Name => Issuer.Split("://")[1];

    /// <summary>The one key that it publishes.</summary>
    public AsymmetricSecurityKey Key { get; set; } = NewKey();

    /// <summary>Answers in place of the provider.</summary>
    public RequestDelegate? Instead { get; set; }

    /// <summary>How often its keys were fetched.</summary>
    public int Fetches => _fetches;

    public static ECDsaSecurityKey NewKey() => new(ECDsa.Create(ECCurve.NamedCurves.nistP256)) { KeyId = $"{Guid.NewGuid()}" };

    /// <param name="chain">What it shows over TLS, its own certificate first; none for plain HTTP.</param>
    public static async Task<FakeProvider> StartAsync(params X509Certificate2[] chain)
    {
        WebApplicationBuilder builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0, listen =>
        {
            if (chain.Length == 0)
                return;
            var tls = new SslServerAuthenticationOptions
            {
                ServerCertificateContext = SslStreamCertificateContext.Create(chain[0], [.. chain[1..]], offline: true),
            };
            listen.UseHttps(new TlsHandshakeCallbackOptions { OnConnection = _ => ValueTask.FromResult(tls) });
        }));
        var provider = new FakeProvider(builder.Build());
        provider._app.Run(http => (provider.Instead ?? provider.AnswerAsync)(http));
        await provider._app.StartAsync();
        return provider;
    }

    /// <summary>A token with these members besides its issuer and its end.</summary>
    public string Token(string claims = """ "sub": "job-1", "aud": "build" """, int seconds = 600, SecurityKey? key = null)
        => new JsonWebTokenHandler { SetDefaultTimesOnTokenCreation = false }.CreateToken(
            $$"""{"iss": "{{Issuer}}", "exp": {{DateTimeOffset.UtcNow.ToUnixTimeSeconds() + seconds}}, {{claims}} }""",
            new SigningCredentials(key ?? Key, Key is RsaSecurityKey ? "RS256" : "ES256"));

    public async ValueTask DisposeAsync() => await _app.DisposeAsync();

    private Task AnswerAsync(HttpContext http)
    {
        if (http.Request.Path == _realm + "/.well-known/openid-configuration")
            return http.Response.WriteAsJsonAsync(new { issuer = Issuer, jwks_uri = Issuer + "/keys" });
        Interlocked.Increment(ref _fetches);
        JsonWebKey key = JsonWebKeyConverter.ConvertFromSecurityKey(Key);
        object published = Key is RsaSecurityKey
            ? new { key.Kty, key.Kid, key.N, key.E, use = "sig", alg = "RS256" }
            : new { key.Kty, key.Kid, key.Crv, key.X, key.Y, use = "sig" };
        return http.Response.WriteAsJsonAsync(new { keys = new[] { published } });
    }
}
