using System.Text;
using System.Text.Json;
using Predastore.Http.Auth;
using Predastore.Http.Tests.Minio;
using Predastore.Http.Tests.Wire;

namespace Predastore.Http.Tests.Iam;

/// <summary>Writes a request of any API that changes identities as one line. In JSON, ' stands for ".</summary>
internal static class IdentityRequests
{
    /// <summary>
    /// <c>ACTION NAME=VALUE...</c> for <c>identity/change</c>, the same after <c>iam</c>, <c>mc METHOD CALL [BODY]</c>,
    /// <c>import ITEMS</c>, or <c>AREA/VERB BODY</c>.
    /// </summary>
    public static S3Call Request(this IamDoor door, AccessKey caller, string line)
    {
        S3Call call = line.Replace('\'', '"').Split(' ') switch
        {
            ["mc", var method, var name, .. var body] => door.Door.Mc($"{method} {name}", string.Join(' ', body), caller),
            ["import", var items] => Post("/_/admin/identity/import", $$"""{"replace": true, "items": [{{items}}]}"""),
            ["iam", .. var words] => Post("/", "Action=" + string.Join('&', words)) with
            {
                Service = "iam",
                Headers = [("Content-Type", "application/x-www-form-urlencoded")],
            },
            [var route, var body] when route.Contains('/') => Post($"/_/admin/{route}", body),
            var words => Post("/_/admin/identity/change", JsonSerializer.Serialize(
                new { action = words[0], parameters = IamCast.Form(words[1..]).ToDictionary() })),
        };
        return call with { Key = caller, Headers = [.. call.Headers, .. door.Token(caller)] };

        S3Call Post(string path, string body) => door.Door.Call("POST", path, Encoding.UTF8.GetBytes(body));
    }

    /// <summary>Sends requests that must succeed, with the root key.</summary>
    public static async Task RequireAsync(this IamDoor door, params IEnumerable<string> lines)
    {
        foreach (string line in lines)
        {
            RawAnswer response = await door.Request(WireDoor.Main, line).SendAsync();
            Assert.True(response.Status < 300, $"{line}: {response.Body}");
        }
    }
}
