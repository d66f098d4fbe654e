using Microsoft.AspNetCore.Http;
using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;
using Predastore.Http.Auth;
using Predastore.Http.Protocol;
using Predastore.Http.Requests;
using Predastore.Http.Requests.Encryption;
using Predastore.Http.Requests.Rights;

namespace Predastore.Http.Operations;

/// <summary>
/// A PUT in one Raft round, as in <see cref="QuickWrites"/>, whose body is too large to keep in memory. If the metadata refuses
/// the cached bucket row, the request is authorized again with a fresh one, and its body is read back from the refused shards.
/// So the object always gets the current owner, keys and default encryption, and the client never has to send it twice.
/// </summary>
internal static class StreamedQuickPut
{
    private const int BytesMin = 1 << 20;
    private static readonly bool XOff = Environment.GetEnvironmentVariable("X_NO_STREAMED_QUICK") == "1"; // TEMP

    /// <summary>Writes the object and responds. False means that nothing has changed, and that the body is unread.</summary>
    public static async Task<bool> TryAsync(S3Request request)
    {
        if (XOff) return false; // TEMP
        if (request.Http.Request.ContentLength <= QuickWrites.BodyBytesMax
            || request.Gate.QuickWrites.Known(request) is not { } known || await TryBeginAsync(request, known) is not { } attempt)
            return false;
        using OpenSeal? seal = attempt.Seal;
        long length = attempt.Expected.Length;
        await using VerifiedBody body = BodyHeaders.Open(request.Http.Request, request.Auth, attempt.Expected);
        await using IStagedObject staged = await OpenSeal.StageAsync(request, known.Bucket, body, length, seal);
        try
        {
            await PutObject.CommitAsync(request, known.Bucket, attempt.Put, staged, body, seal);
        }
        catch (S3Exception refusal) when (IsOutdated(refusal.Error))
        {
            request.UndoTrial();
            var version = new VersionRow { Size = (ulong)length, InnerSeal = seal?.OfVersion() };
            await using IObjectReader refused = request.Store.OpenRefused(staged, known.Bucket, version);
            refused.Key = seal?.Key;
            await WriteAgainAsync(request, attempt.Expected, refused, body);
        }

        await request.Empty(StatusCodes.Status200OK);
        return true;
    }

    private static async Task<Attempt?> TryBeginAsync(S3Request request, QueryResult known)
    {
        try
        {
            // A larger body is worth a round that may refuse it early. This also bounds what a revoked key can still send.
            BodyExpectations expected = PutObject.Expect(request, PutObject.BytesMax);
            if (expected.Length is < BytesMin or >= PutObject.EarlyQuotaBytesMin)
                return null;
            DecidedOn basis = await QuickWrites.BeginAsync(request, known);
            Access.Require(request, known.Bucket);
            PutVersion put = await PutObject.PrepareAsync(request, known.Bucket, expected);
            put.DecidedOn = basis;
            return new Attempt(expected, put, await Seals.NewAsync(request, known.Bucket));
        }
        catch (S3Exception)
        {
            request.UndoTrial();
            return null;
        }
    }

    private static bool IsOutdated(S3Error error)
        => error.Code == S3Error.ConditionalRequestConflict.Code || error.Code == S3Error.NoSuchBucket.Code;

    private static async Task WriteAgainAsync(
        S3Request request, BodyExpectations expected, IObjectReader refused, VerifiedBody original)
    {
        BucketRow bucket = await request.Gate.QuickWrites.AskAsync(request);
        Access.Require(request, bucket);
        PutVersion put = await PutObject.PrepareAsync(request, bucket, expected);
        using OpenSeal? seal = await Seals.NewAsync(request, bucket);
        await refused.StartAsync(0, expected.Length, request.Cancel);
        await using var body = new CopyStream(refused, request.Cancel);
        await using IStagedObject staged = await OpenSeal.StageAsync(request, bucket, body, expected.Length, seal);

        // The shards are authenticated, so the digests of the original body still hold.
        await PutObject.CommitAsync(request, bucket, put, staged, original, seal);
    }

    private sealed record Attempt(BodyExpectations Expected, PutVersion Put, OpenSeal? Seal);
}
