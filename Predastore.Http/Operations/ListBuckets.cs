using System.Globalization;
using Predastore.Actors.Metadata;
using Predastore.Http.Auth;
using Predastore.Http.Protocol;
using Predastore.Http.Requests;
using Predastore.Http.Requests.Rights;
using BucketQuery = Predastore.Actors.Metadata.ListBuckets;

namespace Predastore.Http.Operations;

/// <summary>GET service: the caller's buckets.</summary>
internal static class ListBuckets
{
    private const int BucketsMax = 10_000, ListedBytes = 200;
    private const uint PageMax = 1000;

    public static async Task RunAsync(S3Request request)
    {
        Account account = await Access.CallerAsync(request);
        string? prefix = request.Query("prefix");
        string? region = request.Query("bucket-region");
        string? token = request.Query("continuation-token");
        int? limit = Limit(request);
        bool seesAll = Access.MayUnlessDenied(request, new Subject(new BucketRow { Owner = account.Id }, ""), "s3:ListAllMyBuckets");

        // Only the policy of a bucket can tell whether a caller without that right may see it.
        var query = new BucketQuery { Owner = account.Id, Prefix = prefix ?? "", After = token ?? "", Brief = seesAll };
        (List<Listed> buckets, bool truncated) = await FindAsync(
            request, query, bucket => (region is null || bucket.Region == region) && (seesAll || MayEnter(request, bucket)),
            limit ?? int.MaxValue);
        request.Memory?.NotePage(buckets.Count * ListedBytes);
        if (!seesAll && buckets.Count == 0)
            Access.Require(request, new BucketRow { Owner = account.Id });

        // Show regions only if the client asks for a part of the list, as S3 does.
        bool isPart = (prefix ?? region ?? token) is not null || limit is not null;
        await request.WriteAsync(xml =>
        {
            xml.Declaration().Root("ListAllMyBucketsResult");
            Owners.Write(xml, "Owner", account);
            xml.Open("Buckets");
            foreach (Listed bucket in buckets)
            {
                xml.Open("Bucket").Element("Name", bucket.Name).Time("CreationDate", bucket.CreatedMs)
                    .Element("BucketRegion", isPart ? bucket.Region : null).Close();
            }

            xml.Close().Element("ContinuationToken", truncated ? buckets[^1].Name : null).Element("Prefix", prefix).Close();
        });
    }

    // A user without s3:ListAllMyBuckets sees the buckets that he can work with.
    private static bool MayEnter(S3Request request, BucketRow bucket)
        => Access.May(request, new Subject(bucket, ""), "s3:ListBucket") || Access.May(request, new Subject(bucket, ""), "s3:GetBucketLocation");

    // Read one bucket more than requested, to know whether more follow. Buckets that do not fit do not count.
    private static async Task<(List<Listed> Buckets, bool Truncated)> FindAsync(
        S3Request request, BucketQuery query, Func<BucketRow, bool> fits, int limit)
    {
        var found = new List<Listed>();
        bool more = true;
        while (more && found.Count <= limit)
        {
            query.Limit = Math.Min(PageMax, (uint)limit - (uint)found.Count + 1);
            QueryResult page = await request.Store.QueryAsync(new Query { ListBuckets = query.Clone() }, request.Cancel);
            found.AddRange(page.Buckets.Where(fits).Select(bucket => new Listed(bucket.Name, bucket.CreatedMs, bucket.Region)));
            (more, query.After) = (page.Truncated, page.NextAfter);
        }

        bool truncated = found.Count > limit;
        return (truncated ? found[..limit] : found, truncated);
    }

    private static int? Limit(S3Request request)
    {
        if (request.Query("max-buckets") is not { } text)
            return null;
        return int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out int asked) && asked is >= 1 and <= BucketsMax
            ? asked
            : throw S3Error.InvalidArgument.With("ArgumentName", "max-buckets", $"Argument max-buckets must be an integer between 1 and {BucketsMax}");
    }

    private sealed record Listed(string Name, long CreatedMs, string Region);
}
