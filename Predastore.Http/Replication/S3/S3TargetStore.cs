using System.Net;
using Predastore.Actors.Metadata;
using Predastore.Actors.Remotes;
using Predastore.Actors.Replication;
using Predastore.Actors.Replication.S3;
using Predastore.Http.Outbound;
using Predastore.Http.Protocol;
using Predastore.Http.Remotes;
using Predastore.Http.Settings;
using Predastore.Shards.Crypto;

namespace Predastore.Http.Replication.S3;

/// <summary>
/// The HTTP client for a third-party S3 target. This file reads bucket capabilities and classifies errors. Thread-safe.
/// </summary>
public sealed partial class S3TargetStore : IS3TargetStore
{
    private const int PageEntries = 1000;

    private readonly RemoteStore _reader;
    private readonly S3TargetWriter _writer;

    internal S3TargetStore(RemoteRow row, RemoteSecrets secret, RemoteConnection connection, Func<IPAddress, bool> isRefused)
        => (_reader, _writer) = (new RemoteStore(connection), new S3TargetWriter(row, secret, connection, isRefused));

    private RemoteConnection Connection => _reader.Connection;

    /// <summary>Connects only when the first request is sent.</summary>
    /// <exception cref="ReplicationException">This node cannot unwrap the secret.</exception>
    public static S3TargetStore Open(RemoteRow row, MasterKeys masters, TimeProvider time)
    {
        try
        {
            RemoteSecrets secret = RemoteSecrets.Of(row, masters);
            return new S3TargetStore(
                row, secret, new RemoteConnection(row, secret, time, AddressFilter.IsLinkLocal), AddressFilter.IsLinkLocal);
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
        return CapabilitiesOf(bucket, isPredastore, await Task.WhenAll(calls.Select(one => AskAsync(one, cancel))));
    }

    /// <inheritdoc/>
    public Task<RemotePage> ListAsync(string bucket, string prefix, string after, object? next, CancellationToken cancel)
        => GuardAsync(_reader.ListAsync(bucket, prefix, after, next, PageEntries, cancel));

    /// <inheritdoc/>
    public void Dispose()
    {
        _reader.Dispose();
        _writer.Dispose();
    }

    /// <summary>Parses the responses about versioning, Object Lock, replication and tags, in that order.</summary>
    internal S3TargetBucket CapabilitiesOf(string bucket, bool isPredastore, RemoteResponse[] responses)
    {
        if (responses.FirstOrDefault(response => IsBusy(response) || response.Status == 500) is { } busy)
            throw Unusable(busy, $"read the settings of the bucket {bucket}");

        // A proxy may hide the name of the server. But only a Predastore sends that header, or names a remote in a rule.
        isPredastore |= responses[2][ReplicationDocument.Header] is { Length: > 0 };
        bool namesRemote = responses[2].Document?.All("Rule").Any(rule => rule["Destination"]?.TextOf("Bucket") is { } arn
            && arn.StartsWith("arn:aws:s3:::", StringComparison.Ordinal) && arn.Contains('/')) == true;
        return new S3TargetBucket(
            IsEnabled(responses[0], "Status", "s3:GetBucketVersioning"),
            IsEnabled(responses[1], "ObjectLockEnabled", "s3:GetBucketObjectLockConfiguration"),
            !responses[3].IsUnsupported,
            namesRemote || (isPredastore && (responses[2].Status == 403 || responses[2].Document?["Rule"] is not null)));

        bool IsEnabled(RemoteResponse response, string element, string permission)
            => response.IsOk || response.IsUnsupported || response.Status == 404
                ? response.Document?.TextOf(element) == "Enabled"
                : throw Unusable(response, $"read the settings of the bucket {bucket} ({permission})");
    }

    /// <summary>Classifies an error that concerns only one object.</summary>
    internal S3TargetRefusalException RefusalOf(RemoteResponse response, string what)
    {
        RemoteStoreException described = response.Code.Length > 0 || response.Status == 403
            ? Connection.Refusal(response, what)
            : Connection.Unusable($"does not {what}: {response.Summary}");
        return new S3TargetRefusalException(FaultOf(response), described.Message) { Rejection = ObjectionOf(response) };
    }

    private static bool IsBusy(RemoteResponse response) => response.Status is 408 or 429 or (> 501 and not 507);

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

    private static ReplicationFaultKind FaultOf(RemoteResponse response) => response switch
    {
        { Code: "NoSuchBucket" } => ReplicationFaultKind.NoBucket,
        { Status: 507 } => ReplicationFaultKind.Quota,
        _ when response.Summary.Contains("quota", StringComparison.OrdinalIgnoreCase) => ReplicationFaultKind.Quota,
        _ when response.Code.Contains("KMS", StringComparison.OrdinalIgnoreCase) => ReplicationFaultKind.Key,
        { Code: "RequestTimeTooSkewed" } => ReplicationFaultKind.Clock,
        { Status: 401 or 403 } => ReplicationFaultKind.Denied,
        { Status: 400 or 405 or 411 or 413 or 501 } and not { Code: "RequestTimeout" or "IncompleteBody" or "BadDigest" }
            => ReplicationFaultKind.Unsupported,
        _ => ReplicationFaultKind.Unreachable,
    };

    private static Rejection ObjectionOf(RemoteResponse response) => response switch
    {
        { Status: 412 } or { Code: "ConditionalRequestConflict" or "NoSuchKey" } => Rejection.Condition,
        { Code: "InvalidStorageClass" } => Rejection.StorageClass,
        { Code: "BadDigest" or "InvalidDigest" or "XAmzContentChecksumMismatch" } => Rejection.Digest,
        { Code: "MetadataTooLarge" } => Rejection.MetadataSize,
        { Code: "InvalidTag" } => Rejection.Tag,
        { Code: "InvalidPart" or "EntityTooSmall" } => Rejection.Parts,
        { Status: 400 or 501 } when response.Summary.Contains("x-amz-tagging", StringComparison.OrdinalIgnoreCase)
            => Rejection.Tagging,
        { Code: "InvalidArgument" or "InvalidRequest" or "BadRequest" or "InvalidRedirectLocation" or "UnsupportedArgument" }
            or { Code: "NotImplemented" or "XNotImplemented" or "RequestHeaderSectionTooLarge" } or { Status: 431 or 501 }
            => Rejection.Header,
        _ => Rejection.None,
    };

    private Task<RemoteResponse> AskAsync(RemoteCall call, CancellationToken cancel)
        => GuardAsync(Connection.SendAsync(call, cancel));

    private ReplicationException Unusable(RemoteResponse response, string what)
    {
        if (response.Code == "NoSuchBucket")
        {
            string problem = $"cannot {what}, because it has no such bucket. Create the target bucket";
            return new ReplicationException(ReplicationFaultKind.NoBucket, Connection.Unusable(problem).Message);
        }

        ReplicationFaultKind fault = FaultOf(response);
        if (fault == ReplicationFaultKind.Unsupported)
            fault = ReplicationFaultKind.Unreachable;
        return new ReplicationException(fault, Connection.Refusal(response, what).Message);
    }

    private async Task<RemoteResponse> RequireBucketAsync(string bucket, CancellationToken cancel)
    {
        RemoteResponse response = await AskAsync(RemoteCall.Of(bucket).With("list-type", "2").With("max-keys", "1"), cancel);
        return response is { IsOk: true, Document.Name: RemoteListing.OfObjects }
            ? response
            : throw Unusable(response, $"list the bucket {bucket}");
    }

    // An error concerns only this object if the target can still list the bucket.
    private async Task<Exception> FaultAsync(
        RemoteResponse response, S3TargetObjectName name, string what, CancellationToken cancel)
    {
        what = $"{what} in the bucket {name.Bucket}";
        if (IsBusy(response))
            return Unusable(response, what);
        await RequireBucketAsync(name.Bucket, cancel);
        return RefusalOf(response, what);
    }

    // The target's ids and ETags are stored in the metadata and sent in requests, so they are validated.
    private string Plain(string text) => VersionRules.IsPlain(text, 1024)
        ? text
        : throw new ReplicationException(
            ReplicationFaultKind.Unsupported, Connection.Unusable("returns an id or ETag that is too long or not ASCII").Message);

    private string IdOf(RemoteResponse response)
        => response["x-amz-version-id"] is { Length: > 0 } id ? Plain(id) : VersionId.Null;

    private string EtagOf(string? text) => Plain(ETags.Bare(text ?? ""));
}
