using System.Net;
using System.Xml.Linq;
using Amazon.S3;
using Amazon.S3.Model;
using Microsoft.Extensions.Time.Testing;
using Predastore.Actors.Metadata;
using Predastore.Http.Requests;
using Predastore.Http.Tests.Wire;

namespace Predastore.Http.Tests.Operations;

/// <summary>Copies whose bytes move for longer than clients wait for a byte.</summary>
public sealed class LongAnswerSpecs : IAsyncLifetime
{
    private readonly FakeTimeProvider _time = new(DateTimeOffset.UtcNow);
    private readonly TaskCompletionSource _reached = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _moved = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private WireDoor _door = null!;
    private AmazonS3Client _s3 = null!;

    public async Task InitializeAsync()
    {
        _door = await WireDoor.StartAsync(time: _time);
        _s3 = _door.AsMain();
    }

    public async Task DisposeAsync()
    {
        _moved.TrySetResult();
        await _door.DisposeAsync();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Copy_that_takes_long_should_begin_its_answer_before_it_is_done(bool part)
    {
        using HttpResponseMessage response = await BeginAsync(part);
        Assert.Equal((HttpStatusCode.OK, "application/xml"), (response.StatusCode, response.Content.Headers.ContentType!.MediaType));
        _moved.SetResult();
        XElement document = XDocument.Parse(await response.Content.ReadAsStringAsync()).Root!;
        Assert.Equal(part ? "CopyPartResult" : "CopyObjectResult", document.Name.LocalName);
        Assert.Contains(document.Elements(), element => element.Name.LocalName == "ETag");
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Copy_that_fails_late_should_say_so_in_the_answer_it_has_begun(bool part)
    {
        using HttpResponseMessage response = await BeginAsync(part);
        _moved.SetException(new StoreException(StoreFailure.Unavailable, "no shards"));
        XElement document = XDocument.Parse(await response.Content.ReadAsStringAsync()).Root!;
        Assert.Equal(("Error", "SlowDown"), (document.Name.LocalName, document.Element("Code")?.Value));
    }

    [Fact]
    public async Task Copy_that_opens_its_source_late_should_leave_the_headers_that_have_gone_out()
    {
        string bucket = await SourceAsync();
        var everybody = new CORSRule { AllowedMethods = ["PUT"], AllowedOrigins = ["*"] };
        await _s3.PutCORSConfigurationAsync(new PutCORSConfigurationRequest { BucketName = bucket, Configuration = new CORSConfiguration { Rules = [everybody] } });
        int opened = 0;
        _door.Store.BeforeOpen = _ => ++opened == 2 ? HoldAsync() : Task.CompletedTask;
        using HttpResponseMessage response = await BeginAsync(bucket, null, ("x-amz-checksum-algorithm", "SHA256"));
        Assert.Contains("Origin", response.Headers.Vary);
        _moved.SetResult();
        Assert.Equal("CopyObjectResult", XDocument.Parse(await response.Content.ReadAsStringAsync()).Root!.Name.LocalName);
    }

    [Fact]
    public async Task Copy_that_fails_soon_should_have_the_status_of_its_error()
    {
        string bucket = await SourceAsync();
        _door.Store.BeforeCommand = () => throw new StoreException(StoreFailure.Unavailable, "no leader");
        Assert.Equal(
            ("SlowDown", HttpStatusCode.ServiceUnavailable),
            await WireDoor.RefusedAsync(() => _s3.CopyObjectAsync(bucket, "from", bucket, "to")));
    }

    /// <summary>The head of the answer to a copy that is held up.</summary>
    private async Task<HttpResponseMessage> BeginAsync(bool part)
    {
        string bucket = await SourceAsync();
        string? upload = part ? (await _s3.InitiateMultipartUploadAsync(bucket, "to")).UploadId : null;
        _door.Store.BeforeBody = _ => HoldAsync();
        _door.Store.BeforeCommand = HoldAsync;
        return await BeginAsync(bucket, upload);
    }

    private async Task<HttpResponseMessage> BeginAsync(string bucket, string? upload, params (string Name, string Value)[] more)
    {
        (string Name, string Value)[] headers = [("x-amz-copy-source", $"{bucket}/from"), .. more];
        var url = new GetPreSignedUrlRequest
        {
            BucketName = bucket,
            Key = "to",
            Verb = HttpVerb.PUT,
            Protocol = Amazon.S3.Protocol.HTTP,
            Expires = DateTime.UtcNow.AddMinutes(5),
        };
        if (upload is not null)
            (url.UploadId, url.PartNumber) = (upload, 1);
        foreach ((string name, string value) in headers)
            url.Headers[name] = value;
        using var request = new HttpRequestMessage(HttpMethod.Put, _s3.GetPreSignedURL(url));
        foreach ((string name, string value) in headers)
            request.Headers.Add(name, value);
        Task<HttpResponseMessage> answer = _door.Http().SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
        await Task.WhenAny(_reached.Task, answer);
        await Waiting.UntilAsync(
            () =>
            {
                _time.Advance(LongAnswer.Silence);
                return answer.IsCompleted;
            },
            "the head of an answer while the bytes move");
        return await answer;
    }

    private async Task<string> SourceAsync()
    {
        string bucket = await _door.BucketAsync();
        await _s3.PutObjectAsync(new PutObjectRequest { BucketName = bucket, Key = "from", ContentBody = "body" });
        return bucket;
    }

    private Task HoldAsync()
    {
        _reached.TrySetResult();
        return _moved.Task;
    }
}
