using Microsoft.Extensions.Logging;
using Predastore.Actors.Hosting;
using Predastore.Actors.Metadata;
using Predastore.Http.Identity;
using Predastore.Shards.Caching;

namespace Predastore.Http.Requests.Rights;

/// <summary>Logs the first public ACL that enters a bucket through this node. Thread-safe.</summary>
internal sealed partial class PublicAclLog(RuleCache rules, ILogger log, TimeProvider time)
{
    private const int BucketsMax = 4096, InMinuteMax = 30;

    private readonly BoundedCache<(ulong Bucket, bool IsIgnored), bool> _logged = new(BucketsMax);
    private readonly BoundedCache<string, bool> _loggedIncoming = new(BucketsMax);
    private readonly LineBudget _budget = new(time, InMinuteMax);

    /// <summary>Looks at a command that succeeded. It goes by the command, so no operation can be forgotten.</summary>
    public void Note(BucketRow? bucket, Command command, string requestId)
    {
        (string? canned, GrantList? grants) = command switch
        {
            { CreateBucket: { } create } => (create.Acl, create.Grants),
            { UpdateBucket: { } update } => (update.Acl, update.Grants),
            { UpdateVersion: { } update } => (update.Acl, update.Grants),
            { CreateUpload.Upload.Attributes: { } upload } => (upload.Acl, upload.Grants),
            { PutVersion.Version.Attributes: { } version } => (version.Acl, version.Grants),
            _ => (null, null),
        };
        Note(bucket, canned, grants, requestId);
    }

    /// <summary>Looks at the ACL of a version that was stored.</summary>
    public void Note(BucketRow? bucket, PutVersion put, string requestId)
        => Note(bucket, put.Version?.Attributes?.Acl, put.Version?.Attributes?.Grants, requestId);

    /// <summary>Notes a public ACL that replication or a restore has stored.</summary>
    public void NoteIncoming(string principal, string bucket)
    {
        if (_loggedIncoming.TryGet(bucket, out _) || !_budget.TryTake(out _))
            return;
        _loggedIncoming.Set(bucket, true);
        LogIncoming(log, bucket, principal);
    }

    private void Note(BucketRow? bucket, string? canned, GrantList? grants, string requestId)
    {
        if (bucket is null || !ObjectAcl.IsPublic(canned ?? "", grants))
            return;

        // A bucket that the budget leaves out is logged at its next public ACL.
        bool isIgnored = rules.Of(bucket).PublicAccess.IgnoresAcls;
        if (_logged.TryGet((bucket.Id, isIgnored), out _) || !_budget.TryTake(out _))
            return;
        _logged.Set((bucket.Id, isIgnored), true);
        if (isIgnored)
            LogIgnored(log, requestId, bucket.Name);
        else
            LogHonoured(log, requestId, bucket.Name);
    }

    [LoggerMessage(10, LogLevel.Warning,
        "Request {Id} set a public ACL in bucket {Bucket}, which gives everybody access. 's3d admin public-access list' shows "
        + "what is public. If that is not intended, run 's3d admin public-access set --acls ignore', with --bucket for only "
        + "this bucket. Further public ACLs in it are not logged")]
    private static partial void LogHonoured(ILogger log, string id, string bucket);

    [LoggerMessage(11, LogLevel.Information,
        "Request {Id} set a public ACL in bucket {Bucket}, which ignores public ACLs. To publish objects, use a bucket policy")]
    private static partial void LogIgnored(ILogger log, string id, string bucket);

    [LoggerMessage(12, LogLevel.Warning,
        "A public ACL has arrived in bucket {Bucket} by {Route}. It gives everybody access, unless the bucket ignores public "
        + "ACLs. 's3d admin public-access list' shows what is public. Further ones in this bucket are not logged")]
    private static partial void LogIncoming(ILogger log, string bucket, string route);
}
