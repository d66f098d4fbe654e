using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Predastore.Cluster.Tests.WholeStore.Client;
using Predastore.Http.Outbound;
using Predastore.Http.Policies;

namespace Predastore.Cluster.Tests.Administrators;

/// <summary>A caller of the admin routes. Without a key, the requests are anonymous.</summary>
internal sealed record Person(string? Id = null, string Secret = "", string? Token = null)
{
    public async Task<(int Status, string Body)> SendAsync(HttpClient node, string method, string path, string body = "")
    {
        byte[] bytes = Encoding.UTF8.GetBytes(body);
        using var request = new HttpRequestMessage(new HttpMethod(method), path);
        request.Content = bytes.Length > 0 ? new ByteArrayContent(bytes) : null;

        // For this client, the responses of mc's calls are encrypted without the slow Argon2.
        request.Headers.UserAgent.ParseAdd("madmin-go");
        if (Id is not null)
        {
            new SigV4Signer(Id, Secret, "us-east-1").Sign(
                request, node.BaseAddress!.Authority, path, "", Convert.ToHexStringLower(SHA256.HashData(bytes)),
                DateTimeOffset.UtcNow, Token is null ? [] : [("x-amz-security-token", Token)]);
        }

        using HttpResponseMessage response = await node.SendAsync(request);
        return ((int)response.StatusCode, await response.Content.ReadAsStringAsync());
    }

    /// <summary>Calls an identity action with parameters like <c>UserName=ann</c>.</summary>
    public Task<(int Status, string Body)> TryAsync(HttpClient node, string action, params string[] pairs) => SendAsync(
        node, "POST", "/_/admin/identity/change", JsonSerializer.Serialize(
            new { action, parameters = pairs.Select(one => one.Split('=', 2)).ToDictionary(one => one[0], one => one[1]) }));

    /// <summary>The same for an action that must succeed. Returns the key that it has created, if any.</summary>
    public async Task<Person> RunAsync(HttpClient node, string action, params string[] pairs)
    {
        (int status, string body) = await TryAsync(node, action, pairs);
        Assert.True(status == 200, $"{action}: {body}");
        JsonNode result = JsonNode.Parse(body)!["result"]!;
        return new Person((string?)result["AccessKeyId"], $"{result["SecretAccessKey"]}");
    }

    /// <summary>Calls IAM or STS, whose signatures name their own service.</summary>
    public async Task<string> FormAsync(HttpClient node, string service, string form)
    {
        var unsigned = new Request("POST", "") { Body = Encoding.UTF8.GetBytes(form) };
        Request signed = new Signature(new(Id, Secret), service).Sign(unsigned, node.BaseAddress!.Authority);
        using var request = new HttpRequestMessage(HttpMethod.Post, "/");
        request.Content = new StringContent(form, null, "application/x-www-form-urlencoded");
        foreach ((string name, string value) in signed.Headers)
            request.Headers.TryAddWithoutValidation(name, value);
        using HttpResponseMessage response = await node.SendAsync(request);
        return await response.Content.ReadAsStringAsync();
    }

    public async Task<Person> SessionAsync(HttpClient node, string more = "")
    {
        string response = await FormAsync(node, "sts", "Action=AssumeRole" + more);
        Assert.Contains("<SessionToken>", response);
        return new Person(Field("AccessKeyId"), Field("SecretAccessKey"), Field("SessionToken"));

        string Field(string name) => response.Split($"<{name}>")[1].Split('<')[0];
    }

    /// <summary>Calls every route, and returns those that admit the caller. Each change is invalid, so none happens.</summary>
    public async Task<string[]> OpenRoutesAsync(HttpClient node)
    {
        List<string> open = [];
        foreach (string route in AdminRoutes.All.Select(one => one.Key).Order(StringComparer.Ordinal))
        {
            (int status, string body) = await (route.Split(' ') switch
            {
                [AdminRoutes.Status] => SendAsync(node, "GET", "/_/status"),
                ["identity", var action]
                    => SendAsync(node, "POST", "/_/admin/identity/change", $$"""{"account": "0", "action": "{{action}}"}"""),
                ["mc", var method, var call] => SendAsync(
                    node, method, $"/minio/admin/v3/{call}".Replace("admin/v3/kms", "kms/v1"), method == "GET" ? "" : "{"),
                _ => SendAsync(node, "POST", $"/_/admin/{route}", "{"),
            });
            Assert.True(status is < 500 or 501, $"{route}: {status} {body}");
            if (status != 403)
                open.Add(route);
        }

        return [.. open];
    }
}
