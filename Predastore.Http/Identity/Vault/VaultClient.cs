using System.Net;
using System.Text;
using System.Text.Json.Nodes;
using Predastore.Actors.Metadata;
using Predastore.Http.Outbound;
using Predastore.Http.Protocol;

namespace Predastore.Http.Identity.Vault;

/// <summary>A key that Vault made: the bytes, and the text that Vault opens again.</summary>
internal sealed record VaultDataKey(string Sealed, byte[] Bytes);

/// <summary>Calls of Vault's transit API. Thread-safe.</summary>
internal sealed class VaultClient : IDisposable
{
    private const int AnswerBytesMax = 64 << 10;
    private const int ConnectionsMax = 16;
    private const int RedirectsMax = 2;
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);
    private static readonly S3Error KeyUnusable = new("KMS.KMSInvalidStateException", 400, "The key cannot be used.");

    private readonly VaultSettings _settings;
    private readonly HttpClient _http;
    private volatile bool _refusesToken;

    public VaultClient(VaultSettings settings)
    {
        _settings = settings;
        _http = new HttpClient(HttpHandlers.Create(new OutboundOptions
        {
            Proxy = ProxyUse.None,
            Trust = settings.Authorities is { } authorities ? HttpHandlers.TrustOnly(authorities, downloadsIssuers: true) : null,
            ConnectTimeout = Timeout,
            ConnectionsMax = ConnectionsMax,
        })) { Timeout = Timeout, MaxResponseContentBufferSize = AnswerBytesMax };
    }

    /// <summary>True from a call for a key that failed for its token, until one succeeds or the token is found alive.</summary>
    public bool RefusesToken => _refusesToken;

    /// <summary>What to say when Vault does not know the token.</summary>
    public string TokenRefusal
        => "it rejects the token, which has expired or was revoked; "
            + $"put a new one with the policy 'default' into {_settings.TokenFile}";

    /// <summary>A new data key under a key of Vault.</summary>
    /// <exception cref="S3Exception">There is no such key, or this server may not use it.</exception>
    /// <exception cref="StoreException">Vault cannot answer now.</exception>
    public async Task<VaultDataKey> MakeAsync(string name)
    {
        JsonObject data = await CallAsync("datakey/plaintext", name, []);
        return new VaultDataKey(TextOf(data, "ciphertext"), BytesOf(data));
    }

    /// <summary>A data key that was made before.</summary>
    /// <exception cref="S3Exception">There is no such key, or this server may not use it.</exception>
    /// <exception cref="StoreException">Vault cannot answer now.</exception>
    public async Task<VaultDataKey> OpenAsync(string name, string text)
        => new(text, BytesOf(await CallAsync("decrypt", name, new JsonObject { ["ciphertext"] = text })));

    /// <summary>Asks what Vault knows of the token.</summary>
    /// <exception cref="StoreException">Vault cannot be asked now.</exception>
    public async Task<VaultAnswer> LookUpAsync()
    {
        VaultAnswer answer = await SendAsync("auth/token/lookup-self", null);
        if (answer.IsGood)
            _refusesToken = false;
        return answer;
    }

    /// <summary>Asks for more time for the token.</summary>
    /// <exception cref="StoreException">Vault cannot be asked now.</exception>
    public Task<VaultAnswer> RenewAsync() => SendAsync("auth/token/renew-self", []);

    /// <summary>The error for a Vault that cannot be used now.</summary>
    public StoreException Unavailable(string why)
        => new(StoreFailure.Unavailable, $"Vault at {_settings.Address} did not return a key: {why}");

    /// <inheritdoc/>
    public void Dispose() => _http.Dispose();

    private async Task<JsonObject> CallAsync(string action, string name, JsonObject body)
    {
        VaultAnswer answer = await SendAsync($"{_settings.Mount}/{action}/{name}", body);
        if (answer.IsGood)
        {
            _refusesToken = false;
            return answer.Body["data"] as JsonObject ?? throw Unavailable("its response has no data");
        }

        // Vault answers 403 to a token that has ended as well. That is not the client's fault.
        if (answer.Status == HttpStatusCode.Forbidden
            && (answer.IsTokenInvalid || (await LookUpAsync()).Status == HttpStatusCode.Forbidden))
        {
            _refusesToken = true;
            throw Unavailable(TokenRefusal);
        }

        throw Refusal(action, name, answer);
    }

    private async Task<VaultAnswer> SendAsync(string path, JsonObject? body)
    {
        string token = await TokenAsync();
        var address = new Uri(_settings.Address, "v1/" + path);
        try
        {
            for (int redirects = 0; ; redirects++)
            {
                using HttpRequestMessage request = RequestOf(address, token, body);
                using HttpResponseMessage answer = await _http.SendAsync(request);
                if (answer is not { StatusCode: HttpStatusCode.TemporaryRedirect, Headers.Location: { } active })
                    return VaultAnswer.Read(answer.StatusCode, await answer.Content.ReadAsStringAsync());

                // A standby names the active server. The token and the keys never go over a network without TLS.
                address = new Uri(address, active);
                if (address.Scheme != Uri.UriSchemeHttps && !(address.Scheme == _settings.Address.Scheme && address.IsLoopback))
                    throw Unavailable($"it redirects to {address.GetLeftPart(UriPartial.Authority)}; its api_addr must be https");
                if (redirects == RedirectsMax)
                    throw Unavailable("its servers redirect to each other, so none of them is active");
            }
        }
        catch (Exception error) when (error is HttpRequestException or UriFormatException)
        {
            throw Unavailable(error.GetBaseException().Message);
        }
        catch (TaskCanceledException)
        {
            throw Unavailable($"no response within {Timeout.TotalSeconds} s");
        }
    }

    private HttpRequestMessage RequestOf(Uri address, string token, JsonObject? body)
    {
        var request = new HttpRequestMessage(body is null ? HttpMethod.Get : HttpMethod.Post, address)
        {
            Content = body is null ? null : new StringContent(body.ToJsonString(), Encoding.UTF8, "application/json"),
        };
        request.Headers.Add("X-Vault-Token", token);
        request.Headers.Add("X-Vault-Request", "true");
        if (_settings.Namespace is { } space)
            request.Headers.Add("X-Vault-Namespace", space);
        return request;
    }

    private async Task<string> TokenAsync()
    {
        try
        {
            string token = (await File.ReadAllTextAsync(_settings.TokenFile)).Trim();
            return token.Length > 0 && token.All(one => one is > ' ' and <= '~') ? token : throw Unavailable($"the file {_settings.TokenFile} has no token");
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            throw Unavailable($"the token cannot be read: {error.Message}");
        }
    }

    // What Vault refuses for good must not be a 503: clients would send it again and again.
    private Exception Refusal(string action, string name, VaultAnswer answer) => answer.Status switch
    {
        HttpStatusCode.Forbidden => S3Error.AccessDenied.Because(
            $"Vault does not let this server use the key {VaultKeyring.Prefix}{name}. "
            + $"Its token needs 'update' on {_settings.Mount}/datakey/plaintext/{name} and {_settings.Mount}/decrypt/{name}."),
        HttpStatusCode.BadRequest when answer.Says("key not found") => VaultKeyring.NotFound(name),
        HttpStatusCode.BadRequest when answer.Why.Length > 0
            => KeyUnusable.Because($"Vault cannot use the key {VaultKeyring.Prefix}{name}: {answer.Why}."),
        HttpStatusCode.NotFound when answer.Says("unsupported path")
            => S3Error.KmsNotFound.Because(
                $"Vault has no key '{name}', and this is not a valid key name for its engine {_settings.Mount}."),
        HttpStatusCode.NotFound when answer.Says("no handler for route")
            => S3Error.KmsNotFound.Because(
                $"Vault has no engine at '{_settings.Mount}'. An administrator must correct mount in [vault]."),
        _ => Unavailable($"{action} with the key {name} returned {answer}"),
    };

    private string TextOf(JsonObject data, string member)
        => data[member] is JsonValue value && value.TryGetValue(out string? text) ? text : throw Unavailable(
            $"its response has no {member}");

    private byte[] BytesOf(JsonObject data)
    {
        byte[] bytes = new byte[32];
        return Convert.TryFromBase64String(TextOf(data, "plaintext"), bytes, out int count) && count == bytes.Length ? bytes : throw Unavailable("its data key does not have 32 bytes");
    }
}
