using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Http.Protocol;
using Predastore.Http.Requests;
using Predastore.Shards;

namespace Predastore.Http.Tests.Server;

/// <summary>A node with 256 MiB, which has 32 MiB for each kind of request.</summary>
public sealed class RequestAdmissionSpecs : IDisposable
{
    private readonly RequestAdmission _admission = new(new MachineLimits(192 << 20, 2, null), divisor: 1);
    private readonly CancellationTokenSource _end = new();

    public void Dispose()
    {
        _end.Cancel();
        _end.Dispose();
    }

    [Fact]
    public async Task Stalled_requests_should_delay_only_their_own_kind()
    {
        Task<RequestMemory?>[] downloads = [.. Enumerable.Range(0, 256).Select(_ => EnterAsync(S3Operation.GetObject))];
        using IDisposable? document = await EnterAsync(S3Operation.DeleteObjects, 1 << 20);

        Assert.False(downloads[^1].IsCompleted);
        Assert.True(EnterAsync(S3Operation.CompleteMultipartUpload, 1 << 20).IsCompletedSuccessfully);
        Assert.NotEqual(0, Admitted(S3Operation.BucketSetting, 160 << 10));
        Assert.NotEqual(0, Admitted(S3Operation.ListObjects));
        Assert.True(EnterAsync(S3Operation.HeadObject).IsCompletedSuccessfully);
        foreach (Task<RequestMemory?> download in downloads)
            (await download)!.Dispose();
    }

    [Theory]
    [InlineData(S3Operation.BucketSetting, 500L, 204)]
    [InlineData(S3Operation.BucketSetting, 160L << 10, 12)]
    [InlineData(S3Operation.BucketSetting, null, 7)]
    [InlineData(S3Operation.PutObjectTagging, long.MaxValue, 7)]
    [InlineData(S3Operation.DeleteObjects, 100L << 10, 34)]
    [InlineData(S3Operation.DeleteObjects, 2L << 20, 1)]
    [InlineData(S3Operation.CompleteMultipartUpload, 4L << 20, 1)]
    public void Document_should_be_charged_by_its_length(S3Operation operation, long? length, int atOnce)
        => Assert.Equal(atOnce, Admitted(operation, length));

    [Theory]
    [InlineData(S3Operation.ListObjectsV2, 1000, 177)]
    [InlineData(S3Operation.ListBuckets, RowMemory.PageBytesMax, 5)]
    public void Listing_should_be_charged_the_largest_page_until_it_has_its_own(S3Operation operation, int pageBytes, int atOnce)
        => Assert.Equal(atOnce, Admitted(operation, then: memory => memory.NotePage(pageBytes)));

    [Theory]
    [InlineData("large", 43)]
    [InlineData("other", 204)]
    public async Task Settings_of_a_bucket_should_be_charged_before_they_are_read_again(string bucket, int atOnce)
    {
        using (RequestMemory first = (await EnterAsync(S3Operation.HeadObject, bucket: "large"))!)
            first.NoteBucket(new() { Name = "large", Documents = { ["lifecycle"] = ByteString.CopyFrom(new byte[200 << 10]) } });

        Assert.Equal(atOnce, Admitted(S3Operation.HeadObject, bucket: bucket));
    }

    [Fact]
    public async Task Correction_after_the_end_of_a_request_should_take_nothing()
    {
        RequestMemory ended = (await EnterAsync(S3Operation.ListObjects))!;
        ended.Dispose();
        ended.NotePage(16 << 20);

        Assert.Equal(7, Admitted(S3Operation.ListObjects));
    }

    [Theory]
    [InlineData(false, 500, 1000)]
    [InlineData(false, 200 << 10, 9)]
    [InlineData(true, 0, 7)]
    public void Call_should_be_charged_for_its_document_and_its_list(bool lists, long length, int atOnce)
        => Assert.Equal(atOnce, Enumerable.Range(0, 1000)
            .TakeWhile(_ => _admission.EnterCallAsync(lists, length, _end.Token).AsTask().IsCompletedSuccessfully).Count());

    private Task<RequestMemory?> EnterAsync(S3Operation operation, long? length = 0, string bucket = "b")
        => _admission.EnterAsync(operation, bucket, length, _end.Token).AsTask();

    // Enters until one has to wait.
    private int Admitted(S3Operation operation, long? length = 0, string bucket = "b", Action<RequestMemory>? then = null)
    {
        for (int count = 0; ; count++)
        {
            if (EnterAsync(operation, length, bucket) is not { IsCompletedSuccessfully: true, Result: { } memory })
                return count;
            then?.Invoke(memory);
        }
    }
}
