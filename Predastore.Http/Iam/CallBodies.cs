using Microsoft.AspNetCore.Http;
using Predastore.Actors.Metadata;
using Predastore.Http.Auth;
using Predastore.Http.Identity;

namespace Predastore.Http.Iam;

/// <summary>Reads and writes the bodies of the admin API, MinIO's admin API and IAM.</summary>
internal static class CallBodies
{
    /// <summary>Largest request body, in bytes.</summary>
    public const int BytesMax = 256 << 10;

    /// <summary>Reads a body whose hash is in a signed header, and verifies it.</summary>
    /// <exception cref="IamError">It is too large.</exception>
    public static async Task<byte[]> ReadSignedAsync(HttpRequest request, AuthResult caller)
    {
        if (HttpMethods.IsGet(request.Method) || request.ContentLength == 0
            || (HttpMethods.IsDelete(request.Method) && request.ContentLength is null))
        {
            BodyHeaders.RequireEmpty(caller);
            return [];
        }

        // mc sends a PUT without a body in chunked encoding.
        if (request.ContentLength is null && Convert.ToHexStringLower(caller.PayloadSha256 ?? []) == SigV4.EmptySha256
            && await request.Body.ReadAsync(new byte[1], request.HttpContext.RequestAborted) == 0)
            return [];
        if (request.ContentLength is null or > BytesMax)
            throw IamError.Invalid($"The body must have a Content-Length of at most {BytesMax} bytes.");
        BodyExpectations expected = BodyHeaders.Read(request, caller, ChecksumAlgorithm.ChecksumNone, BytesMax);
        await using VerifiedBody body = BodyHeaders.Open(request, caller, expected);
        return await ReadAsync(request, body);
    }

    /// <exception cref="IamError">It is too large.</exception>
    public static async Task<byte[]> ReadAsync(HttpRequest request, Stream body)
    {
        using var all = new MemoryStream();
        byte[] buffer = new byte[16 << 10];
        while (Math.Max(request.ContentLength ?? 0, all.Length) <= BytesMax)
        {
            int read = await body.ReadAsync(buffer, request.HttpContext.RequestAborted);
            if (read == 0)
                return all.ToArray();
            all.Write(buffer, 0, read);
        }

        throw IamError.Invalid($"The form must have at most {BytesMax} bytes.");
    }

    public static async Task WriteAsync(HttpContext http, ApiResponse response)
    {
        http.Response.StatusCode = response.Status;
        if (response.Body.Length == 0)
            return;
        (http.Response.ContentType, http.Response.ContentLength) = (response.ContentType, response.Body.Length);
        await http.Response.Body.WriteAsync(response.Body, http.RequestAborted);
    }
}
