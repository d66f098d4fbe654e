using System.Diagnostics;
using System.Text.RegularExpressions;
using Amazon.S3;
using Amazon.S3.Model;
using Predastore.Cluster.Tests.Chaos;
using Predastore.Cluster.Tests.Harness;
using Predastore.Cluster.Tests.Migration;
using Predastore.Testing;
using Xunit.Abstractions;
using static Predastore.Cluster.Tests.Takeover.MinioContent;

namespace Predastore.Cluster.Tests.Takeover;

/// <summary>The start, the speed and the memory of a takeover on one host with four drives.</summary>
[Collection(Alone.Name)]
public sealed class TakeoverScaleSpecs(ITestOutputHelper output)
{
    private const string Bucket = "files";
    private const int ManyKeys = 200_000, Objects = 32, Parts = 8, PartBytes = 8 * MiB;

    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(15);

    [SkippableTheory]
    [MemberData(nameof(ConversionSpecs.Releases), MemberType = typeof(ConversionSpecs))]
    [Trait("Tier", "Long")]
    public async Task First_download_from_a_huge_directory_should_open_few_files(string release)
    {
        using TakeoverLab lab = await WithKeysAsync(release, ManyKeys);
        string trace = lab.Hosts.PathOf("trace"), key = $"{ManyKeys - 1:0000000}";
        await lab.WithMinioAsync(async (_, old) => Assert.Equal(Noise(1000), await old.BytesAsync(Bucket, key)));

        var watch = Stopwatch.StartNew();
        lab.Launch(1, prefix: ["strace", "-D", "--follow-forks", "--seccomp-bpf", "--trace=open,openat", "--output", trace]);
        await lab.Hosts.WaitReadyAsync(1);
        Assert.Equal(Noise(1000), await lab.S3.BytesAsync(Bucket, key));
        TimeSpan took = watch.Elapsed;
        await lab.Hosts.KillAllAsync();

        var file = new Regex($"\"({Regex.Escape(lab.Hosts.Data(1))}/d./(?!{MinioDrives.Store})[^\"]+)");
        string[] opened = [.. File.ReadLines(trace).Select(line => file.Match(line).Groups[1].Value).Where(path => path != "")];
        int count = Array.FindLastIndex(opened, path => path.Contains(key, StringComparison.Ordinal)) + 1;
        output.WriteLine($"the first download ended after {took.TotalSeconds:0.0} s; it and the start opened {count} files");
        Assert.InRange(took.TotalSeconds, 0, 60);
        Assert.InRange(count, 1, 999);
    }

    // The caches depend on the memory of the machine. With little of it they are full after the smaller number of keys.
    [SkippableFact]
    [Trait("Speed", "Goal")]
    [Trait("Tier", "Long")]
    public async Task Memory_of_a_conversion_should_not_grow_with_the_keys()
    {
        long few = await PeakAsync(ManyKeys / 4), many = await PeakAsync(ManyKeys);

        Assert.InRange(many, 0, few * 5 / 4);

        async Task<long> PeakAsync(int keys)
        {
            using TakeoverLab lab = await WithKeysAsync(MinioLayout.Newest, keys);
            lab.Hosts.Variables["DOTNET_GCTotalPhysicalMemory"] = "10000000";
            var watch = Stopwatch.StartNew();
            await lab.StartAsync();
            await lab.PrepareConsentAsync(Limit);
            await lab.AdminAsync("migrate reclaim --all --yes");
            await lab.ConvertedAsync(limit: Limit);
            Assert.Empty(lab.Drives.FilesOf(Bucket));
            long peak = lab.Hosts[1].ResidentBytesMax;
            output.WriteLine($"{keys} keys: converted in {watch.Elapsed.TotalSeconds:0} s, with {peak / MiB} MiB at most");
            return peak;
        }
    }

    [SkippableFact]
    [Trait("Speed", "Goal")]
    [Trait("Tier", "Long")]
    public async Task Conversion_should_reach_half_the_rate_of_multipart_uploads()
    {
        using var lab = new TakeoverLab(new MinioLayout());
        await lab.WithMinioAsync((_, old) => UploadAsync(old, Bucket));
        await lab.StartLimitedAsync();
        await lab.PrepareConsentAsync();
        double before = await UploadAsync(lab.S3, "before");

        long left = (await lab.StatusAsync()).Buckets.Single().BytesLeft;
        var watch = Stopwatch.StartNew();
        await lab.AdminAsync("migrate reclaim --all --yes");
        await lab.LimitAsync("none");
        await lab.ConvertedAsync(limit: Limit);
        double conversion = left / watch.Elapsed.TotalSeconds / MiB;
        Assert.Empty(lab.Drives.FilesOf(Bucket));

        double after = await UploadAsync(lab.S3, "after"), ratio = 2 * conversion / (before + after);
        string measured = $"{left / MiB} MiB converted at {conversion:0} MiB/s; uploads before and after ran at {before:0} and "
            + $"{after:0} MiB/s; the ratio is {ratio:0.00}";
        output.WriteLine(measured);
        SpeedGoal.Check(ratio >= 0.5, measured);
    }

    private static Task<TakeoverLab> WithKeysAsync(string release, int keys)
        => TakeoverLab.PrepareAsync(new MinioLayout { Release = release }, async lab =>
        {
            await lab.WithMinioAsync(async (_, old) =>
            {
                await old.PutBucketAsync(Bucket);
                await old.PutAsync(Bucket, "sample", Noise(1000));
            });
            await lab.Drives.CloneAsync(lab.Drives.Numbers, $"{Bucket}/sample", $"{Bucket}/", keys);
        });

    // Returns MiB per second. The client computes no hash, so that the server has the cores to itself.
    private static async Task<double> UploadAsync(AmazonS3Client s3, string bucket)
    {
        byte[] bytes = Noise(PartBytes);
        using HttpClient http = OneServer.Http();
        await s3.PutBucketAsync(bucket);
        var watch = Stopwatch.StartNew();
        await Parallel.ForAsync(0, Objects, new ParallelOptions { MaxDegreeOfParallelism = 8 }, async (number, cancel) =>
        {
            string key = $"{number}", id = (await s3.InitiateMultipartUploadAsync(bucket, key, cancel)).UploadId;
            var complete = new CompleteMultipartUploadRequest { BucketName = bucket, Key = key, UploadId = id, PartETags = [] };
            for (int part = 1; part <= Parts; part++)
            {
                string url = await s3.GetPreSignedURLAsync(new GetPreSignedUrlRequest
                {
                    BucketName = bucket,
                    Key = key,
                    UploadId = id,
                    PartNumber = part,
                    Verb = HttpVerb.PUT,
                    Protocol = Protocol.HTTP,
                    Expires = DateTime.UtcNow.AddHours(1),
                });
                using var body = new ByteArrayContent(bytes);
                using HttpResponseMessage response = await http.PutAsync(new Uri(url), body, cancel);
                complete.PartETags.Add(new PartETag(part, response.EnsureSuccessStatusCode().Headers.ETag!.Tag));
            }

            await s3.CompleteMultipartUploadAsync(complete, cancel);
        });
        return Objects * Parts * (PartBytes / MiB) / watch.Elapsed.TotalSeconds;
    }
}
