using System.Text;
using Predastore.Http.Auth;
using Predastore.Http.Minio.Mc;
using Predastore.Http.Tests.Wire;

namespace Predastore.Http.Tests.Minio;

internal static class McRequests
{
    /// <summary>A request such as <c>GET group?group=a</c>. Single quotes in its body become double.</summary>
    public static S3Call Mc(this WireDoor door, string line, string body = "", AccessKey? caller = null)
    {
        string[] words = line.Split(' ', '?', '&');
        byte[] bytes = Encoding.UTF8.GetBytes(body.Replace('\'', '"'));
        if (words[1] is "add-user" or "add-service-account" or "update-service-account" or "set-remote-target"
            || (words[0] != "GET" && words[1].StartsWith("idp/", StringComparison.Ordinal)))
            bytes = McCipher.Seal((caller ?? WireDoor.Main).Secret, bytes);
        return door.Call(words[0], $"/minio/admin/v3/{words[1]}", bytes) with
        {
            Key = caller ?? WireDoor.Main,
            Query = words[2..],
            Unsigned = [("User-Agent", "madmin-go")],
        };
    }

    /// <summary>Sends a request that must succeed, and returns the body of the response.</summary>
    public static async Task<string> McAsync(this WireDoor door, string line, string body = "")
    {
        RawAnswer answer = await door.Mc(line, body).SendAsync();
        Assert.True(answer.Status is 200 or 204, $"{line}: {answer.Body}");
        return answer.Body;
    }
}
