using System.Buffers.Binary;
using System.IO.Hashing;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;
using Predastore.Cluster.Tests.WholeStore.Model;

namespace Predastore.Cluster.Tests.WholeStore.Client;

/// <summary>The ways in which clients send, checksum and encrypt an object.</summary>
internal static class UploadStyles
{
    public const string Encryption = "x-amz-server-side-encryption";

    public static readonly string[] Checksums = ["crc32", "sha1", "sha256", "sha512"];

    private static readonly byte[] CustomerKey = SHA256.HashData("the customer's key"u8);

    public static string Checksum(string algorithm, ReadOnlySpan<byte> body) => Convert.ToBase64String(algorithm switch
    {
        "crc32" => BitConverter.GetBytes(BinaryPrimitives.ReverseEndianness(Crc32.HashToUInt32(body))),
        _ => CryptographicOperations.HashData(new HashAlgorithmName(algorithm.ToUpperInvariant()), body),
    });

    /// <summary>Asks for one of the values of <see cref="ObjectVersion.Encryption"/>, or with null for the default.</summary>
    public static Request Encrypted(this Request request, string? encryption) => encryption?.Split(' ') switch
    {
        null => request,
        [ObjectVersion.CustomerKey] => request.WithKeyFor(encryption),
        [var kind, var key] => request.With(Encryption, kind).With(Encryption + "-aws-kms-key-id", key),
        _ => request.With(Encryption, encryption),
    };

    /// <summary>Adds the customer's key if an object with this encryption needs it.</summary>
    public static Request WithKeyFor(this Request request, string? encryption, string prefix = Encryption)
        => encryption != ObjectVersion.CustomerKey ? request : request.With(prefix + "-customer-algorithm", "AES256")
            .With(prefix + "-customer-key", Convert.ToBase64String(CustomerKey))
            .With(prefix + "-customer-key-md5", Convert.ToBase64String(MD5.HashData(CustomerKey)));

    public static Request CopyOf(this Request request, string bucket, string key, ObjectVersion source, bool namesVersion)
        => request.With("x-amz-copy-source", $"/{bucket}/{Request.Escape(key)}{(namesVersion ? "?versionId=" + source.Id : "")}")
            .WithKeyFor(source.Encryption, "x-amz-copy-source-server-side-encryption");

    /// <summary>Sends the checksum after the body, as the AWS SDKs do by default.</summary>
    public static Request WithTrailer(this Request request, string algorithm)
    {
        var body = new MemoryStream();
        foreach (byte[] chunk in request.Body.ToArray().Chunk(64 << 10))
            body.Write([.. Encoding.ASCII.GetBytes($"{chunk.Length:x}\r\n"), .. chunk, .. "\r\n"u8]);
        body.Write(Encoding.ASCII.GetBytes($"0\r\nx-amz-checksum-{algorithm}:{Checksum(algorithm, request.Body.Span)}\r\n\r\n"));
        Request framed = request with { Body = body.ToArray(), PayloadHash = "STREAMING-UNSIGNED-PAYLOAD-TRAILER" };
        return framed.With("content-encoding", "aws-chunked").With("x-amz-trailer", $"x-amz-checksum-{algorithm}")
            .With("x-amz-decoded-content-length", request.Body.Length);
    }

    /// <summary>Turns a PUT into the POST of a browser's form.</summary>
    public static Request AsForm(this Request put)
    {
        var signature = new Signature(put.Caller, "s3");
        Request fields = put.With("key", put.Key).With("x-amz-algorithm", Signature.Algorithm).With("x-amz-date", signature.Time)
            .With("x-amz-credential", signature.Credential).With("x-amz-security-token", put.Caller.Token);
        string policy = Convert.ToBase64String(Encoding.UTF8.GetBytes(new JsonObject
        {
            ["expiration"] = $"{DateTime.UtcNow.AddMinutes(15):s}Z",
            ["conditions"] = new JsonArray(
                [.. fields.With("bucket", put.Bucket).Headers.Select(pair => new JsonObject { [pair.Key] = pair.Value })]),
        }.ToJsonString()));
        string boundary = $"{Guid.NewGuid():N}", part = $"--{boundary}\r\nContent-Disposition: form-data; name=";
        string head = string.Concat(fields.With("policy", policy).With("x-amz-signature", signature.Of(policy)).Headers
            .Select(pair => $"{part}\"{pair.Key}\"\r\n\r\n{pair.Value}\r\n")) + $"{part}\"file\"; filename=\"f\"\r\n\r\n";
        byte[] body = [.. Encoding.UTF8.GetBytes(head), .. put.Body.Span, .. Encoding.ASCII.GetBytes($"\r\n--{boundary}--\r\n")];
        return new Request("POST", put.Bucket) { Body = body, Caller = Caller.Anonymous }
            .With("content-type", $"multipart/form-data; boundary={boundary}");
    }
}
