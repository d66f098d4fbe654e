using System.Security.Cryptography;
using System.Text;
using Predastore.Cluster.Tests.WholeStore.Client;

namespace Predastore.Cluster.Tests.Permissions;

/// <summary>The response to a request.</summary>
internal sealed record Reply(int Status, string Body, string? VersionId);

/// <summary>Sends raw requests with Signature Version 4, or anonymous ones if it has no key. An SDK would add its own.</summary>
internal sealed record Caller(HttpClient Http, string Url, string? KeyId = null, string Secret = "")
{
    private const int Attempts = 5;

    /// <param name="line">Method and target, such as <c>GET /bucket?acl</c>. The target is already escaped.</param>
    /// <param name="body">The body.</param>
    /// <param name="headers">Each as <c>name: value</c>, with the name in lower case.</param>
    public Task<Reply> SendAsync(string line, string body = "", params string[] headers)
        => ReplyAsync(() => Request(line, body, headers));

    /// <summary>As <see cref="SendAsync"/>, for a request that must succeed.</summary>
    public async Task<Reply> RequireAsync(string line, string body = "", params string[] headers)
    {
        Reply reply = await SendAsync(line, body, headers);
        Assert.True(reply.Status < 300, $"{Url}: {line}: {reply}");
        return reply;
    }

    /// <summary>Uploads as a browser does, with further fields in the form <c>name: value</c>.</summary>
    public Task<Reply> PostFormAsync(string bucket, string[] fields) => ReplyAsync(() => Form(bucket, fields));

    private HttpRequestMessage Request(string line, string body, string[] headers)
    {
        string[] words = line.Split(' ');
        var request = new HttpRequestMessage(new HttpMethod(words[0]), Url + words[1]);
        byte[] bytes = Encoding.UTF8.GetBytes(body);
        if (words[0] is "PUT" or "POST")
        {
            request.Content = new ByteArrayContent(bytes);
#pragma warning disable CA5351 // S3 demands Content-MD5 for some requests.
            request.Content.Headers.ContentMD5 = MD5.HashData(bytes);
#pragma warning restore CA5351
        }

        Uri uri = request.RequestUri!;
        var all = new Request(words[0], uri.AbsolutePath[1..]) { Body = bytes };
        foreach (string[] pair in headers.Select(header => header.Split(": ", 2)))
            all = all.With(pair[0], pair[1]);
        foreach (string one in uri.Query.TrimStart('?').Split('&', StringSplitOptions.RemoveEmptyEntries))
            all = one.Split('=', 2) is [var name, var value] ? all.Ask(name, Uri.UnescapeDataString(value)) : all.Ask(one);
        foreach ((string name, string value) in new Signature(new(KeyId, Secret), "s3").Sign(all, uri.Authority).Headers)
            request.Headers.TryAddWithoutValidation(name, value);
        return request;
    }

    private HttpRequestMessage Form(string bucket, string[] more)
    {
        Dictionary<string, string> fields = more.Select(one => one.Split(": ", 2)).ToDictionary(pair => pair[0], pair => pair[1]);
        if (KeyId is not null)
        {
            var signature = new Signature(new(KeyId, Secret), "s3");
            (fields["x-amz-algorithm"], fields["x-amz-date"]) = (Signature.Algorithm, signature.Time);
            fields["x-amz-credential"] = signature.Credential;
            string conditions = string.Concat(fields.Select(field => $$""",{"{{field.Key}}":"{{field.Value}}"}"""));
            fields["policy"] = Convert.ToBase64String(Encoding.UTF8.GetBytes(
                $$"""{"expiration":"2099-01-01T00:00:00.000Z","conditions":[{"bucket":"{{bucket}}"}{{conditions}}]}"""));
            fields["x-amz-signature"] = signature.Of(fields["policy"]);
        }

        const string Part = "--cut\r\nContent-Disposition: form-data; name=";
        var request = new HttpRequestMessage(HttpMethod.Post, $"{Url}/{bucket}");
        request.Content = new StringContent(
            string.Concat(fields.Select(field => $"{Part}\"{field.Key}\"\r\n\r\n{field.Value}\r\n"))
            + $"{Part}\"file\"; filename=\"f\"\r\n\r\nbytes\r\n--cut--\r\n");
        request.Content.Headers.ContentType = new("multipart/form-data") { Parameters = { new("boundary", "cut") } };
        return request;
    }

    // MinIO closes a connection without notice after it has refused a request with a body.
    private async Task<Reply> ReplyAsync(Func<HttpRequestMessage> create)
    {
        for (int attempt = 1; ; attempt++)
        {
            using HttpRequestMessage request = create();
            try
            {
                return await ReadAsync(request);
            }
            catch (HttpRequestException) when (attempt < Attempts)
            {
                // The next attempt takes another connection.
            }
        }
    }

    private async Task<Reply> ReadAsync(HttpRequestMessage request)
    {
        using HttpResponseMessage response = await Http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
        using var limit = new CancellationTokenSource(Http.Timeout);

        // A stream of events has no end.
        bool isStream = response.IsSuccessStatusCode && request.RequestUri!.Query.Contains("events=", StringComparison.Ordinal);
        return new Reply(
            (int)response.StatusCode, isStream ? "" : await response.Content.ReadAsStringAsync(limit.Token),
            response.Headers.TryGetValues("x-amz-version-id", out IEnumerable<string>? ids) ? ids.First() : null);
    }
}
