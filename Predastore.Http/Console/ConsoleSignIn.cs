using System.Text.Json;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using Predastore.Actors.Metadata;
using Predastore.Http.Iam;
using Predastore.Http.Identity;
using Predastore.Http.Identity.Ldap;
using Predastore.Http.Identity.Providers;
using Predastore.Http.Policies;
using Predastore.Http.PolicyRows;
using Predastore.Http.Protocol;
using Predastore.Http.Requests;
using Predastore.Http.Requests.Rights;

namespace Predastore.Http.Console;

/// <summary>
/// Helps the page with the code flow of OpenID Connect. The page keeps the secret of PKCE and asks STS for its session. The node
/// only talks to the provider, which then needs no CORS, and says which roles trust the token. Nobody signs these requests.
/// </summary>
internal sealed class ConsoleSignIn(Gate gate, ILogger log)
{
    /// <summary>Everything below it is a step.</summary>
    public const string Prefix = "/_/console/openid/";

    /// <summary>Tells the page whether to offer the form for a directory password, which it sends to STS.</summary>
    public const string DirectoryPath = "/_/console/ldap";

    private const int BodyBytesMax = 16 << 10, ExchangesMax = 16;

    private readonly WebIdentities _providers = new(gate.Store, gate.Time, log);
    private int _exchanges;

    public async Task HandleAsync(HttpContext http, string path)
    {
        ConsoleJson json = ConsoleJson.Default;
        http.Response.Headers.CacheControl = "no-store";
        try
        {
            if (path == DirectoryPath)
            {
                await http.Response.WriteAsJsonAsync(
                    new DirectoryOffer(await LdapProvider.IsConfiguredAsync(gate.Store, http.RequestAborted)),
                    json.DirectoryOffer);
                return;
            }

            string step = path[Prefix.Length..];
            List<(IdentityRow Row, string Client)> offered = await OfferedAsync(http.RequestAborted);
            if (step == "list")
            {
                await http.Response.WriteAsJsonAsync(
                    [.. offered.Select(one => new SignInOffer(Arns.Of(one.Row), one.Row.Name))], json.SignInOfferArray);
                return;
            }

            SignInStep asked = ConsoleQuestions.Read(await ConsoleQuestions.BodyAsync(http, BodyBytesMax), json.SignInStep);
            (IdentityRow provider, string client) = offered.Find(
                one => Arns.Of(one.Row) == asked.Provider) is { Row: not null } found
                ? found
                : throw IamError.NoSuchEntity("This provider for the console");
            if (await _providers.DescribeAsync(
                provider, http.RequestAborted) is not { SignIn: { } signIn, Tokens: { } tokens } published)
                throw Failed(provider, "it publishes no https authorization_endpoint and token_endpoint");
            string scope = "openid profile email" + (published.Scopes.Contains("groups") ? " groups" : "");
            await (step switch
            {
                "begin" => http.Response.WriteAsJsonAsync(new SignInStart(signIn.AbsoluteUri, client, scope), json.SignInStart),
                "finish" => http.Response.WriteAsJsonAsync(
                    await RolesAsync(http, provider, await ExchangeAsync(provider, client, tokens, asked)), json.SignInEnd),
                _ => throw IamError.Invalid("There is no such step. Valid steps: list, begin, finish."),
            });
        }
        catch (Exception error) when (IdentityDoor.Translate(error) is { } refusal)
        {
            http.Response.StatusCode = refusal.Status;
            await http.Response.WriteAsJsonAsync(new SignInRefusal(refusal.Code, refusal.Message), json.SignInRefusal);
        }
    }

    private static IamError Failed(IdentityRow provider, string why)
        => new("IDPCommunicationError", 400, $"The sign-in with {provider.Url} has failed: {SafeText.Line(why).TrimEnd('.')}.");

    // Only accounts that manage the cluster can have providers.
    private async Task<List<(IdentityRow Row, string Client)>> OfferedAsync(CancellationToken cancel)
    {
        List<(IdentityRow, string)> offered = [];
        foreach (Auth.Account account in gate.Identities.File.Accounts.Where(_ => gate.Store.FeatureLevel >= Feature.Identities))
        {
            var query = new ListIdentities { Kind = IdentityType.IdentityProvider, Account = account.Id };
            await foreach (IdentityRow row in gate.Store.ListIdentitiesAsync(query, cancel))
                offered.AddRange(
                    row.Tags.Where(tag => tag.Name == ProviderActions.ConsoleTag).Take(1).Select(tag => (row, tag.Value)));
        }

        return offered;
    }

    private async Task<string> ExchangeAsync(IdentityRow provider, string client, Uri tokens, SignInStep asked)
    {
        try
        {
            if (Interlocked.Increment(ref _exchanges) > ExchangesMax)
                throw new IamError("SlowDown", 503, "Too many sign-ins are in progress. Try again.");
            using HttpClient http = ProviderDocuments.ClientOf(provider);
            using var form = new FormUrlEncodedContent(new Dictionary<string, string>
            {
                ["grant_type"] = "authorization_code",
                ["client_id"] = client,
                ["code"] = asked.Code,
                ["code_verifier"] = asked.Verifier,
                ["redirect_uri"] = asked.Redirect,
            });
            using HttpResponseMessage answer = await http.PostAsync(tokens, form);
            JsonElement said = JsonElement.Parse(await answer.Content.ReadAsByteArrayAsync());
            return Text("id_token") ?? throw Failed(provider, Text("error") switch
            {
                "invalid_client" or "unauthorized_client"
                    => $"it requires a client secret for {client}; configure it as a public client with PKCE",
                var code => $"it returned no ID token, and reported: {Text("error_description") ?? code ?? "nothing"}",
            });

            string? Text(string name) => said.TryGetProperty(name, out JsonElement value) ? value.GetString() : null;
        }
        catch (Exception error) when (
            error is HttpRequestException or TaskCanceledException or JsonException or InvalidOperationException)
        {
            throw Failed(provider, error is HttpRequestException or TaskCanceledException
                ? error.GetBaseException().Message
                : "its response is not JSON");
        }
        finally
        {
            Interlocked.Decrement(ref _exchanges);
        }
    }

    // This only saves the user from guessing. STS decides again when he asks for the session.
    private async Task<SignInEnd> RolesAsync(HttpContext http, IdentityRow provider, string token)
    {
        WebIdentity web = await _providers.VerifyAsync(provider.Account, token, http.RequestAborted);
        PolicyPrincipal caller = PolicyPrincipal.Federated(web.Provider) with { Claims = web.Keys };
        List<SignInRole> roles = [];
        var query = new ListIdentities { Kind = IdentityType.IdentityRole, Account = provider.Account };
        await foreach (IdentityRow role in gate.Store.ListIdentitiesAsync(query, http.RequestAborted))
        {
            var asked = new AccessRequest(caller, "sts:AssumeRoleWithWebIdentity", Arns.Of(role), new CallFacts(http, gate));
            if (PolicyEngine.Decide(asked, PolicyPrincipals.TargetOf(role)).IsAllowed)
                roles.Add(new SignInRole(Arns.Of(role), role.Name, role.SessionSecondsMax));
        }

        return new SignInEnd(token, roles);
    }
}
