using System.Globalization;
using System.Numerics;
using Amazon.S3;
using Amazon.S3.Model;
using Microsoft.Extensions.Diagnostics.Metrics.Testing;
using Predastore.Http.Tests.Wire;
using Predastore.Testing;

namespace Predastore.Http.Tests.Server;

/// <summary>What the door counts of its requests.</summary>
public sealed class S3MetricsSpecs : IAsyncLifetime
{
    private static readonly TimeSpan Limit = WaitLimit.Seconds(20);

    private WireDoor _door = null!;

    // The door measures nothing while nobody listens to this one.
    private MetricCollector<long> _requests = null!;

    public async Task InitializeAsync()
    {
        _door = await WireDoor.StartAsync();
        _requests = Collect<long>("requests");
    }

    public async Task DisposeAsync()
    {
        _requests.Dispose();
        await _door.DisposeAsync();
    }

    [Fact]
    public async Task Requests_should_be_counted_by_operation_and_status()
    {
        string bucket = await _door.BucketAsync();

        await _door.AsMain().PutObjectAsync(new PutObjectRequest { BucketName = bucket, Key = "a", ContentBody = "12345" });
        await Assert.ThrowsAnyAsync<AmazonS3Exception>(() => _door.AsMain().GetObjectAsync(bucket, "missing"));

        await _requests.WaitForMeasurementsAsync(3, Limit);
        Assert.Equal(["CreateBucket 200", "PutObject 200", "GetObject 404"], Labels(_requests, "operation", "status"));
    }

    [Fact]
    public async Task Bytes_should_be_those_of_both_bodies()
    {
        const int Size = 300_000;
        string bucket = await _door.BucketAsync();
        using MetricCollector<long> received = Collect<long>("received"), sent = Collect<long>("sent");

        await _door.AsMain().PutObjectAsync(new PutObjectRequest
        {
            BucketName = bucket,
            Key = "a",
            InputStream = new MemoryStream(new byte[Size]),
            UseChunkEncoding = false,
            DisablePayloadSigning = false,
        });
        using GetObjectResponse answer = await _door.AsMain().GetObjectAsync(bucket, "a");
        using var copy = new MemoryStream();
        await answer.ResponseStream.CopyToAsync(copy);

        await sent.WaitForMeasurementsAsync(1, Limit);
        CollectedMeasurement<long> put = Assert.Single(received.GetMeasurementSnapshot());
        CollectedMeasurement<long> get = Assert.Single(sent.GetMeasurementSnapshot());
        Assert.Equal((Size, "PutObject"), (put.Value, put.Tags["operation"]));
        Assert.Equal((Size, "GetObject"), (get.Value, get.Tags["operation"]));
    }

    [Fact]
    public async Task Refusals_should_be_counted_with_error_and_reason()
    {
        using MetricCollector<long> errors = Collect<long>("errors"), rejected = Collect<long>("rejected");
        using var wrong = new AmazonS3Client("AKIAMAIN", "another secret", new AmazonS3Config
        {
            ServiceURL = _door.Url.ToString(),
            AuthenticationRegion = WireDoor.Region,
            ForcePathStyle = true,
            UseHttp = true,
            MaxErrorRetry = 0,
        });

        await Assert.ThrowsAnyAsync<AmazonS3Exception>(() => wrong.ListBucketsAsync());

        await rejected.WaitForMeasurementsAsync(1, Limit);
        Assert.Equal(["Unknown SignatureDoesNotMatch"], Labels(errors, "operation", "error"));
        Assert.Equal(["signature"], Labels(rejected, "reason"));
    }

    [Fact]
    public async Task Duration_should_have_the_class_of_the_status_and_health_checks_should_not_count()
    {
        using MetricCollector<double> durations = Collect<double>("request.duration");
        using MetricCollector<long> active = Collect<long>("active_requests");

        using HttpResponseMessage health = await _door.Http().GetAsync(new Uri("/_/health/live", UriKind.Relative));
        using HttpResponseMessage denied = await _door.Http().GetAsync(new Uri("/bucket/key", UriKind.Relative));

        await durations.WaitForMeasurementsAsync(1, Limit);
        Assert.Equal(["GetObject 4xx"], Labels(durations, "operation", "class"));
        await active.WaitForMeasurementsAsync(4, Limit);
        Assert.Equal(0, active.GetMeasurementSnapshot().Sum(measured => measured.Value));
    }

    private MetricCollector<T> Collect<T>(string name)
        where T : struct, INumber<T> => new(_door.Meters, "Predastore.S3", $"predastore.s3.{name}");

    private static IEnumerable<string> Labels<T>(MetricCollector<T> collector, params string[] names)
        where T : struct, INumber<T> => collector.GetMeasurementSnapshot().Select(measured => string.Join(' ', names.Select(
            name => Convert.ToString(measured.Tags[name], CultureInfo.InvariantCulture))));
}
