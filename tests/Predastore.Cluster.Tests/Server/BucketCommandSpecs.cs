using System.Net;
using Amazon.S3;
using Amazon.S3.Model;
using Predastore.Cluster.Tests.Harness;

namespace Predastore.Cluster.Tests.Server;

public sealed class BucketCommandSpecs : OneServerSpecs
{
    [Fact]
    public async Task Bucket_should_be_created_published_measured_and_restored_with_s3d_alone()
    {
        await File.WriteAllTextAsync(_server["more.toml"], "[backup]\nrepository = 'store'\nevery = '31d'\n");
        await _server.StartAsync(_server["d"], "--config", _server["more.toml"]);
        using AmazonS3Client s3 = _server.Client();

        await CreateAsync(s3);
        await PublishAsync(s3);
        await s3.DeleteObjectAsync("docs", "a+ é/b");
        Assert.Matches(@"a\+ é/\W+0\W+0 B\W+1\W+3 B\W+1", await _server.TypeAsync("bucket usage docs --prefix a+"));
        await RestoreAsync();
    }

    private async Task CreateAsync(AmazonS3Client s3)
    {
        await s3.PutBucketAsync(new PutBucketRequest { BucketName = "other-acl", CannedACL = S3CannedACL.AuthenticatedRead });
        await _server.TypeAsync("bucket create docs other-acl");
        await _server.TypeAsync("bucket create docs --versioning");
        await _server.TypeAsync("bucket create locked locked --object-lock");
        Assert.Contains("exists without Object Lock", await _server.TypeAsync("bucket create docs --object-lock", 6));
        Assert.Contains("\"name\": \"locked\"", await _server.TypeAsync("bucket ls --json"));
        string added = await _server.TypeAsync("admin user add ann --may-write docs/a dcos");
        Assert.Contains("bucket dcos does not exist", added);
        Assert.DoesNotContain("bucket docs", added);
        foreach (string key in (string[])["a+ é/b", "top"])
            await s3.PutObjectAsync(new PutObjectRequest { BucketName = "docs", Key = key, ContentBody = "abc" });
    }

    private async Task PublishAsync(AmazonS3Client s3)
    {
        foreach (string access in (string[])["none", "download", "download", "upload", "public", "none"])
        {
            await _server.TypeAsync($"bucket anonymous docs {access}");
            Assert.Equal(
                access is "download" or "public" ? HttpStatusCode.OK : HttpStatusCode.Forbidden,
                await _server.StatusOfAsync("/docs/top"));
        }

        await s3.PutBucketPolicyAsync("docs", """
            {"Version":"2012-10-17",
             "Statement":[{"Effect":"Deny","Principal":"*","Action":"s3:GetObject","Resource":"arn:aws:s3:::docs/top"}]}
            """);
        Assert.Contains("--replace", await _server.TypeAsync("bucket anonymous docs public", 6));
        await _server.TypeAsync("bucket anonymous docs none --replace");
    }

    private async Task RestoreAsync()
    {
        await _server.WaitForAsync("admin backup status", "The last good backup is from");
        Assert.DoesNotContain("newer snapshot", await _server.TypeAsync("admin backup status"));
        // A backup asks for the status first, and the first status of a busy machine can time out.
        await _server.WaitForAsync("admin backup", "Snapshot 2");
        Assert.Contains("\"number\": 2", await _server.TypeAsync("admin backup list --json"));
        await _server.WaitForAsync("admin backup status", "newer snapshot");

        await _server.TypeAsync($"restore object --from {_server["store"]} --bucket docs --all --to copy --create-bucket");
        Assert.Equal(await _server.TypeAsync("bucket usage docs --json"), await _server.TypeAsync("bucket usage copy --json"));

        Directory.Move(_server["store"], _server["unmounted"]);
        Assert.Contains("finds no repository", await _server.TypeAsync("admin backup", 2));
    }
}
