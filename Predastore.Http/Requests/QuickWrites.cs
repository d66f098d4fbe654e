using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Predastore.Actors.Metadata;
using Predastore.Http.Protocol;
using Predastore.Http.Requests.Rights;
using Predastore.Shards;
using Predastore.Shards.Caching;

namespace Predastore.Http.Requests;

/// <summary>
/// Lets a DELETE, or a PUT of at most 1 MiB, wait for one quorum round instead of two. The gate decides it on the bucket row and the identities of a write just before. The
/// command names both, and the metadata refuses it if either has changed. After any refusal the request starts again with a fresh row, so no answer
/// rests on an old one. Thread-safe.
/// </summary>
public sealed class QuickWrites(TimeProvider time)
{
    /// <summary>The largest body that stays in memory, to start again. There is room for the framing of aws-chunked.</summary>
    private const int BodyBytesMax = (1 << 20) + 512;

    private static readonly int KeptBytesMax = MachineLimits.Current.Scaled(32 << 20);

    // At least 256 buckets with few settings.
    private const int AnswerBytes = 16 << 10;
    private static readonly int AnswersBytesMax = MachineLimits.Current.Scaled(64 << 20, least: 256 * AnswerBytes);

    // Nothing safe rests on this time. It keeps a node without a quorum from proposing writes whose outcome it cannot learn.
    private static readonly TimeSpan Fresh = TimeSpan.FromSeconds(1);

    private readonly BoundedCache<string, (QueryResult Answer, long At)> _answers = new(AnswersBytesMax);
    private long _keptBytes;

    /// <summary>Asks for the bucket of a request, and keeps the answer for the next ones.</summary>
    internal async Task<BucketRow> AskAsync(S3Request request)
    {
        QueryResult answer = await request.AskForBucketAsync(request.Bucket);
        int bytes = Math.Max(AnswerBytes, RowMemory.DocumentBytes(answer.Bucket));
        _answers.Set(answer.Bucket.Name, (answer, time.GetTimestamp()), bytes);
        return answer.Bucket;
    }

    /// <summary>Deletes and answers. False means that nothing has changed.</summary>
    internal async Task<bool> TryDeleteAsync(S3Request request, Func<S3Request, BucketRow, DecidedOn, Task> delete)
    {
        if (Known(request) is not { } known)
            return false;
        try
        {
            await delete(request, known.Bucket, await BeginAsync(request, known));
            return true;
        }
        catch (S3Exception)
        {
            request.UndoTrial();
            return false;
        }
    }

    /// <summary>Writes the object and answers. False means that nothing has changed, and that the body can be read from its beginning.</summary>
    internal async Task<bool> TryPutAsync(S3Request request, Func<S3Request, BucketRow, DecidedOn, Action, Task> write)
    {
        // Signatures of chunks can be checked only once.
        if (request.Http.Request.ContentLength is not (<= BodyBytesMax and long length) || request.Auth.Chunks is not null
            || Known(request) is not { } known)
            return false;
        KeptBody? body = null;
        try
        {
            if (Interlocked.Add(ref _keptBytes, length) > KeptBytesMax)
                return false;
            DecidedOn basis = await BeginAsync(request, known);
            Access.Require(request, known.Bucket);
            await write(request, known.Bucket, basis, KeepBody);
            return true;
        }
        catch (S3Exception) when (body is not { IsReading: true })
        {
            if (body is not null)
                SetBody(request.Http, await body.ReopenAsync(request.Cancel));
            request.UndoTrial();
            return false;
        }
        finally
        {
            Interlocked.Add(ref _keptBytes, -length);

            if (body is not null)
                await body.DisposeAsync();
        }

        void KeepBody() => SetBody(request.Http, body = new KeptBody(request.Http.Request.Body, (int)length));
    }

    /// <summary>The cached answer for the bucket of a request; null if the request must read the metadata first.</summary>
    private QueryResult? Known(S3Request request)
        => CanStartAgain(request) && _answers.TryGet(request.Bucket, out (QueryResult Answer, long At) known) && time.GetElapsedTime(known.At) <= Fresh
            ? known.Answer
            : null;

    /// <summary>Begins an attempt on a cached answer, and returns what its command must carry.</summary>
    private static async ValueTask<DecidedOn> BeginAsync(S3Request request, QueryResult known)
    {
        request.BeginTrial();
        await request.HeedAsync(known);
        return new DecidedOn { BucketGeneration = known.Bucket.Generation, IdentityIndex = known.IdentityIndex };
    }

    // Headers for a browser cannot be taken back.
    private static bool CanStartAgain(S3Request request)
        => request.Store.FeatureLevel >= Feature.QuickWrites && request.Headers.Origin.Count == 0;

    private static void SetBody(HttpContext http, Stream body)
    {
        http.Request.Body = body;
        http.Features.Set<IRequestBodyPipeFeature>(new RequestBodyPipeFeature(http));
    }
}
