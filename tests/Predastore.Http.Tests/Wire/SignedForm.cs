using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Predastore.Http.Auth;

namespace Predastore.Http.Tests.Wire;

/// <summary>The form of a browser that uploads one byte, with a policy that allows exactly its fields.</summary>
internal static class SignedForm
{
    /// <param name="call">A POST to the bucket.</param>
    /// <param name="key">Who signs; null for nobody.</param>
    /// <param name="token">Token of his session; null for none.</param>
    /// <param name="fields">Fields besides the signature and the file.</param>
    public static S3Call Of(S3Call call, AccessKey? key, string? token, params (string Name, string Value)[] fields)
    {
        if (key is not null)
        {
            fields =
            [
                .. fields, ("x-amz-algorithm", "AWS4-HMAC-SHA256"), ("x-amz-credential", $"{key.Id}/{call.Scope}"),
                ("x-amz-date", call.Date),
                .. token is null ? [] : new[] { ("x-amz-security-token", token) },
            ];
            IEnumerable<JsonNode> conditions = fields.Append((Name: "bucket", Value: call.Path[1..]))
                .Select(field => new JsonObject { [field.Name] = field.Value });
            var document = new JsonObject { ["expiration"] = "2100-01-01T00:00:00Z",
                ["conditions"] = new JsonArray([.. conditions]) };
            string policy = Convert.ToBase64String(JsonSerializer.SerializeToUtf8Bytes(document));
            byte[] signature = TestSigner.Hmac((call with { Key = key }).SigningKey, policy);
            fields = [.. fields, ("policy", policy), ("x-amz-signature", TestSigner.Hex(signature))];
        }

        string body = string.Concat(fields.Append((Name: "file", Value: "y"))
            .Select(field => $"--b\r\nContent-Disposition: form-data; name=\"{field.Name}\"\r\n\r\n{field.Value}\r\n"));
        return call with
        {
            Key = null, Payload = "UNSIGNED-PAYLOAD", Body = Encoding.UTF8.GetBytes(body + "--b--\r\n"),
            Headers = [("Content-Type", "multipart/form-data; boundary=b")],
        };
    }
}
