using System.Text.Json;
using Microsoft.Extensions.Logging;
using Microsoft.IdentityModel.JsonWebTokens;
using Microsoft.IdentityModel.Tokens;
using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;
using Predastore.Http.Identity.Providers;
using Predastore.Http.Policies;
using Predastore.Http.PolicyRows;
using Predastore.Http.Protocol;
using Predastore.Shards.Caching;

namespace Predastore.Http.Identity;

/// <summary>Whoever a provider says that a token's bearer is.</summary>
/// <param name="Provider">ARN of the provider.</param>
/// <param name="Subject">His id there.</param>
/// <param name="Audience">The program that the token was made for.</param>
/// <param name="Keys">Condition keys: the provider's name with a claim, such as <c>login.example.org:sub</c>.</param>
internal sealed record WebIdentity(string Provider, string Subject, string Audience, TokenClaims Keys);

/// <summary>Verifies tokens by the keys that their providers publish. Keys are fetched again when none fits a token.</summary>
internal sealed class WebIdentities(IObjectStore store, TimeProvider time, ILogger log)
{
    private const int TokenCharactersMax = 20_000;
    private const int ProvidersMax = 1000;

    private readonly JsonWebTokenHandler _handler = new() { MapInboundClaims = false };
    private readonly BoundedCache<(string Id, ulong Changed), ProviderKeys> _providers = new(ProvidersMax);

    /// <summary>Verifies a token of a provider that the account has.</summary>
    /// <exception cref="IamError">InvalidIdentityToken, ExpiredTokenException, IDPCommunicationError.</exception>
    public async Task<WebIdentity> VerifyAsync(string account, string text, CancellationToken cancel)
    {
        // SDKs send a token file as it is, with the line feed at its end.
        text = text.Trim();
        JsonWebToken token = text.Length <= TokenCharactersMax
            ? Read(() => new JsonWebToken(text))
            : throw Invalid($"it has more than {TokenCharactersMax} characters");
        if (token.IsEncrypted)
            throw Invalid("it is encrypted, and only signed tokens can be read");
        IdentityRow provider = await FindAsync(account, Read(() => token.Issuer ?? ""), cancel);
        ProviderKeys keys = KeysOf(provider);
        TokenValidationResult? result = keys.Kept is { } kept ? await ValidateAsync(token, provider, kept) : null;
        if (result is null or { Exception: SecurityTokenInvalidSignatureException })
            result = await ValidateAsync(token, provider, await keys.FetchAsync(cancel));
        if (!result.IsValid)
            throw Refusal(result.Exception, provider);
        TokenClaims claims = Read(() => new TokenClaims(provider.Name, token));
        return claims.Clients.Any(client => provider.Audiences.Any(id => id.TrimEnd('/') == client.TrimEnd('/')))
            ? new WebIdentity(Arns.Of(provider), token.Subject ?? "", claims.Audience, claims)
            : throw Invalid("its audience matches none of the provider's client ids, neither in aud nor in azp");
    }

    /// <summary>What a provider publishes.</summary>
    /// <exception cref="IamError">IDPCommunicationError.</exception>
    public async Task<PublishedKeys> DescribeAsync(IdentityRow provider, CancellationToken cancel)
        => KeysOf(provider).Kept ?? await KeysOf(provider).FetchAsync(cancel);

    private static IamError Invalid(string why) => new("InvalidIdentityToken", 400, $"The web identity token cannot be accepted: {why}.");

    private static T Read<T>(Func<T> read)
    {
        try
        {
            return read();
        }
        catch (Exception error) when (error is ArgumentException or FormatException or JsonException or InvalidOperationException)
        {
            throw Invalid("it is not a JSON Web Token");
        }
    }

    private static IamError Refusal(Exception error, IdentityRow provider) => error switch
    {
        SecurityTokenExpiredException => new IamError("ExpiredTokenException", 400, "The web identity token has expired."),
        SecurityTokenNotYetValidException => Invalid("it is not valid yet; compare the clocks of the provider and the nodes"),
        SecurityTokenNoExpirationException => Invalid("it has no exp claim, so it would never expire"),
        SecurityTokenInvalidIssuerException => Invalid($"its issuer is not exactly {provider.Url}"),
        SecurityTokenInvalidSignatureException => Invalid($"it was not signed by a key that {provider.Url} publishes"),
        _ => Invalid("its signature, issuer or time is wrong"),
    };

    // The library knows no azp, so the caller looks at the audience.
    private Task<TokenValidationResult> ValidateAsync(JsonWebToken token, IdentityRow provider, PublishedKeys published)
        => _handler.ValidateTokenAsync(token, new TokenValidationParameters
        {
            IssuerSigningKeys = published.Keys,
            ValidIssuers = [provider.Url, provider.Url + "/", published.Issuer ?? provider.Url],
            ValidateAudience = false,
        });

    private async Task<IdentityRow> FindAsync(string account, string issuer, CancellationToken cancel)
    {
        string name = issuer[(issuer.IndexOf("://", StringComparison.Ordinal) is > 0 and var at ? at + 3 : 0)..].TrimEnd('/');
        var query = new FindIdentities { Names = { new IdentityName { Kind = IdentityType.IdentityProvider, Account = account, Folded = Arns.Fold(name) } } };
        IdentityRow provider = (await store.QueryAsync(new Query { FindIdentities = query }, cancel)).Identities[0];
        return provider.Id.Length > 0
            ? provider
            : throw Invalid($"the account has no OpenID Connect provider for its issuer {SafeText.Line(issuer)}");
    }

    private ProviderKeys KeysOf(IdentityRow provider)
        => _providers.GetOrAdd((provider.Id, provider.Changed), row => new ProviderKeys(row, time, log), provider);
}
