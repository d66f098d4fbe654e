using Microsoft.AspNetCore.Http;
using Predastore.Actors.Metadata;
using Predastore.Http.Admin.Exposure;
using Predastore.Http.Policies;
using Predastore.Http.Protocol;
using Predastore.Http.Requests;
using Predastore.Http.Requests.Rights;

namespace Predastore.Http.Console;

/// <summary>The public access to buckets of the caller's account, with only the details that S3 would give the caller.</summary>
internal sealed class VisibleExposure(Gate gate, PolicyPrincipal caller, HttpContext http) : IRequestKeys
{
    private const int BucketsMax = 10, VersionsInList = 1000, VersionsOfOne = 20_000;

    public KeyValues Find(ConditionKey key) => GeneralFacts.Find(key, http, gate.Time, gate.Region);

    /// <exception cref="S3Exception">The question names too many buckets.</exception>
    public async Task<ExposureAnswer[]> OfAsync(ExposureQuestion asked, CancellationToken cancel)
    {
        if (asked.Buckets.Count > (asked.Deep ? 1 : BucketsMax))
            throw S3Error.InvalidRequest.Because(
                $"A console query can list at most {BucketsMax} buckets, and a deep scan only one.");
        if (asked.After is { } after && !(asked.Deep && asked.Buckets.Contains(after.Bucket) && after.SoFar is { Scanned: >= 0 }))
            throw S3Error.InvalidRequest.Because("To continue a deep scan, set after to the unchanged value of next.");
        var scanner = new AclScanner(gate, asked.Deep ? VersionsOfOne + (asked.After?.SoFar?.Scanned ?? 0) : VersionsInList);
        List<ExposureAnswer> answers = [];
        foreach (string name in asked.Buckets.Where(name => ResourceName.IsValidBucket(name ?? "")))
        {
            QueryResult found = await AclScanner.QueryAsync(
                gate, new Query { GetBucket = new GetBucket { Name = name } }, cancel);
            if (found.Bucket is not { } bucket || bucket.Owner != caller.Account)
                continue;
            bool scans = PublicAclSettings.IgnoredBy(gate, bucket) is null && May(bucket, "s3:ListBucket")
                && May(bucket, "s3:ListBucketVersions") && May(bucket, "s3:GetObjectAcl", onAllObjects: true)
                && May(bucket, "s3:GetObjectVersionAcl", onAllObjects: true);
            ScanCursor? scan = scans ? await scanner.ScanAsync(bucket, asked.After, cancel) : null;
            BucketExposure exposure = Of(scan?.SoFar);
            bool isPrivateSoFar = scan?.SoFar is { Complete: false } soFar
                && Of(soFar with { Complete = true }).Access == BucketExposure.Private;
            answers.Add(new ExposureAnswer(name, exposure.Access, exposure.Reasons, isPrivateSoFar ? scan : null));

            BucketExposure Of(ObjectAclScan? objects) => Exposures.Of(gate, bucket, objects, action => May(bucket, action));
        }

        return [.. answers];
    }

    private bool May(BucketRow bucket, string action, bool onAllObjects = false) => BucketDecision.Decide(
        caller, new Subject(bucket, "") { IsPrefix = onAllObjects }, gate.Rules.Of(bucket), action, this, out _).IsAllowed;
}
