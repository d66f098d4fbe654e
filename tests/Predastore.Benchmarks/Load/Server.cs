using System.Globalization;
using System.Security.Cryptography;
using System.Text;

namespace Predastore.Benchmarks.Load;

/// <summary>A store that gets load. Its key and region come from the variables of the AWS tools.</summary>
/// <param name="Name">For the table.</param>
/// <param name="Endpoints">Clients use them in turn.</param>
/// <param name="Pids">Its processes on this machine.</param>
internal sealed record Server(string Name, IReadOnlyList<Uri> Endpoints, IReadOnlyList<int> Pids)
{
    private const string Unsigned = "UNSIGNED-PAYLOAD";
    private const string SignedHeaders = "host;x-amz-content-sha256;x-amz-date";

    public string Key { get; init; } = Variable("AWS_ACCESS_KEY_ID");

    public string Secret { get; init; } = Variable("AWS_SECRET_ACCESS_KEY");

    public string Region { get; } = Variable("AWS_DEFAULT_REGION");

    /// <summary>Path of the bucket of this run.</summary>
    public string Bucket { get; init; } = "/bench-" + Guid.NewGuid().ToString("N")[..12];

    /// <summary>Reads <c>NAME=URL,URL...@PID,PID...</c>.</summary>
    public static Server Parse(string text) => text.Split('=', '@') is [string name, string urls, string pids]
        ? new Server(name, [.. urls.Split(',').Select(url => new Uri(url))], [.. pids.Split(',').Select(pid => int.Parse(pid, CultureInfo.InvariantCulture))])
        : throw new ArgumentException($"'{text}' is not of the form NAME=URL,URL@PID,PID");

    public Uri EndpointOf(int client) => Endpoints[client % Endpoints.Count];

    /// <summary>Signs a request with Signature V4. It can be sent again and again for 15 minutes.</summary>
    /// <param name="target">Path and query, both in canonical form.</param>
    public Request Sign(int client, string method, string target, ReadOnlyMemory<byte> body = default, string service = "s3")
    {
        string time = DateTime.UtcNow.ToString("yyyyMMdd'T'HHmmss'Z'", CultureInfo.InvariantCulture);
        bool isS3 = service == "s3" && !target.StartsWith("/_/", StringComparison.Ordinal);
        string hash = isS3 ? Unsigned : Convert.ToHexStringLower(SHA256.HashData(body.Span));
        string headers = $"host:{EndpointOf(client).Authority}\nx-amz-content-sha256:{hash}\nx-amz-date:{time}\n";
        string[] parts = target.Split('?');
        string canonical = $"{method}\n{parts[0]}\n{parts.ElementAtOrDefault(1)}\n{headers}\n{SignedHeaders}\n{hash}";
        string scope = $"{time[..8]}/{Region}/{service}/aws4_request";
        string toSign = $"AWS4-HMAC-SHA256\n{time}\n{scope}\n{Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(canonical)))}";
        byte[] signature = scope.Split('/').Append(toSign)
            .Aggregate(Encoding.UTF8.GetBytes("AWS4" + Secret), (key, part) => HMACSHA256.HashData(key, Encoding.UTF8.GetBytes(part)));
        string head = $"{method} {target} HTTP/1.1\n{headers}content-length:{body.Length}\n"
            + (service == "s3" ? "" : "content-type:application/x-www-form-urlencoded\n")
            + $"authorization:AWS4-HMAC-SHA256 Credential={Key}/{scope}, SignedHeaders={SignedHeaders}, Signature={Convert.ToHexStringLower(signature)}\n\n";
        return new Request(Encoding.ASCII.GetBytes(head.ReplaceLineEndings("\r\n")), body);
    }

    private static string Variable(string name) => Environment.GetEnvironmentVariable(name) ?? throw new ArgumentException($"{name} is not set");
}

/// <summary>A request of HTTP/1.1 as it is sent.</summary>
internal sealed record Request(byte[] Head, ReadOnlyMemory<byte> Body)
{
    /// <summary>Bytes that the answer must have, if they are known.</summary>
    public long? AnswerBytes { get; init; }

    /// <summary>Adds a Range header, which need not be signed.</summary>
    public Request WithRange(int offset, int bytes) => this with
    {
        Head = [.. Head.AsSpan(..^2), .. Encoding.ASCII.GetBytes($"range:bytes={offset}-{offset + bytes - 1}\r\n\r\n")],
        AnswerBytes = bytes,
    };
}
