using System.Globalization;
using System.Net.Http.Headers;
using System.Net.Mime;
using System.Security.Cryptography;
using System.Text;
using Predastore.Actors.Events;
using Predastore.Http.Outbound;

namespace Predastore.Host.Features.Events;

/// <summary>Posts events. Any status from 200 to 299 confirms them. The headers for id, time and signature are those of Standard Webhooks.</summary>
internal sealed class WebhookSink : IEventSink
{
    private const string EncodedKeyPrefix = "whsec_";

    private readonly HttpClient _http;
    private readonly Uri _address;
    private readonly byte[][] _signingKeys;

    public bool IsHeartbeat { get; init; }

    public WebhookSink(TargetAccess target)
    {
        (_address, _signingKeys) = (target.Address.Servers[0], [.. KeysOf(target.Secrets.SigningKey)]);

        _http = new HttpClient(HttpHandlers.Create(new OutboundOptions
        {
            Proxy = ProxyUse.Environment,
            Trust = target.Trust(),
            ValidateCertificate = HttpHandlers.RequireValid("--target-ca"),
            UsesCookies = false,
            ConnectionLifetime = TimeSpan.FromMinutes(5),
        }));
        _http.DefaultRequestHeaders.UserAgent.ParseAdd(TargetAccess.ClientName);
        if (target.Secrets.Secret is { Length: > 0 } secret)
        {
            _http.DefaultRequestHeaders.Authorization = target.Row.User.Length == 0
                ? new AuthenticationHeaderValue("Bearer", secret)
                : new AuthenticationHeaderValue("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes($"{target.Row.User}:{secret}")));
        }
    }

    public int MessagesMax => 8;

    public async Task SendAsync(EventMessage message, CancellationToken cancel)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, _address) { Content = new ByteArrayContent(message.Body) };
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

        using HttpResponseMessage answer = await _http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, cancel);
        if (!answer.IsSuccessStatusCode)
            throw new IOException($"the webhook returned {(int)answer.StatusCode} {answer.ReasonPhrase}");
    }

    public ValueTask DisposeAsync()
    {
        _http.Dispose();
        return ValueTask.CompletedTask;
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
