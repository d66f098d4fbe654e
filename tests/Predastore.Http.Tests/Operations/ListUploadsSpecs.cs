using Amazon.S3.Model;
using Predastore.Http.Tests.Door;
using Predastore.Http.Tests.Wire;

namespace Predastore.Http.Tests.Operations;

public sealed class ListUploadsSpecs : DoorSpecs
{
    [Fact]
    public async Task Uploads_of_one_key_should_be_listed_in_the_order_in_which_they_began()
    {
        string bucket = await _door.BucketAsync();
        var begun = new List<string>();
        for (int i = 0; i < 12; i++)
            begun.Add(await CreateAsync(bucket, "k"));
        await CreateAsync(bucket, "later");
        var listed = new List<string>();
        var asked = new ListMultipartUploadsRequest { BucketName = bucket, Prefix = "k", MaxUploads = 5 };
        ListMultipartUploadsResponse page;
        do
        {
            page = await _s3.ListMultipartUploadsAsync(asked);
            listed.AddRange(page.MultipartUploads.Select(upload => upload.UploadId));
            (asked.KeyMarker, asked.UploadIdMarker) = (page.NextKeyMarker, page.NextUploadIdMarker);
        }
        while (page.IsTruncated == true);
        Assert.Equal(begun, listed);
    }

    // Recorded of Amazon S3: the last upload is named on every page, and the mark of an upload means nothing without that of a key.
    [Fact]
    public async Task Every_page_of_uploads_should_name_its_last_one()
    {
        string bucket = await _door.BucketAsync();
        ListMultipartUploadsResponse none = await _s3.ListMultipartUploadsAsync(bucket);
        Assert.True(string.IsNullOrEmpty(none.NextKeyMarker) && string.IsNullOrEmpty(none.NextUploadIdMarker));
        string a = await CreateAsync(bucket, "a"), b = await CreateAsync(bucket, "b");
        ListMultipartUploadsResponse all = await _s3.ListMultipartUploadsAsync(bucket);
        Assert.Equal((false, "b", b), (all.IsTruncated, all.NextKeyMarker, all.NextUploadIdMarker));
        ListMultipartUploadsResponse alone = await _s3.ListMultipartUploadsAsync(new ListMultipartUploadsRequest { BucketName = bucket, UploadIdMarker = a });
        Assert.Equal(2, alone.MultipartUploads.Count);
        Assert.Equal("InvalidArgument", (await WireDoor.RefusedAsync(() => _s3.ListMultipartUploadsAsync(
            new ListMultipartUploadsRequest { BucketName = bucket, KeyMarker = "a", UploadIdMarker = "nonsense" }))).Code);
    }

    [Fact]
    public async Task Every_page_of_parts_should_name_its_last_one()
    {
        string bucket = await _door.BucketAsync();
        string upload = await CreateAsync(bucket, "k");
        foreach (int number in new[] { 2, 5 })
        {
            await _s3.UploadPartAsync(new UploadPartRequest
            {
                BucketName = bucket, Key = "k", UploadId = upload, PartNumber = number, InputStream = new MemoryStream([1]),
            });
        }

        Assert.Equal((true, 2), await NextAsync(null, 1));
        Assert.Equal((false, 5), await NextAsync("2", 1));

        // Paginators that go on for as long as there is a marker would begin anew with 0.
        Assert.Equal((false, null), await NextAsync("5", 1));

        async Task<(bool?, int?)> NextAsync(string? marker, int parts)
        {
            ListPartsResponse page = await _s3.ListPartsAsync(
                new ListPartsRequest { BucketName = bucket, Key = "k", UploadId = upload, MaxParts = parts, PartNumberMarker = marker });
            return (page.IsTruncated, page.NextPartNumberMarker);
        }
    }

    private async Task<string> CreateAsync(string bucket, string key) => (await _s3.InitiateMultipartUploadAsync(bucket, key)).UploadId;
}
