using Amazon.S3;
using Amazon.S3.Model;
using Predastore.Http.Tests.Door;

namespace Predastore.Http.Tests.Operations;

public sealed class ListObjectsSpecs : DoorSpecs
{
    /// <summary>Goes on as SDKs do: behind NextMarker or else behind the last key of the page.</summary>
    [Fact]
    public async Task Pages_that_end_among_deleted_keys_should_lead_on()
    {
        string bucket = await _door.BucketAsync();
        foreach (string key in new[] { "a", "c" })
            await _s3.PutObjectAsync(new PutObjectRequest { BucketName = bucket, Key = key, ContentBody = "x" });

        // As if more deleted keys stood before "a" than the ten queries of one request pass, and many behind it.
        string lastDeleted = new('Z', 10);
        _door.Store.Bend = (query, answer) =>
        {
            if (query.ListVersions is not { After: "" or ['Z', ..] } list)
                return;
            while (answer.Entries.Count > (list.After == lastDeleted ? 1 : 0))
                answer.Entries.RemoveAt(answer.Entries.Count - 1);
            (answer.Truncated, answer.NextAfter) = (true, list.After == lastDeleted ? "b" : list.After + "Z");
        };
        var keys = new List<string>();
        var markers = new List<string?>();
        ListObjectsResponse page;
        do
        {
            page = await _s3.ListObjectsAsync(new ListObjectsRequest { BucketName = bucket, Marker = markers.LastOrDefault() });
            keys.AddRange((page.S3Objects ?? []).Select(one => one.Key));
            markers.Add(page.NextMarker ?? page.S3Objects?.LastOrDefault()?.Key);
        }
        while (page.IsTruncated == true && markers[^1] is not null);

        Assert.Equal(["a", "c"], keys);
        Assert.Equal([lastDeleted, "b"], markers.Take(2));
    }

    [Fact]
    public async Task Page_that_ends_with_a_key_should_need_no_marker()
    {
        string bucket = await _door.BucketAsync();
        foreach (string key in new[] { "a", "b" })
            await _s3.PutObjectAsync(new PutObjectRequest { BucketName = bucket, Key = key, ContentBody = "x" });
        await _s3.PutBucketAclAsync(new PutBucketAclRequest { BucketName = bucket, ACL = S3CannedACL.PublicRead });

        // Not by the SDK: it makes up a marker that is not there.
        string page = await _door.Http().GetStringAsync(new Uri($"/{bucket}?max-keys=1", UriKind.Relative));
        Assert.Contains("<IsTruncated>true</IsTruncated>", page);
        Assert.DoesNotContain("NextMarker", page);
    }
}
