using System.Net;
using Predastore.Actors.Metadata;
using Predastore.Actors.Remotes;
using Predastore.Actors.Replication;
using Predastore.Actors.Replication.S3;
using Predastore.Http.Protocol;
using Predastore.Http.Remotes;
using Predastore.Shards.Crypto;

namespace Predastore.Http.Replication.S3;

/// <summary>
/// Another S3 store as the target of replication, over HTTP. This file asks for its buckets and names its faults. Thread-safe.
/// </summary>
public sealed partial class S3TargetStore : IS3TargetStore
{
    private const int PageEntries = 1000;

    private readonly RemoteStore _reader;
    private readonly S3TargetWriter _writer;

    internal S3TargetStore(RemoteRow row, RemoteSecrets secret, RemoteConnection line, Func<IPAddress, bool> isRefused)
        => (_reader, _writer) = (new RemoteStore(line), new S3TargetWriter(row, secret, line, isRefused));

    private RemoteConnection Line => _reader.Line;

    /// <summary>Connects only when it is asked something.</summary>
    /// <exception cref="ReplicationException">This node cannot unwrap the secret.</exception>
    public static S3TargetStore Open(RemoteRow row, MasterKeys masters, TimeProvider time)
    {
        try
        {
            RemoteSecrets secret = RemoteSecrets.Of(row, masters);
            return new S3TargetStore(
                row, secret, new RemoteConnection(row, secret, time, RemoteSockets.IsLinkLocal), RemoteSockets.IsLinkLocal);
        }
        catch (KeyUnwrapException error)
        {
            throw new ReplicationException(
                ReplicationFaultKind.Key, $"This node cannot read the secret of the remote {row.Name}: {error.Message}", error);
        }
    }

    /// <inheritdoc/>
    public async Task<S3TargetBucket> BucketAsync(string bucket, CancellationToken cancel)
    {
        bool isPredastore = (await RequireBucketAsync(bucket, cancel))["Server"] == "Predastore";
        RemoteCall call = RemoteCall.Of(bucket);
        RemoteCall tagging = RemoteCall.Of(bucket, "predastore-probe").With("tagging");
        RemoteCall[] calls = [call.With("versioning"), call.With("object-lock"), call.With("replication"), tagging];
        return StateOf(bucket, isPredastore, await Task.WhenAll(calls.Select(one => AskAsync(one, cancel))));
    }

    /// <inheritdoc/>
    public Task<SourcePage> ListAsync(string bucket, string prefix, string after, object? next, CancellationToken cancel)
        => GuardAsync(_reader.ListAsync(bucket, prefix, after, next, PageEntries, cancel));

    /// <inheritdoc/>
    public void Dispose()
    {
        _reader.Dispose();
        _writer.Dispose();
    }

    /// <summary>Reads the answers about versioning, Object Lock, replication and tags, in that order.</summary>
    internal S3TargetBucket StateOf(string bucket, bool isPredastore, RemoteResponse[] answers)
    {
        if (answers.FirstOrDefault(answer => IsBusy(answer) || answer.Status == 500) is { } busy)
            throw Unusable(busy, $"read the settings of the bucket {bucket}");

        // Only a Predastore names a remote in the destination, also behind a proxy that hides its name.
        bool namesRemote = answers[2].Document?.All("Rule").Any(rule => rule["Destination"]?.TextOf("Bucket") is { } arn
            && arn.StartsWith("arn:aws:s3:::", StringComparison.Ordinal) && arn.Contains('/')) == true;
        return new S3TargetBucket(
            IsEnabled(answers[0], "Status", "s3:GetBucketVersioning"),
            IsEnabled(answers[1], "ObjectLockEnabled", "s3:GetBucketObjectLockConfiguration"),
            !answers[3].IsUnsupported,
            namesRemote || (isPredastore && answers[2].Status == 403));

        bool IsEnabled(RemoteResponse answer, string element, string right)
            => answer.IsOk || answer.IsUnsupported || answer.Status == 404
                ? answer.Document?.TextOf(element) == "Enabled"
                : throw Unusable(answer, $"read the settings of the bucket {bucket} ({right})");
    }

    /// <summary>The fault of one object.</summary>
    internal S3TargetRefusalException RefusalOf(RemoteResponse answer, string what)
    {
        RemoteStoreException told = answer.Code.Length > 0 || answer.Status == 403
            ? Line.Refusal(answer, what)
            : Line.Unusable($"does not {what}: {answer.Words}");
        return new S3TargetRefusalException(FaultOf(answer), told.Message) { Objection = ObjectionOf(answer) };
    }

    private static bool IsBusy(RemoteResponse answer) => answer.Status is 408 or 429 or (> 501 and not 507);

    private static async Task<T> GuardAsync<T>(Task<T> work)
    {
        try
        {
            return await work;
        }
        catch (RemoteStoreException error) when (error.Fault == RemoteStoreFault.Unusable)
        {
            throw new ReplicationException(ReplicationFaultKind.Unreachable, error.Message, error);
        }
        catch (RemoteStoreException error)
        {
            throw new S3TargetRefusalException(ReplicationFaultKind.Unreadable, error.Message, error);
        }
    }

    private static ReplicationFaultKind FaultOf(RemoteResponse answer) => answer switch
    {
        { Code: "NoSuchBucket" } => ReplicationFaultKind.NoBucket,
        { Status: 507 } => ReplicationFaultKind.Quota,
        _ when answer.Words.Contains("quota", StringComparison.OrdinalIgnoreCase) => ReplicationFaultKind.Quota,
        _ when answer.Code.Contains("KMS", StringComparison.OrdinalIgnoreCase) => ReplicationFaultKind.Key,
        { Code: "RequestTimeTooSkewed" } => ReplicationFaultKind.Clock,
        { Status: 401 or 403 } => ReplicationFaultKind.Denied,
        { Status: 400 or 405 or 411 or 413 or 501 } and not { Code: "RequestTimeout" or "IncompleteBody" or "BadDigest" }
            => ReplicationFaultKind.Unsupported,
        _ => ReplicationFaultKind.Unreachable,
    };

    private static Objection ObjectionOf(RemoteResponse answer) => answer switch
    {
        { Code: "InvalidStorageClass" } => Objection.StorageClass,
        { Code: "BadDigest" or "InvalidDigest" or "XAmzContentChecksumMismatch" } => Objection.Digest,
        { Code: "MetadataTooLarge" } => Objection.MetadataSize,
        { Code: "InvalidTag" } => Objection.Tag,
        { Code: "InvalidPart" or "EntityTooSmall" } => Objection.Parts,
        { Status: 400 or 501 } when answer.Words.Contains("x-amz-tagging", StringComparison.OrdinalIgnoreCase)
            => Objection.Tagging,
        { Code: "InvalidArgument" or "InvalidRequest" or "BadRequest" or "InvalidRedirectLocation" or "UnsupportedArgument" }
            or { Code: "NotImplemented" or "XNotImplemented" or "RequestHeaderSectionTooLarge" } or { Status: 431 or 501 }
            => Objection.Header,
        _ => Objection.None,
    };

    private Task<RemoteResponse> AskAsync(RemoteCall call, CancellationToken cancel) => GuardAsync(Line.SendAsync(call, cancel));

    private ReplicationException Unusable(RemoteResponse answer, string what) => answer.Code == "NoSuchBucket"
        ? new(ReplicationFaultKind.NoBucket, Line.Unusable($"cannot {what}, because it has no such bucket. Make the bucket there").Message)
        : new(
            FaultOf(answer) is not ReplicationFaultKind.Unsupported and var fault ? fault : ReplicationFaultKind.Unreachable,
            Line.Refusal(answer, what).Message);

    private async Task<RemoteResponse> RequireBucketAsync(string bucket, CancellationToken cancel)
    {
        RemoteResponse answer = await AskAsync(RemoteCall.Of(bucket).With("list-type", "2").With("max-keys", "1"), cancel);
        return answer is { IsOk: true, Document.Name: RemoteListing.OfObjects }
            ? answer
            : throw Unusable(answer, $"list the bucket {bucket}");
    }

    // A fault is one of this object only if the store still lists the bucket.
    private async Task<Exception> FaultAsync(RemoteResponse answer, S3TargetObjectName name, string what, CancellationToken cancel)
    {
        what = $"{what} in the bucket {name.Bucket}";
        if (IsBusy(answer))
            return Unusable(answer, what);
        await RequireBucketAsync(name.Bucket, cancel);
        return RefusalOf(answer, what);
    }

    // Rows and requests carry the ids and ETags of the store.
    private string Plain(string text) => RemoteListing.IsPlain(text, 1024)
        ? text
        : throw new ReplicationException(
            ReplicationFaultKind.Unsupported, Line.Unusable("gives an id or ETag that is too long, or no ASCII").Message);

    private string IdOf(RemoteResponse answer) => answer["x-amz-version-id"] is { Length: > 0 } id ? Plain(id) : VersionId.Null;

    private string EtagOf(string? text) => Plain(ETags.Bare(text ?? ""));
}
