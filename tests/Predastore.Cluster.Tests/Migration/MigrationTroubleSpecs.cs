using System.Text.Json;
using Amazon.S3;
using Amazon.S3.Model;
using Microsoft.AspNetCore.Http;
using Predastore.Cluster.Tests.Harness;
using Predastore.Http.Admin.Migration;
using Xunit.Abstractions;

namespace Predastore.Cluster.Tests.Migration;

/// <summary>
/// A real MinIO behind a proxy that makes trouble. The administrator is told why, no client gets a 404, and nothing is lost.
/// </summary>
public sealed class MigrationTroubleSpecs(ITestOutputHelper output)
{
    private const string Bucket = "history";

    [SkippableFact]
    [Trait("Tier", "Long")]
    public Task Unusable_store_should_be_named_and_cause_no_404() => RunAsync(200, async (cluster, move, proxy, minio) =>
    {
        using AmazonS3Client old = minio.Client();
        AmazonS3Client here = cluster.OnceClient(2);
        S3ObjectVersion last = (await StoreComparison.ListAsync(old, Bucket)).Last(one => one is { IsLatest: true, Size: > 0 });
        (string Words, Func<HttpContext, Task> Answer)[] troubles =
        [
            ("cannot be reached", context => Task.Run(context.Abort)),
            ("which is not an S3 response", context => Task.FromResult(context.Response.StatusCode = 404)),
            ("failed to list the bucket history: 502", context => Task.FromResult(context.Response.StatusCode = 502)),
            ("is too slow", context => Task.Delay(Timeout.Infinite, context.RequestAborted)),
        ];
        await move.RunAsync("start --no-users --bytes-per-second 1");
        foreach ((string words, Func<HttpContext, Task> answer) in troubles)
        {
            proxy.Before = async context =>
            {
                await answer(context);
                return true;
            };
            await RequireRefusalAsync(words, last.Key, "never written");
        }

        proxy.Before = null;
        await move.EnterAsync(proxy.Url, minio.KeyId, "a wrong secret", "--skip-test");
        await RequireRefusalAsync("rejects the access key minioadmin: 403 SignatureDoesNotMatch", last.Key, "never written");
        await Wait.UntilAsync(
            async () => await cluster.TryStatusAsync() is { } status
                && status.Warns("migration source old is unavailable"),
            TimeSpan.FromSeconds(30), "the status names the old store");
        CommandResult cut = await move.TryAsync("cut");
        Assert.Equal((6, true), (cut.ExitCode, cut.Error.Contains("No bucket was cut over", StringComparison.Ordinal)));
        await move.RunAsync("cut --force");
        await here.WriteAsync(Bucket, "zz new", "a write needs no old store");
        await RequireRefusalAsync("rejects the access key", last.Key, "never written");
        CommandResult wait = await move.TryAsync("finish --wait");
        Assert.Equal(
            (6, true), (wait.ExitCode, wait.Error.Contains("rejects the access key minioadmin", StringComparison.Ordinal)));

        await move.EnterAsync(minio, proxy.Url);
        await move.RunAsync("limit --bytes-per-second none");
        Assert.Empty((await move.FinishAsync()).Lines);
        await here.DeleteObjectAsync(Bucket, "zz new", "null");
        await StoreComparison.RequireSameAsync(old, here, Bucket);

        async Task RequireRefusalAsync(string words, params string[] keys)
        {
            Task[] requests =
                [.. keys.Select(key => here.TextAsync(Bucket, key)), here.ListObjectsV2Async(new() { BucketName = Bucket })];
            foreach (Task request in requests)
                Assert.Equal(503, (int)(await Assert.ThrowsAnyAsync<AmazonS3Exception>(() => request)).StatusCode);
            output.WriteLine(
                (await move.WaitAsync(words, all => all[0].Error?.Contains(words, StringComparison.Ordinal) == true))[0].Error);
        }
    });

    [SkippableFact]
    [Trait("Tier", "Long")]
    public Task Wrong_size_should_block_the_migration_until_repaired() => RunAsync(100, async (cluster, move, proxy, minio) =>
    {
        using AmazonS3Client old = minio.Client();
        await old.WriteAsync(Bucket, "liar", new string('x', 777));
        proxy.Listing = page => Task.FromResult(page.Replace("<Size>777<", "<Size>700<", StringComparison.Ordinal));
        await move.RunAsync("start --no-users");
        await move.WaitAsync("the failure", all => all[0] is { Failing: 1, VersionsLeft: 1 });
        AmazonS3Client here = cluster.OnceClient(2);
        Assert.Equal(503, (int)(await Assert.ThrowsAnyAsync<AmazonS3Exception>(() => here.TextAsync(Bucket, "liar"))).StatusCode);
        await move.RunAsync("cut");
        CommandResult wait = await move.TryAsync("finish --wait");
        output.WriteLine(wait.Output + wait.Error);
        Assert.Equal(6, wait.ExitCode);
        Assert.Matches("history/liar, version null: .* 700 bytes, but responds with 777", wait.Output);

        proxy.Listing = null;
        await move.FinishAsync();
        await StoreComparison.RequireSameAsync(old, here, Bucket);
    });

    [SkippableFact]
    [Trait("Tier", "Long")]
    public Task Changes_during_the_scan_should_all_be_migrated() => RunAsync(2500, async (cluster, move, proxy, minio) =>
    {
        using AmazonS3Client old = minio.Client();
        await old.VersioningAsync(Bucket, VersionStatus.Enabled);
        await SourceObjects.EachAsync(Enumerable.Range(0, 1200), step => old.WriteAsync(Bucket, "0/deep", $"{step}"));
        int pages = 0;

        // After a page was made, its last version goes, and keys before and behind it come.
        proxy.Listing = async page =>
        {
            if (System.Xml.Linq.XElement.Parse(page).Elements().LastOrDefault(one => one.Name.LocalName == "Version") is { } last
                && page.Length > 100_000 && Interlocked.Increment(ref pages) is <= 6 and var number)
            {
                string Text(string name) => last.Element(last.Name.Namespace + name)!.Value;
                await old.DeleteObjectAsync(Bucket, Text("Key"), Text("VersionId"));
                await Task.WhenAll(
                    old.WriteAsync(Bucket, $"!{number}", "before"), old.WriteAsync(Bucket, $"z{number}", "behind"));
            }

            return page;
        };
        await move.RunAsync("start --no-users");
        await move.WaitAsync("the changes", _ => pages > 6);
        await move.RunAsync("cut");
        await move.WaitAsync("all bytes", all => all[0] is { VersionsLeft: 0, Unchecked: 0 });
        await StoreComparison.ListAsync(cluster.Client(), Bucket);
        await old.WriteAsync(Bucket, "late", "after the cut");
        ReportLine line = Assert.Single((await move.FinishAsync()).Lines);
        Assert.Equal(("late write", "late"), (line.Kind, line.Name));
        await StoreComparison.RequireSameAsync(old, cluster.Client(), Bucket);
    });

    [SkippableFact]
    [Trait("Tier", "Long")]
    public Task Start_should_harm_no_bucket_and_the_report_should_be_whole() => RunAsync(10, async (cluster, move, _, minio) =>
    {
        using AmazonS3Client old = minio.Client();
        AmazonS3Client here = cluster.Client();
        await Task.WhenAll(old.PutBucketAsync("sealed"), old.PutBucketAsync("taken"), here.PutBucketAsync("taken"));
        await old.VersioningAsync("taken", VersionStatus.Enabled);
        await here.WriteAsync("taken", "mine", "mine");
        await SourceObjects.EachAsync(Enumerable.Range(0, 1100), key => old.WriteAsync(
            "sealed", $"{key}", "x", put => put.ServerSideEncryptionMethod = ServerSideEncryptionMethod.AWSKMS));
        CommandResult mistyped = await move.TryAsync("start --bucket absent --json");
        MigrationStarted nothing = JsonSerializer.Deserialize(mistyped.Output, MigrationJson.Default.MigrationStarted)!;
        Assert.Equal((6, 1, 0), (mistyped.ExitCode, nothing.Refused.Count, nothing.Imported.Count));
        CommandResult start = await move.TryAsync("start --no-users --bucket history sealed taken absent");
        Assert.Equal(6, start.ExitCode);
        Assert.Matches(
            "(?s)started \\(2\\).*absent cannot be migrated.*NoSuchBucket.*taken cannot be migrated.*already has objects",
            start.Output);
        Assert.Equal(VersionStatus.Off, (await here.GetBucketVersioningAsync("taken")).VersioningConfig.Status);
        Assert.Contains("have not been cut over", (await move.TryAsync("finish")).Error, StringComparison.Ordinal);

        // The cutover sees what has changed since the start.
        await old.VersioningAsync("sealed", VersionStatus.Enabled);
        Assert.Contains("not being migrated: taken.", await move.RunAsync("cut"), StringComparison.Ordinal);
        Assert.Equal(VersionStatus.Enabled, (await here.GetBucketVersioningAsync("sealed")).VersioningConfig.Status);
        Assert.Contains("add --force", (await move.TryAsync("cancel")).Error, StringComparison.Ordinal);
        MigrationReport report = await move.FinishAsync();
        Assert.Equal(Enumerable.Range(0, 1100).Select(key => $"{key}").Order(), report.Lines.Select(line => line.Name).Order());
        Assert.Contains("already started (1)", await move.RunAsync("start --no-users --bucket sealed"), StringComparison.Ordinal);
    });

    private async Task RunAsync(int versions, Func<ServerHosts, MigrationAdministrator, StoreProxy, OtherStore, Task> test)
    {
        using OtherStore minio = await OtherStore.MinioAsync();
        await using StoreProxy proxy = await StoreProxy.StartAsync(minio);
        using (AmazonS3Client old = minio.Client())
            await SourceObjects.HistoryAsync(old, Bucket, versions);
        await ServerHosts.RunAsync(ClusterShape.Three, output, async cluster =>
        {
            var move = new MigrationAdministrator(cluster);
            await move.EnterAsync(minio, proxy.Url);
            await test(cluster, move, proxy, minio);
        });
    }
}
