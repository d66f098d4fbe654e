using System.Globalization;
using System.Net;
using System.Net.Http.Headers;
using System.Net.Mime;
using System.Security.Cryptography;
using System.Text;
using Predastore.Actors.Events;
using Predastore.Http.Admin.Events;
using Predastore.Http.Outbound;

namespace Predastore.Host.Features.Events;

/// <summary>Posts events. Any status from 200 to 299 confirms them. The headers for id, time and signature are those of Standard Webhooks.</summary>
internal sealed class WebhookSink : IEventSink
{
    private const string EncodedKeyPrefix = "whsec_";
    private const int RedirectsMax = 5;

    private readonly TargetAccess _target;
    private readonly HttpClient _http;
    private readonly Uri _address;
    private readonly byte[][] _signingKeys;

    public WebhookSink(TargetAccess target)
    {
        (_address, _signingKeys) = (target.Address.Servers[0], [.. KeysOf(target.Secrets.SigningKey)]);

        (_target, _http) = (target, new HttpClient(HandlerOf(target)));
        _http.DefaultRequestHeaders.UserAgent.ParseAdd(TargetAccess.ClientName);
        if (target.Secrets.Secret is { Length: > 0 } secret)
        {
            _http.DefaultRequestHeaders.Authorization = target.Row.User.Length == 0
                ? new AuthenticationHeaderValue(target.Row.AuthScheme is "" ? "Bearer" : target.Row.AuthScheme, secret)
                : new AuthenticationHeaderValue("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes($"{target.Row.User}:{secret}")));
        }
    }

    public int MessagesMax => 8;

    /// <summary>True to send a GET without the message.</summary>
    public bool IsHeartbeat { get; init; }

    // Only 307 and 308 repeat the POST. After any other redirect, the success of a GET would confirm nothing.
    public async Task SendAsync(EventMessage message, CancellationToken cancel)
    {
        Uri address = _address;
        for (int redirects = 0; redirects <= RedirectsMax; redirects++)
        {
            using HttpResponseMessage answer = await PostAsync(address, message, cancel);
            if (answer.IsSuccessStatusCode)
                return;
            string returned = $"the webhook returned {(int)answer.StatusCode} {answer.ReasonPhrase}"
                + EnvironmentProxy.OfProcess.NoteFor(address);
            if (answer.StatusCode is not (HttpStatusCode.TemporaryRedirect or HttpStatusCode.PermanentRedirect)
                || answer.Headers.Location is not { } location || !Uri.TryCreate(address, location, out Uri? next))
                throw new IOException(returned);
            address = TargetAddress.AllowsRedirect(address, next) ? next : throw new IOException(
                $"{returned} to {next.Scheme}://{next.Authority}, and only a redirect within the same server is followed; "
                + "set the target to the new address");
        }

        throw new IOException($"the webhook redirects more than {RedirectsMax} times");
    }

    // A receiver may take a request of any method for an event. So this stops after the TLS handshake.
    public async Task CheckAsync(CancellationToken cancel)
    {
        bool isConnected = false;
        SocketsHttpHandler handler = HandlerOf(_target);
        handler.PlaintextStreamFilter = (connection, _) =>
        {
            if (connection.InitialRequestMessage.Method == HttpMethod.Connect)
                return ValueTask.FromResult(connection.PlaintextStream);
            isConnected = true;
            throw new IOException("the connection is not needed");
        };
        using var http = new HttpClient(handler);
        try
        {
            (await http.GetAsync(_address, cancel)).Dispose();
        }
        catch (HttpRequestException) when (isConnected)
        {
            // The filter has ended the connection.
        }
    }

    public ValueTask DisposeAsync()
    {
        _http.Dispose();
        return ValueTask.CompletedTask;
    }

    private static SocketsHttpHandler HandlerOf(TargetAccess target) => HttpHandlers.Create(new OutboundOptions
    {
        Proxy = ProxyUse.Environment,
        Trust = target.Trust(),
        ValidateCertificate = HttpHandlers.RequireValid("--target-ca"),
        UsesCookies = false,
        ConnectionLifetime = TimeSpan.FromMinutes(5),
    });

    private async Task<HttpResponseMessage> PostAsync(Uri address, EventMessage message, CancellationToken cancel)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, address) { Content = new ByteArrayContent(message.Body) };
        request.Content.Headers.ContentType = new MediaTypeHeaderValue(MediaTypeNames.Application.Json);
        if (IsHeartbeat)
            (request.Method, request.Content) = (HttpMethod.Get, null);
        string now = TimeProvider.System.GetUtcNow().ToUnixTimeSeconds().ToString(CultureInfo.InvariantCulture);
        request.Headers.Add("webhook-id", message.Id);
        request.Headers.Add("webhook-timestamp", now);
        if (_signingKeys.Length > 0)
        {
            byte[] signed = [.. Encoding.UTF8.GetBytes($"{message.Id}.{now}."), .. message.Body];
            IEnumerable<string> signatures =
                _signingKeys.Select(key => "v1," + Convert.ToBase64String(HMACSHA256.HashData(key, signed)));
            request.Headers.Add("webhook-signature", string.Join(' ', signatures));
        }

        return await _http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, cancel);
    }

    // The libraries of Standard Webhooks decode a key with their prefix, and other receivers take its text. One
    // fitting signature is enough.
    private static IEnumerable<byte[]> KeysOf(string text)
    {
        if (text.Length > 0)
            yield return Encoding.UTF8.GetBytes(text);
        string encoded = text.StartsWith(EncodedKeyPrefix, StringComparison.Ordinal) ? text[EncodedKeyPrefix.Length..] : "";
        byte[] key = new byte[encoded.Length];
        if (Convert.TryFromBase64String(encoded.PadRight((encoded.Length + 3) / 4 * 4, '='), key, out int length) && length > 0)
            yield return key[..length];
    }
}
