using System.Globalization;
using System.Net.Sockets;
using System.Text;
using Amazon.S3;
using Amazon.S3.Model;
using Predastore.Cluster.Tests.Chaos;
using Predastore.Cluster.Tests.Clients;
using Predastore.Cluster.Tests.Harness;
using Predastore.Cluster.Tests.Migration;
using Predastore.Testing;
using Xunit.Abstractions;

namespace Predastore.Cluster.Tests.Server;

/// <summary>A server with twelve disks, with much memory and with little.</summary>
public sealed class MachineLimitSpecs(ITestOutputHelper output) : IDisposable
{
    private const int Mib = 1 << 20, ContainerBytes = 256 * Mib;

    private readonly OneServer _server = new();
    private readonly List<TcpClient> _uploads = [];

    public void Dispose()
    {
        _uploads.ForEach(upload => upload.Dispose());
        _server.Dispose();
    }

    [Fact]
    public async Task Five_hundred_slow_uploads_should_run_at_once()
    {
        const int Count = 500, Size = Mib + 4096, First = 520 << 10;
        using AmazonS3Client s3 = await StartAsync(4096L * Mib);
        byte[] body = Noise.Bytes(Size);
        long before = WrittenBytes();
        await BeginUploadsAsync(s3, Count, Size);
        await SendAsync(body.AsMemory(0, First));

        // No upload can end, so this passes only if each has handed its first stripe, of 8+3 cells, to the disks. The first
        // shards stay in the 256 MiB of write buffers, with 160 KiB each. All others are written at once.
        const int Buffered = 256 * Mib / (160 << 10);
        int sent = First;
        await Wait.UntilAsync(
            async () =>
            {
                await SendAsync(body.AsMemory(sent++, 1));
                return WrittenBytes() - before >= ((Count * 11L) - Buffered) * (64 << 10);
            },
            OneServer.Limit, "all uploads write");
        await s3.WriteAsync("files", "other", Noise.Text(Mib));
        await SendAsync(body.AsMemory(sent));

        Assert.All(await Task.WhenAll(_uploads.Select(StatusAsync)), status => Assert.Equal("200", status));
        using GetObjectResponse last = await s3.GetObjectAsync("files", "499");
        Assert.Equal(Content.Name(body), await Content.NameAsync(last.ResponseStream));
    }

    [Fact]
    public async Task Overload_should_get_SlowDown_and_leave_reads_working()
    {
        using AmazonS3Client s3 = await StartAsync(ContainerBytes);
        await s3.WriteAsync("files", "other", "text");
        await BeginUploadsAsync(s3, 600, Mib);
        Task<string>[] statuses = [.. _uploads.Select(StatusAsync)];

        Assert.Equal("503", await await Task.WhenAny(statuses));
        Assert.Equal("text", await s3.TextAsync("files", "other"));

        // The server may close the connection of a refused upload.
        await SendAsync(Noise.Bytes(Mib)).ConfigureAwait(
            ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        Assert.Equal(["200", "503"], (await Task.WhenAll(statuses)).Distinct().Order());
        Assert.DoesNotContain("OutOfMemory", _server.Hosts.LogOf(1));
    }

    [Fact]
    public async Task Stalled_anonymous_forms_should_not_hold_up_signed_uploads()
    {
        using AmazonS3Client s3 = await StartAsync(ContainerBytes);
        for (int form = 0; form < 400; form++)
        {
            await BeginAsync($"POST /files HTTP/1.1\r\nHost: {_server.Host}\r\nContent-Length: {Mib}\r\n"
                + "Content-Type: multipart/form-data; boundary=b\r\n\r\n--b\r\n");
        }

        Assert.Equal("503", await await Task.WhenAny(_uploads.Select(StatusAsync)));
        await s3.WriteAsync("files", "other", "text");
        Assert.Equal("text", await s3.TextAsync("files", "other"));
    }

    [SkippableFact]
    public async Task S5cmd_should_upload_two_gibibytes_into_256_mebibytes_of_memory()
    {
        Skip.IfNot(S3dProcess.IsNative, "the limit applies to the native program; S3D_PROGRAM names it");
        string s5cmd = OtherStore.Program("s5cmd");
        using AmazonS3Client s3 = await StartAsync(ContainerBytes);
        int[] sizes = [.. Enumerable.Repeat(32 << 10, 2048), .. Enumerable.Repeat(Mib, 448), .. Enumerable.Repeat(2 * Mib, 256),
            .. Enumerable.Repeat(256 * Mib, 4)];
        Directory.CreateDirectory(_server["in"]);
        byte[] noise = Noise.Bytes(256 << 10), text = Compressible.Text(Mib, 1);
        foreach ((int index, int size) in sizes.Index())
        {
            using FileStream file = File.Create(_server[$"in/{index}"]);
            file.Write(BitConverter.GetBytes(index));

            // Half of the files compress. The others may be sparse, because the first block decides.
            if (index % 4 < 2)
                file.Write(noise, 0, Math.Min(size, noise.Length));
            while (index % 4 >= 2 && file.Position < size)
                file.Write(text, 0, (int)Math.Min(size - file.Position, text.Length));
            file.SetLength(size);
        }

        await CopyAsync("in/", "s3://files/");
        await CopyAsync("s3://files/*5", "out/");

        output.WriteLine($"peak: {_server.Process.ResidentBytesMax / Mib} MiB");
        Assert.InRange(_server.Process.ResidentBytesMax, 1, ContainerBytes);
        Assert.DoesNotContain("OutOfMemory", _server.Hosts.LogOf(1));
        long stored = 0;
        await foreach (S3Object one in s3.Paginators.ListObjectsV2(new() { BucketName = "files" }).S3Objects)
            stored += one.Size ?? 0;
        Assert.Equal(2048L * Mib, stored);
        await RunAsync("sh", "-ec", "cd in; for name in *5; do cmp $name ../out/$name; done");

        Task CopyAsync(string from, string to)
            => RunAsync(s5cmd, "--log", "error", "--retry-count", "0", "--endpoint-url", _server.Url, "cp", from, to);
    }

    [SkippableTheory]
    [InlineData("--as=4294967296", "LimitAS")]
    [InlineData("--data=1073741824", "LimitDATA")]
    public async Task Low_limit_of_virtual_memory_should_be_refused_at_the_start(string limit, string setting)
    {
        Skip.IfNot(await S3dProcess.CanRunAsync(["prlimit", limit, "true"]), "it needs prlimit");

        CommandResult result = await S3dProcess.RunAsync(
            ["server", _server["data"], "--address", $"{_server.Host}:9000"], _server.Variables, ["prlimit", limit]);

        Assert.Contains(setting, result.Error);
        Assert.False(Directory.Exists(_server["data"]));
    }

    [Fact]
    public async Task Large_settings_and_listings_at_once_should_fit_into_256_mebibytes_of_memory()
    {
        using AmazonS3Client s3 = await StartAsync(ContainerBytes, disks: 1);
        string[] buckets = [.. Enumerable.Range(0, 100).Select(number => $"tenant-{number}")];
        await Task.WhenAll(buckets.Select(bucket => s3.PutBucketAsync(bucket)));
        List<LifecycleRule> rules = [.. Enumerable.Range(0, 1000).Select(number => new LifecycleRule
        {
            Id = $"expire-customer-{number}",
            Status = LifecycleRuleStatus.Enabled,
            Filter = new() { Prefix = $"customers/{number}/tmp/" },
            Expiration = new() { Days = 30 },
        })];

        await AllAsync(bucket => s3.PutLifecycleConfigurationAsync(bucket, new() { Rules = rules }));
        await AllAsync(async _ => Assert.Equal(buckets.Length + 1, (await s3.ListBucketsAsync()).Buckets.Count));
        await AllAsync(bucket => s3.WriteAsync(bucket, "key", "text"));

        Assert.Equal("text", await s3.TextAsync(buckets[0], "key"));
        Assert.DoesNotContain("OutOfMemory", _server.Hosts.LogOf(1));
        output.WriteLine($"peak: {_server.Process.ResidentBytesMax / Mib} MiB");
        Assert.InRange(_server.Process.ResidentBytesMax, 1, S3dProcess.IsNative ? ContainerBytes : long.MaxValue);

        Task AllAsync(Func<string, Task> call) => Task.WhenAll(buckets.Select(async bucket => Assert.True(
            await Record.ExceptionAsync(() => call(bucket)) is null or AmazonS3Exception { ErrorCode: "SlowDown" }, bucket)));
    }

    private static async Task<string> StatusAsync(TcpClient upload)
    {
        using var reader = new StreamReader(upload.GetStream(), leaveOpen: true);
        return (await reader.ReadLineAsync().WaitAsync(OneServer.Limit))?.Split(' ')[1] ?? "closed";
    }

    private async Task RunAsync(string program, params string[] words)
    {
        (int code, string said) = await ClientSpecs.RunAsync(program, words, _server[""], new()
        {
            ["AWS_ACCESS_KEY_ID"] = OneServer.User,
            ["AWS_SECRET_ACCESS_KEY"] = OneServer.Password,
            ["AWS_REGION"] = "us-east-1",
            ["AWS_EC2_METADATA_DISABLED"] = "true",
        });
        Assert.True(code == 0, said + _server.Process.Tail);
    }

    // The runtime derives these two values from the limit of a container.
    private async Task<AmazonS3Client> StartAsync(long memoryBytes, int disks = 12)
    {
        _server.Variables["DOTNET_GCTotalPhysicalMemory"] = $"{memoryBytes:x}";
        _server.Variables["DOTNET_GCHeapHardLimit"] = $"{memoryBytes / 4 * 3:x}";
        _server.Variables["S3D_BUCKETS"] = "files";
        await _server.StartAsync([.. Enumerable.Range(1, disks).Select(disk => _server[$"disk{disk}"])]);
        return _server.Client();
    }

    private async Task BeginUploadsAsync(AmazonS3Client s3, int count, int size)
    {
        for (int key = 0; key < count; key++)
        {
            Uri url = await TlsWire.PresignedAsync(s3, HttpVerb.PUT, "files", $"{key}");
            await BeginAsync($"PUT {url.PathAndQuery} HTTP/1.1\r\nHost: {url.Authority}\r\nContent-Length: {size}\r\n\r\n");
        }
    }

    private ValueTask BeginAsync(string request)
    {
        _uploads.Add(new TcpClient(_server.Host, 9000));
        return _uploads[^1].GetStream().WriteAsync(Encoding.ASCII.GetBytes(request));
    }

    private Task SendAsync(ReadOnlyMemory<byte> bytes)
        => Task.WhenAll(_uploads.Select(async upload => await upload.GetStream().WriteAsync(bytes))).WaitAsync(OneServer.Limit);

    private long WrittenBytes() => long.Parse(
        File.ReadLines($"/proc/{_server.Process.Pid}/io").Single(line => line.StartsWith("wchar", StringComparison.Ordinal))[6..],
        CultureInfo.InvariantCulture);
}
