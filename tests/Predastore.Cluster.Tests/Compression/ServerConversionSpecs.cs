using System.Text.Json;
using Amazon.S3;
using Predastore.Actors.Maintenance;
using Predastore.Cluster.Tests.Harness;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Compression;

namespace Predastore.Cluster.Tests.Compression;

public sealed class ServerConversionSpecs : OneServerSpecs
{
    private const int Ranges = 100;

    private readonly RangedObjects _objects = new();

    [Fact]
    public async Task Conversion_should_survive_a_kill_with_the_loss_of_the_metadata_and_wait_for_the_recovery_hold()
    {
        (_server.Variables["MINIO_COMPRESSION_ENABLE"], _server.Variables["MINIO_COMPRESSION_EXTENSIONS"]) = ("off", ".txt");
        using AmazonS3Client before = await StartAsync("2MiB");
        Assert.Contains("warning: MINIO_COMPRESSION_EXTENSIONS has no effect in Predastore; compression", _server.Process.Tail);
        await _objects.PutAsync(before, 12);
        await _objects.CheckAsync(before, Ranges);
        Assert.Contains("Compression is off for all buckets", await TypeAsync("convert --yes", exit: null));
        Assert.Contains("There is no bucket 'typo'", await TypeAsync("set --mode on --bucket typo", exit: null));
        await TypeAsync("set --mode on");
        Assert.Contains("--yes", await TypeAsync("convert", exit: null));
        Assert.Null(await ConversionAsync());
        ConversionEstimate estimate = JsonSerializer.Deserialize(
            await TypeAsync("estimate --json"), CompressionActions.Estimate.Answer)!;
        Assert.Matches("(?s)Estimate.* 13 objects.*metadata-only backups", await TypeAsync("convert --yes --no-wait"));
        await Wait.UntilAsync(
            async () =>
            {
                await _objects.CheckAsync(before, 5);
                return await ConversionAsync() is { Objects: > 1 };
            },
            OneServer.Limit, "converted objects");
        await _server.Process.KillAsync();

        Directory.Delete(_server["data/_predastore/node-1/db"], recursive: true);
        await _server.RunAsync(["restore", "--from-disks", "--server", _server["data"], "--yes"]);
        _server.Variables.Remove("MINIO_COMPRESSION_ENABLE");
        using AmazonS3Client after = await StartAsync("0");
        await _objects.CheckAsync(after, Ranges);
        await TypeAsync("set --mode on");
        await TypeAsync("convert --yes --no-wait");
        await _server.WaitForAsync("status", "paused, because a recovery hold");
        await TypeAsync("cancel");
        ConversionStatus first = (await ConversionAsync())!;
        await _server.TypeAsync("admin recovery resume");
        Assert.Contains(": done", await TypeAsync("convert --yes"));
        ConversionStatus done = (await ConversionAsync())!;
        Assert.Equal(
            (_objects.DataRows, estimate.BytesBefore), (first.Objects + done.Objects, first.BytesBefore + done.BytesBefore));

        // The estimate reads only first blocks, and the middle third of these objects is random.
        Assert.InRange((double)estimate.BytesAfter! / (first.BytesAfter + done.BytesAfter), 0.3, 1);
        await _objects.CheckAsync(after, Ranges);

        await TypeAsync("set --mode off --bucket copies");
        await _server.TypeAsync("admin rewind restore --bucket copies --at 1s --to cloned --yes");
        Assert.Contains("It is off for: cloned, copies", await TypeAsync("status"));
        string audit = await _server.TypeAsync("admin audit --json");
        Assert.All(["StartConversion", "CancelConversion", "MINIO_COMPRESSION_ENABLE"], row => Assert.Contains(row, audit));
    }

    private async Task<AmazonS3Client> StartAsync(string rate)
    {
        await File.WriteAllTextAsync(_server["fast.conf"], "predastore.partitions.tick-interval = 300ms\n"
            + $"predastore.maintenance {{ bytes-per-second-idle = {rate}, bytes-per-second-busy = {rate} }}");
        _server.Variables["S3D_HOCON"] = _server["fast.conf"];
        await _server.StartAsync(_server["data"]);
        return _server.Client();
    }

    private Task<string> TypeAsync(string line, int? exit = 0) => _server.TypeAsync($"admin compression {line}", exit);

    private async Task<ConversionStatus?> ConversionAsync()
        => JsonSerializer.Deserialize(await TypeAsync("status --json"), CompressionActions.Status.Answer)!.Conversion;
}
