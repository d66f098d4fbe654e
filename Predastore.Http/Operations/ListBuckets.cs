using System.Globalization;
using Predastore.Actors.Metadata;
using Predastore.Http.Auth;
using Predastore.Http.Protocol;
using Predastore.Http.Requests;
using Predastore.Http.Requests.Rights;

namespace Predastore.Http.Operations;

/// <summary>GET service: the caller's buckets.</summary>
internal static class ListBuckets
{
    private const int BucketsMax = 10_000;
    private const uint PageMax = 1000;

    public static async Task RunAsync(S3Request request)
    {
        Account account = await Access.CallerAsync(request);
        string? prefix = request.Query("prefix");
        string? region = request.Query("bucket-region");
        string? token = request.Query("continuation-token");
        int? limit = Limit(request);
        bool seesAll = Access.MayUnlessDenied(request, new Subject(new BucketRow { Owner = account.Id }, ""), "s3:ListAllMyBuckets");
        (List<BucketRow> buckets, bool truncated) = await FindAsync(
            request, account.Id, prefix ?? "", bucket => (region is null || bucket.Region == region) && (seesAll || MayEnter(request, bucket)), token ?? "", limit ?? int.MaxValue);
        if (!seesAll && buckets.Count == 0)
            Access.Require(request, new BucketRow { Owner = account.Id });

        // Show regions only if the client asks for a part of the list, as S3 does.
        bool isPart = (prefix ?? region ?? token) is not null || limit is not null;
        await request.WriteAsync(xml =>
        {
            xml.Declaration().Root("ListAllMyBucketsResult");
            Owners.Write(xml, "Owner", account);
            xml.Open("Buckets");
            foreach (BucketRow bucket in buckets)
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
    private static async Task<(List<BucketRow> Buckets, bool Truncated)> FindAsync(
        S3Request request, string owner, string prefix, Func<BucketRow, bool> fits, string after, int limit)
    {
        var found = new List<BucketRow>();
        bool more = true;
        while (more && found.Count <= limit)
        {
            QueryResult page = await request.Store.QueryAsync(
                new Query
                {
                    ListBuckets = new Predastore.Actors.Metadata.ListBuckets
                    {
                        Owner = owner,
                        Prefix = prefix,
                        After = after,
                        Limit = Math.Min(PageMax, (uint)limit - (uint)found.Count + 1),
                    },
                },
                request.Cancel);
            found.AddRange(page.Buckets.Where(fits));
            more = page.Truncated;
            after = page.NextAfter;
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
}
