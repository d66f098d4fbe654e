using System.Text.Json.Nodes;
using Amazon.S3;
using Predastore.Cluster.Tests.Harness;

namespace Predastore.Cluster.Tests.Rewind;

/// <summary><c>s3d admin rewind log</c>, <c>undo</c> and <c>restore</c> against a real server.</summary>
public sealed class RewindUndoSpecs
{
    [Fact]
    [Trait("Tier", "Gate")]
    public async Task Commands_that_the_messages_print_should_bring_back_a_deleted_bucket()
    {
        using var server = new OneServer();
        await server.StartAsync(server["data"]);
        using AmazonS3Client s3 = server.Client();
        var bucket = new SampleBucket(12);
        await bucket.CreateAsync(s3);
        await bucket.DeleteAsync(s3);

        string log = await server.TypeAsync("admin rewind log --bucket photos");
        Assert.Contains("the root user deleted 12 objects", log);
        JsonNode json = JsonNode.Parse(await server.TypeAsync("admin rewind log --bucket photos --limit 5 --json"))!;
        Assert.Equal((5, 12), (json["changes"]!.AsArray().Count, (int)json["incidents"]![0]!["changes"]!));
        Assert.Contains("12 objects to restore", await server.TypeAsync("admin rewind undo --bucket photos --dry-run"));
        Assert.Contains("12 objects restored", await server.TypeAsync($"{log.Split("run: s3d ")[1].Trim()} --yes"));
        await bucket.VerifyAsync(s3);

        await bucket.DeleteAsync(s3);
        Assert.Contains("select an incident", await server.TypeAsync("admin rewind undo --bucket photos --yes", exit: 6));
        Assert.Contains("photos (deleted)", await server.TypeAsync("admin rewind status"));
        Assert.Matches("deleted.*dir3/10", await server.TypeAsync("admin rewind log --bucket photos --changes"));
        string refusal = await server.TypeAsync("admin rewind restore --bucket photos --yes --at 1h", exit: 6);
        Assert.Contains("12 objects restored", await server.TypeAsync($"{refusal.Split("run: s3d ")[1].Trim()} --yes"));
        await bucket.VerifyAsync(s3);

        await s3.PutBucketAsync("docs");
        foreach (string key in (string[])["a/tmp/one", "a/tmp/two"])
        {
            await s3.PutObjectAsync(new() { BucketName = "docs", Key = key, ContentBody = key });
            await s3.DeleteObjectAsync("docs", key);
        }

        const string Undo = "admin rewind undo --bucket docs --dry-run --prefix";
        Assert.Contains("1 object to restore", await server.TypeAsync($"{Undo} a/tmp/o"));
        Assert.Contains("\"a/tmp/\"", await server.TypeAsync($"{Undo} a/ --json"));
        Assert.Contains("matches no key of the incident", await server.TypeAsync($"{Undo} b/", exit: 6));
    }
}
