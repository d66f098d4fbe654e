using System.Collections.Concurrent;
using System.Diagnostics;
using Amazon.S3;
using Predastore.Cluster.Tests.Harness;
using Predastore.Cluster.Tests.Migration;
using Xunit.Abstractions;
using static Predastore.Cluster.Tests.Takeover.MinioContent;

namespace Predastore.Cluster.Tests.Takeover;

/// <summary>Four hosts whose drives are 80 % full, with one bucket and the erasure coding 12+4.</summary>
public sealed class FullClusterSpecs(ITestOutputHelper output)
{
    private const string Bucket = "files";
    private const int LargeBytes = 4 * MiB, SmallBytes = 100_000, NewBytes = 300_000;

    // A metadata replica and the room for its compaction take about 36 MiB of a drive, however small that is.
    private const int DriveMiB = 512;

    [SkippableTheory]
    [MemberData(nameof(ConversionSpecs.Releases), MemberType = typeof(ConversionSpecs))]
    [Trait("Tier", "Long")]
    public async Task Conversion_under_load_should_refuse_no_request(string release)
    {
        using var lab = new TakeoverLab(MinioLayout.FourHosts with { Release = release, DriveMiB = DriveMiB });
        List<(string Key, int Size)> objects = [];
        List<string> expected = [];
        await lab.WithMinioAsync(async (_, old) =>
        {
            await old.PutBucketAsync(Bucket);
            await FillAsync(old, LargeBytes, atOnce: 8, untilShare: 0.64);
            await FillAsync(old, SmallBytes, atOnce: 64, untilShare: 0.80);
            expected = await StoreComparison.DescribeAsync(old, Bucket);
        });

        await lab.StartAsync();
        await lab.PrepareConsentAsync();
        Assert.True((await lab.StatusAsync()).Space is { Fits: false, FitsWithReclaim: true });
        Assert.True((await lab.Hosts.StatusAsync()).Ring is { Data: 12, Parity: 4 });
        Assert.Contains("MinIO's format", await lab.RefusedAsync("disk drain --id 3"));
        await lab.AdminAsync($"migrate reclaim --bucket {Bucket} --yes");

        var watch = Stopwatch.StartNew();
        ConcurrentDictionary<string, int> written = [];
        ConcurrentBag<double> fills = [];
        Task converted = lab.ConvertedAsync(limit: TimeSpan.FromMinutes(15));
        await Task.WhenAll([converted, .. lab.Numbers.Select(LoadAsync)]);
        output.WriteLine($"{objects.Count} objects converted in {watch.Elapsed.TotalSeconds:0} s, beside {fills.Count} uploads "
            + $"and as many downloads; the drives were {fills.Max():P0} full at most, and are {lab.Drives.Fill:P0} full");

        Assert.Empty(lab.Drives.FilesOf(Bucket));
        foreach ((string key, int seed) in written)
            Assert.Equal(Noise(NewBytes, seed), await lab.S3.BytesAsync(Bucket, key));
        List<string> converts = await StoreComparison.DescribeAsync(lab.S3, Bucket);
        StoreComparison.RequireSame(
            expected, converts.FindAll(line => !line.StartsWith($"{Bucket}/new/", StringComparison.Ordinal)));

        // Large and small keys are mixed in the order of the listing.
        async Task FillAsync(AmazonS3Client old, int size, int atOnce, double untilShare)
        {
            while (lab.Drives.Fill < untilShare)
            {
                int[] numbers = [.. Enumerable.Range(objects.Count, atOnce)];
                objects.AddRange(numbers.Select(number => ($"{number * 7919 % 1000}/{number}", size)));
                await SourceObjects.EachAsync(numbers, number => old.PutAsync(Bucket, objects[number].Key, Noise(size, number)));
            }
        }

        // The client repeats no request, so any 507 or 503 fails the test.
        async Task LoadAsync(int host)
        {
            (AmazonS3Client s3, Random random) = (lab.Hosts.OnceClient(host), new Random(host));
            for (int turn = 0; !converted.IsCompleted; turn++)
            {
                string key = $"new/{host}/{turn % 5}";
                await s3.PutAsync(Bucket, key, Noise(NewBytes, written[key] = turn));
                int number = random.Next(objects.Count);
                byte[] read = await s3.BytesAsync(Bucket, objects[number].Key);
                Assert.True(read.AsSpan().SequenceEqual(Noise(objects[number].Size, number)), objects[number].Key);
                fills.Add(lab.Drives.Fill);
            }
        }
    }
}
