using System.Security.Cryptography;
using Predastore.Http.Protocol;

namespace Predastore.Http.Requests.Encryption;

/// <summary>
/// The key that a client sends with a request (SSE-C). It is never stored or logged, and it is zeroed when disposed. The text of its header is freed with
/// the request.
/// </summary>
internal sealed class CustomerKey : IDisposable
{
    /// <summary>The headers for the object of the request.</summary>
    public static readonly CustomerKeyHeaders Own = new("x-amz-server-side-encryption-customer-");

    /// <summary>The headers for the source of a copy.</summary>
    public static readonly CustomerKeyHeaders Source = new("x-amz-copy-source-server-side-encryption-customer-");

    private const string Aes256 = "AES256";
    private const int SizeBytes = 32;
    private const string Purpose = "predastore/1/customer-key/";

    private readonly byte[] _bytes = GC.AllocateArray<byte>(SizeBytes, pinned: true);

    private CustomerKey()
    {
    }

    /// <summary>The key bytes; do not copy them.</summary>
    public ReadOnlySpan<byte> Bytes => _bytes;

    /// <summary>Purpose of what this key wraps. The salt is that of the object.</summary>
    public static string PurposeOf(ReadOnlySpan<byte> salt) => Purpose + Convert.ToHexStringLower(salt);

    /// <summary>True if the request has at least one of the three headers.</summary>
    public static bool IsGiven(S3Request request, CustomerKeyHeaders headers)
        => request.Headers.ContainsKey(headers.Algorithm) || request.Headers.ContainsKey(headers.Key) || request.Headers.ContainsKey(headers.Md5);

    /// <summary>Reads the three headers; null if there is none of them. The caller disposes it.</summary>
    /// <param name="request">The request.</param>
    /// <param name="headers">Which headers.</param>
    /// <exception cref="S3Exception">InvalidArgument, InvalidEncryptionAlgorithmError; InvalidRequest if the connection is not encrypted.</exception>
    public static CustomerKey? Read(S3Request request, CustomerKeyHeaders headers)
    {
        if (!IsGiven(request, headers))
            return null;
        if (!request.Http.Request.IsHttps && !request.Gate.AllowsKeysOverHttp)
            throw S3Error.InvalidRequest.Because("Requests specifying Server Side Encryption with Customer provided keys must be made over a secure connection.");
        string algorithm = request.Header(headers.Algorithm) ?? throw Wrong(headers.Algorithm, "must provide a valid encryption algorithm.");
        string text = request.Header(headers.Key) ?? throw Wrong(headers.Key, "must provide an appropriate secret key.");
        string md5 = request.Header(headers.Md5) ?? throw Wrong(headers.Md5, "must provide the client calculated MD5 of the secret key.");
        if (algorithm != Aes256)
            throw new S3Exception(S3Error.InvalidEncryptionAlgorithm);
        var key = new CustomerKey();
        try
        {
            if (!Convert.TryFromBase64String(text, key._bytes, out int count) || count != SizeBytes)
                throw S3Error.InvalidArgument.With("ArgumentName", headers.Key, "The secret key was invalid for the specified algorithm.");
            Span<byte> given = stackalloc byte[MD5.HashSizeInBytes];
            if (!Convert.TryFromBase64String(md5, given, out count) || count != given.Length
                || !CryptographicOperations.FixedTimeEquals(given, MD5.HashData(key._bytes)))
                throw S3Error.InvalidArgument.With("ArgumentName", headers.Md5, "The calculated MD5 hash of the key did not match the hash that was provided.");
            return key;
        }
        catch
        {
            key.Dispose();
            throw;
        }
    }

    /// <inheritdoc/>
    public void Dispose() => CryptographicOperations.ZeroMemory(_bytes);

    private static S3Exception Wrong(string header, string what)
        => S3Error.InvalidArgument.With("ArgumentName", header, $"Requests specifying Server Side Encryption with Customer provided keys {what}");
}

/// <summary>Names of the three headers that bring a key.</summary>
/// <param name="prefix">What they begin with.</param>
internal sealed class CustomerKeyHeaders(string prefix)
{
    public string Algorithm { get; } = prefix + "algorithm";

    public string Key { get; } = prefix + "key";

    public string Md5 { get; } = prefix + "key-MD5";
}
