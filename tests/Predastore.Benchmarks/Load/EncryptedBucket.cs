using System.Diagnostics.CodeAnalysis;
using System.Security.Cryptography;
using System.Text;

namespace Predastore.Benchmarks.Load;

/// <summary>
/// Makes another store do the work that Predastore does: it encrypts each object, and computes its MD5. MinIO does both with
/// SSE-S3. With SSE-KMS it returns a random ETag, which saves a fifth of its CPU time.
/// </summary>
[SuppressMessage("Security", "CA5351", Justification = "S3 defines the ETag as an MD5.")]
internal static class EncryptedBucket
{
    private const int ProbeBytes = 2 << 20;

    private static ReadOnlySpan<byte> Configuration => """
        <ServerSideEncryptionConfiguration><Rule><ApplyServerSideEncryptionByDefault><SSEAlgorithm>AES256</SSEAlgorithm>
        </ApplyServerSideEncryptionByDefault></Rule></ServerSideEncryptionConfiguration>
        """u8;

    /// <summary>Makes SSE-S3 the default of the server's bucket, and checks an upload to each endpoint.</summary>
    /// <exception cref="IOException">An upload was not encrypted with SSE-S3, or its ETag is not its MD5.</exception>
    public static void Configure(Server server, string? caFile)
    {
        byte[] body = RandomNumberGenerator.GetBytes(ProbeBytes);
        string[] expected = ["x-amz-server-side-encryption: AES256", $"etag: \"{Convert.ToHexStringLower(MD5.HashData(body))}\""];
        for (int client = 0; client < server.Endpoints.Count; client++)
        {
            using var connection = new Connection(server.EndpointOf(client), caFile);
            connection.Send(server.Sign(client, "PUT", $"{server.Bucket}?encryption=", Configuration.ToArray()));
            var headers = new StringBuilder();
            connection.Send(server.Sign(client, "PUT", $"{server.Bucket}/probe", body), headers: headers);
            if (expected.FirstOrDefault(line => !$"{headers}".Contains(line, StringComparison.OrdinalIgnoreCase)) is { } missing)
                throw new IOException($"{server.Name} does other work than Predastore: its response lacks {missing}\n{headers}");
        }
    }
}
