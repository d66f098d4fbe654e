using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json;
using Microsoft.IdentityModel.Protocols.OpenIdConnect;
using Microsoft.IdentityModel.Tokens;
using Predastore.Actors.Metadata;
using Predastore.Http.Outbound;
using Predastore.Http.Protocol;

namespace Predastore.Http.Identity.Providers;

/// <summary>What a provider publishes.</summary>
/// <param name="Issuer">What it calls itself; null if it does not say.</param>
/// <param name="Keys">The keys that sign its tokens.</param>
internal sealed record PublishedKeys(string? Issuer, IList<SecurityKey> Keys)
{
    /// <summary>Where a browser signs in; null if the provider names no such address with HTTPS.</summary>
    public Uri? SignIn { get; init; }

    /// <summary>Where a code becomes a token; null likewise.</summary>
    public Uri? Tokens { get; init; }

    public ICollection<string> Scopes { get; init; } = [];
}

/// <summary>Fetches the discovery document of a provider, and the keys that it points to.</summary>
internal static class ProviderDocuments
{
    private const int DocumentBytesMax = 1 << 20;
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    /// <exception cref="IOException">They cannot be fetched. The message says why, and quotes no answer.</exception>
    public static async Task<PublishedKeys> FetchAsync(IdentityRow provider)
    {
        using HttpClient http = ClientOf(provider);
        var discovery = new Uri(provider.Url + "/.well-known/openid-configuration");
        OpenIdConnectConfiguration found = await GetAsync(http, discovery, OpenIdConnectConfiguration.Create);
        if (!Urls.TryParse(found.JwksUri ?? "", out Uri? address) || !IsPrivate(address, discovery))
            throw new IOException($"{discovery} has no jwks_uri that begins with https");
        IList<SecurityKey> keys = await GetAsync(http, address, text => JsonWebKeySet.Create(text).GetSigningKeys());
        return new PublishedKeys(found.Issuer, keys)
        {
            SignIn = Private(found.AuthorizationEndpoint), Tokens = Private(found.TokenEndpoint), Scopes = found.ScopesSupported,
        };

        Uri? Private(string? text) => Urls.TryParse(text ?? "", out Uri? url) && IsPrivate(url, discovery) ? url : null;
    }

    /// <summary>A client that trusts what the provider's row says, follows no redirect, and bounds time and size.</summary>
    public static HttpClient ClientOf(IdentityRow provider)
        => new(HttpHandlers.Create(OptionsOf(provider)))
        {
            Timeout = Timeout, MaxResponseContentBufferSize = DocumentBytesMax,
        };

    private static bool IsPrivate(Uri keys, Uri discovery)
        => keys.Scheme == Uri.UriSchemeHttps || (keys.Scheme == discovery.Scheme && keys.IsLoopback);

    private static async Task<T> GetAsync<T>(HttpClient http, Uri address, Func<string, T> read)
    {
        try
        {
            using HttpResponseMessage answer = await http.GetAsync(address);
            return answer.IsSuccessStatusCode
                ? read(await answer.Content.ReadAsStringAsync())
                : throw new IOException($"{address} returned status {(int)answer.StatusCode}"
                    + $"{EnvironmentProxy.OfProcess.NoteFor(address)}; it must be publicly accessible");
        }
        catch (HttpRequestException error)
        {
            throw new IOException($"{address}: {error.GetBaseException().Message}", error);
        }
        catch (TaskCanceledException error)
        {
            throw new IOException($"{address} did not respond within {Timeout.TotalSeconds} s", error);
        }
        catch (Exception error) when (error is ArgumentException or JsonException or InvalidOperationException or FormatException)
        {
            throw new IOException($"{address} is not the JSON document that OpenID Connect describes", error);
        }
    }

    private static OutboundOptions OptionsOf(IdentityRow provider) => new()
    {
        Proxy = ProxyUse.Environment,

        // A resumed session brings no chain to judge.
        ResumesTls = false,

        // Throws in place of answering false: the exception carries the reason.
        ValidateCertificate = (_, leaf, chain, errors) =>
        {
            X509Certificate2Collection sent = chain is null ? [] : [.. chain.ChainElements.Select(link => link.Certificate)];
            sent.AddRange(chain?.ChainPolicy.ExtraStore ?? []);
            string? fault = ProviderTrust.FaultOf(provider, leaf as X509Certificate2, sent, errors);
            return fault is null ? true : throw new AuthenticationException(fault);
        },
    };
}
