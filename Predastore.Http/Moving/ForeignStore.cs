using System.Net;
using Predastore.Actors.Foreign;
using Predastore.Actors.Metadata;
using Predastore.Actors.Moving;
using Predastore.Actors.Replication;
using Predastore.Http.Protocol;
using Predastore.Shards.Crypto;

namespace Predastore.Http.Moving;

/// <summary>
/// Another S3 store as the target of replication, over HTTP. This file asks for its buckets and names its faults. Thread-safe.
/// </summary>
public sealed partial class ForeignStore : IForeignStore
{
    private const int PageEntries = 1000;

    private readonly RemoteStore _reader;
    private readonly ForeignWriter _writer;

    internal ForeignStore(RemoteRow row, RemoteSecrets secret, RemoteLine line, Func<IPAddress, bool> isRefused)
        => (_reader, _writer) = (new RemoteStore(line), new ForeignWriter(row, secret, line, isRefused));

    private RemoteLine Line => _reader.Line;

    /// <summary>Connects only when it is asked something.</summary>
    /// <exception cref="LinkException">This node cannot unwrap the secret.</exception>
    public static ForeignStore Open(RemoteRow row, MasterKeys masters, TimeProvider time)
    {
        try
        {
            RemoteSecrets secret = RemoteSecrets.Of(row, masters);
            return new ForeignStore(
                row, secret, new RemoteLine(row, secret, time, RemoteSockets.IsLinkLocal), RemoteSockets.IsLinkLocal);
        }
        catch (KeyUnwrapException error)
        {
            throw new LinkException(
                LinkFault.Key, $"This node cannot read the secret of the remote {row.Name}: {error.Message}", error);
        }
    }

    /// <inheritdoc/>
    public async Task<ForeignBucket> BucketAsync(string bucket, CancellationToken cancel)
    {
        bool isPredastore = (await RequireBucketAsync(bucket, cancel))["Server"] == "Predastore";
        RemoteCall call = RemoteCall.Of(bucket);
        RemoteCall tagging = RemoteCall.Of(bucket, "predastore-probe").With("tagging");
        RemoteCall[] calls = [call.With("versioning"), call.With("object-lock"), call.With("replication"), tagging];
        return StateOf(bucket, isPredastore, await Task.WhenAll(calls.Select(one => AskAsync(one, cancel))));
    }

    /// <inheritdoc/>
    public Task<OldPage> ListAsync(string bucket, string prefix, string after, object? next, CancellationToken cancel)
        => GuardAsync(_reader.ListAsync(bucket, prefix, after, next, PageEntries, cancel));

    /// <inheritdoc/>
    public void Dispose()
    {
        _reader.Dispose();
        _writer.Dispose();
    }

    /// <summary>Reads the answers about versioning, Object Lock, replication and tags, in that order.</summary>
    internal ForeignBucket StateOf(string bucket, bool isPredastore, RemoteAnswer[] answers)
    {
        if (answers.FirstOrDefault(answer => IsBusy(answer) || answer.Status == 500) is { } busy)
            throw Unusable(busy, $"read the settings of the bucket {bucket}");

        // Only a Predastore names a remote in the destination, also behind a proxy that hides its name.
        bool namesRemote = answers[2].Document?.All("Rule").Any(rule => rule["Destination"]?.TextOf("Bucket") is { } arn
            && arn.StartsWith("arn:aws:s3:::", StringComparison.Ordinal) && arn.Contains('/')) == true;
        return new ForeignBucket(
            IsEnabled(answers[0], "Status", "s3:GetBucketVersioning"),
            IsEnabled(answers[1], "ObjectLockEnabled", "s3:GetBucketObjectLockConfiguration"),
            !answers[3].IsUnsupported,
            namesRemote || (isPredastore && answers[2].Status == 403));

        bool IsEnabled(RemoteAnswer answer, string element, string right)
            => answer.IsOk || answer.IsUnsupported || answer.Status == 404
                ? answer.Document?.TextOf(element) == "Enabled"
                : throw Unusable(answer, $"read the settings of the bucket {bucket} ({right})");
    }

    /// <summary>The fault of one object.</summary>
    internal ForeignRefusalException RefusalOf(RemoteAnswer answer, string what)
    {
        OldStoreException told = answer.Code.Length > 0 || answer.Status == 403
            ? Line.Refusal(answer, what)
            : Line.Unusable($"does not {what}: {answer.Words}");
        return new ForeignRefusalException(FaultOf(answer), told.Message) { Objection = ObjectionOf(answer) };
    }

    private static bool IsBusy(RemoteAnswer answer) => answer.Status is 408 or 429 or (> 501 and not 507);

    private static async Task<T> GuardAsync<T>(Task<T> work)
    {
        try
        {
            return await work;
        }
        catch (OldStoreException error) when (error.Fault == OldStoreFault.Unusable)
        {
            throw new LinkException(LinkFault.Unreachable, error.Message, error);
        }
        catch (OldStoreException error)
        {
            string text = error.Message.Replace("old store", "target", StringComparison.Ordinal);
            throw new ForeignRefusalException(LinkFault.Unreadable, text, error);
        }
    }

    private static LinkFault FaultOf(RemoteAnswer answer) => answer switch
    {
        { Code: "NoSuchBucket" } => LinkFault.NoBucket,
        { Status: 507 } => LinkFault.Quota,
        _ when answer.Words.Contains("quota", StringComparison.OrdinalIgnoreCase) => LinkFault.Quota,
        _ when answer.Code.Contains("KMS", StringComparison.OrdinalIgnoreCase) => LinkFault.Key,
        { Code: "RequestTimeTooSkewed" } => LinkFault.Clock,
        { Status: 401 or 403 } => LinkFault.Denied,
        { Status: 400 or 405 or 411 or 413 or 501 } and not { Code: "RequestTimeout" or "IncompleteBody" or "BadDigest" }
            => LinkFault.Unsupported,
        _ => LinkFault.Unreachable,
    };

    private static Objection ObjectionOf(RemoteAnswer answer) => answer switch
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

    private Task<RemoteAnswer> AskAsync(RemoteCall call, CancellationToken cancel) => GuardAsync(Line.SendAsync(call, cancel));

    private LinkException Unusable(RemoteAnswer answer, string what) => answer.Code == "NoSuchBucket"
        ? new(LinkFault.NoBucket, Line.Unusable($"cannot {what}, because it has no such bucket. Make the bucket there").Message)
        : new(
            FaultOf(answer) is not LinkFault.Unsupported and var fault ? fault : LinkFault.Unreachable,
            Line.Refusal(answer, what).Message);

    private async Task<RemoteAnswer> RequireBucketAsync(string bucket, CancellationToken cancel)
    {
        RemoteAnswer answer = await AskAsync(RemoteCall.Of(bucket).With("list-type", "2").With("max-keys", "1"), cancel);
        return answer is { IsOk: true, Document.Name: RemoteListing.OfObjects }
            ? answer
            : throw Unusable(answer, $"list the bucket {bucket}");
    }

    // A fault is one of this object only if the store still lists the bucket.
    private async Task<Exception> FaultAsync(RemoteAnswer answer, ForeignName name, string what, CancellationToken cancel)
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
        : throw new LinkException(
            LinkFault.Unsupported, Line.Unusable("gives an id or ETag that is too long, or no ASCII").Message);

    private string IdOf(RemoteAnswer answer) => answer["x-amz-version-id"] is { Length: > 0 } id ? Plain(id) : VersionId.Null;

    private string EtagOf(string? text) => Plain(ETags.Bare(text ?? ""));
}
