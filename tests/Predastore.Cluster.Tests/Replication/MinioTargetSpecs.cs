using System.Text.Json;
using Amazon.S3;
using Amazon.S3.Model;
using Predastore.Cluster.Tests.Harness;
using Predastore.Cluster.Tests.Migration;
using Predastore.Cluster.Tests.Sites;
using Predastore.Http.Admin.Replication;

namespace Predastore.Cluster.Tests.Replication;

/// <summary>One real server replicates to a real MinIO, which drops leading slashes and is stricter about attributes.</summary>
public sealed class MinioTargetSpecs : OneServerSpecs
{
    [SkippableFact]
    public async Task Minio_should_get_the_bytes_and_the_encryption_and_no_aliasing_key()
    {
        using OtherStore minio = await OtherStore.MinioAsync();
        await _server.StartAsync(_server["d"]);
        using AmazonS3Client here = _server.Client(), there = minio.Client();
        await _server.AddRemoteAsync("minio", minio.Url, minio.KeyId, minio.Secret, "--deletes --allow 123456789012:*");
        await ReplicateAsync(here, there, "plain", hasVersions: false);
        await ReplicateAsync(here, there, "history", hasVersions: true);

        // The SDK cannot sign a key with a leading slash.
        using HttpClient anonymous = OneServer.Http();
        await here.PutBucketPolicyAsync("plain", """
            {"Statement":{"Effect":"Allow","Principal":"*","Action":["s3:PutObject","s3:DeleteObject"],
             "Resource":"arn:aws:s3:::plain/*"}}
            """);

        // The aliasing key comes second for "a", and first for "b".
        foreach (string[] keys in (string[][])[["a", "/b"], ["/a", "b"]])
        {
            foreach (string key in keys)
                await SendAsync(anonymous, HttpMethod.Put, key, $"bytes of {key}");
            await SettleAsync("plain");
        }

        OutgoingReplication plain = await SettleAsync("plain");
        Assert.Equal(["/a", "/b"], plain.Failures.Select(failed => failed.Key).Order(StringComparer.Ordinal));
        Assert.All(plain.Failures, one => Assert.Contains("under a different key", one.Error!.Text, StringComparison.Ordinal));
        await SendAsync(anonymous, HttpMethod.Delete, "/a", "");
        await SendAsync(anonymous, HttpMethod.Delete, "/b", "");
        await SettleAsync("plain", failed: 0);
        Assert.Equal(("bytes of a", "bytes of b"), (await there.TextAsync("plain", "a"), await there.TextAsync("plain", "b")));

        await here.WriteAsync("history", "large", "1", put => put.Metadata["m"] = new string('v', 1950));
        await here.WriteAsync("history", "larger", "1", put => put.Metadata["m"] = new string('v', 2040));
        await here.WriteAsync("history", "tagged", "1", put => put.TagSet =
            [new() { Key = "city", Value = "Köln" }, new() { Key = "fine", Value = "1" }]);
        await here.WriteAsync("history", "sse", "1", put => put.ServerSideEncryptionMethod = "AES256");
        await here.InPartsAsync("history", "sse-parts", [1, 2], begin => begin.ServerSideEncryptionMethod = "AES256");
        await here.CopyObjectAsync("history", "sse", "history", "ordinary-copy");
        await here.WriteAsync("history", "folder/", "");
        await here.DeleteObjectAsync("history", "folder/");
        await here.WriteAsync("history", "folder/", "");
        await SettleAsync("history", failed: 0);
        await _server.TypeAsync("admin replication verify --bucket history --deep --wait");

        Assert.Equal(1950, (await there.GetObjectMetadataAsync("history", "large")).Metadata["m"].Length);
        GetObjectTaggingResponse tags = await there.GetObjectTaggingAsync(new() { BucketName = "history", Key = "tagged" });
        Assert.Equal("fine", Assert.Single(tags.Tagging).Key);
        OutgoingReplication history = await SettleAsync("history", failed: 0);
        Assert.True(history.Compared is { Mended: 0, Left: 0 }, $"{history.Compared}");
        Assert.Equal(
            ["larger metadata:m", "tagged tag:city"],
            history.DegradedVersions.SelectMany(one => one.Dropped.Select(name => $"{one.Key} {name}")));
        Assert.Contains(": tag:city", await _server.TypeAsync("admin replication status"), StringComparison.Ordinal);

        var aes = new ServerSideEncryptionByDefault { ServerSideEncryptionAlgorithm = "AES256" };
        var rule = new ServerSideEncryptionRule { ServerSideEncryptionByDefault = aes };
        await here.PutBucketEncryptionAsync(
            new() { BucketName = "history", ServerSideEncryptionConfiguration = new() { ServerSideEncryptionRules = [rule] } });
        await here.WriteAsync("history", "by-default", "1");
        await SettleAsync("history", failed: 0);
        foreach (string key in (string[])["sse", "sse-parts", "by-default", "large", "ordinary-copy"])
        {
            string? method = (await there.GetObjectMetadataAsync("history", key)).ServerSideEncryptionMethod?.Value;
            Assert.Equal((key, key is not ("large" or "ordinary-copy")), (key, method == "AES256"));
        }
    }

    private static async Task ReplicateAsync(AmazonS3Client here, AmazonS3Client there, string bucket, bool hasVersions)
    {
        foreach (AmazonS3Client s3 in (AmazonS3Client[])[here, there])
        {
            await s3.PutBucketAsync(bucket);
            if (hasVersions)
                await s3.VersioningAsync(bucket, VersionStatus.Enabled);
        }

        await TwoSites.RuleAsync(here, bucket, "minio");
    }

    private async Task SendAsync(HttpClient http, HttpMethod method, string key, string text)
    {
        using var request = new HttpRequestMessage(method, $"{_server.Url}/plain/{key}") { Content = new StringContent(text) };
        using HttpResponseMessage response = await http.SendAsync(request);
        response.EnsureSuccessStatusCode();
    }

    // Waits until every version has arrived or failed.
    private async Task<OutgoingReplication> SettleAsync(string bucket, long? failed = null)
    {
        OutgoingReplication? line = null;
        await Wait.UntilAsync(
            async () =>
            {
                string json = await _server.TypeAsync($"admin replication status --bucket {bucket} --json", exit: null);
                line = JsonSerializer.Deserialize(json, ReplicationActions.Status.Answer)!.Outgoing[0];
                return line.Waiting == (failed ?? line.Failed) && line.CompleteUntil is not null;
            },
            OneServer.Limit, $"the versions of {bucket} are sent");
        return line!;
    }
}
