using System.Diagnostics;
using Amazon.S3;
using Predastore.Cluster.Tests.Chaos;
using Predastore.Cluster.Tests.Harness;
using Predastore.Testing;

namespace Predastore.Cluster.Tests.Hardware;

/// <summary>Hosts 1 to 3 are a cluster with a drive each, and host 4 is a single server with three drives.</summary>
public sealed class SleepingDriveSpecs
{
    private static readonly TimeSpan Quiet = TimeSpan.FromMinutes(10), SettleMax = TimeSpan.FromMinutes(5);
    private static readonly int[] All = [1, 2, 3, 4], Stores = [1, 4];

    [SkippableFact]
    [Trait("Tier", "Long")]
    public async Task Monitored_idle_stores_should_leave_their_drives_alone_for_ten_minutes()
    {
        using var hosts = new ServerHosts();
        using var drives = new Drives(Directory.CreateDirectory(hosts.PathOf("drives")).FullName, "ext4", 6);
        string? why = await drives.MountAsync();
        Skip.If(why is not null, $"It needs root, loop devices and e2fsprogs: {why}");
        Start(4, Enumerable.Range(4, 3).Select(drives.PathOf));
        hosts.Variables[ServerHosts.SecretVariable] = ServerHosts.Secret;
        foreach (int host in All[..3])
            Start(host, All[..3].Select(one => $"http://{hosts.Address(one)}{drives.PathOf(one)}"));
        await hosts.FormedAsync(1, 2, 3);
        await hosts.ReadyAsync(4);
        await Task.WhenAll(Stores.Select(host => WriteAsync(hosts, host)));

        string files = hosts.PathOf("files"), mounts = string.Join(' ', Enumerable.Range(1, 6).Select(drives.PathOf));
        using var http = new HttpClient();
        (string counts, Stopwatch quiet) = ("", Stopwatch.StartNew());
        await Poll.UntilAsync(HasSleptAsync, Quiet + SettleMax, () => $"more than {quiet.Elapsed} without I/O", Quiet / 60);

        await Task.WhenAll(Stores.Select(host => WriteAsync(hosts, host)));
        Assert.NotEqual(counts, await CountsAsync());

        void Start(int host, IEnumerable<string> directories) => hosts.Start(
            host,
            [
                .. directories, "--metadata-dir", hosts.Data(host), "--address", $"{hosts.Address(host)}:9000",
                "--metrics", $"{hosts.Address(host)}:9464",
            ],
            prefix: drives.Enter);

        async Task<string> CountsAsync()
            => string.Join(' ', await Task.WhenAll(Enumerable.Range(1, 6).Select(drives.SectorsAsync)));

        async Task<bool> HasSleptAsync()
        {
            foreach (int host in All)
            {
                await hosts.WaitReadyAsync(host);
                await hosts.StatusAsync(host, status => status.Health is "ok" or "warning");
                await http.GetStringAsync(new Uri($"http://{hosts.Address(host)}:9464/metrics"));
            }

            if (await CountsAsync() != counts)
            {
                // Only now, because the listing may itself read the drives.
                await NetworkNamespace.RunAsync(
                    drives.Enter, $"find {mounts} -ignore_readdir_race -type f > {files} || test -s {files}");
                (counts, quiet) = (await CountsAsync(), Stopwatch.StartNew());
            }

            // Without cached pages, every read of a file reaches its drive.
            await NetworkNamespace.RunAsync(
                drives.Enter, $"while read -r f; do dd if=$f iflag=nocache count=0 status=none || test ! -e $f; done < {files}");
            return quiet.Elapsed >= Quiet;
        }
    }

    private static async Task WriteAsync(ServerHosts hosts, int host)
    {
        using AmazonS3Client s3 = hosts.Client(host);
        for (int key = 0; key < 4; key++)
        {
            using var body = new MemoryStream(Noise.Next(key * 100_000));
            await s3.PutObjectAsync(new() { BucketName = Workload.Bucket, Key = $"{key}", InputStream = body });
        }

        await s3.DeleteObjectAsync(Workload.Bucket, "3");
    }
}
