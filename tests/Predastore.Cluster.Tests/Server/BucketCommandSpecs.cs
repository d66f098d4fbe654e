using System.Net;
using System.Text.RegularExpressions;
using Amazon.S3;
using Amazon.S3.Model;
using Predastore.Cluster.Tests.Harness;

namespace Predastore.Cluster.Tests.Server;

public sealed class BucketCommandSpecs : OneServerSpecs
{
    [Fact]
    public async Task Bucket_should_be_created_published_measured_and_restored_with_s3d_alone()
    {
        _server.Hosts.PutOnOtherDrive("store");
        await File.WriteAllTextAsync(_server["more.toml"], "[backup]\nrepository = 'store'\nevery = '31d'\n");
        await _server.StartAsync(_server["d"], "--config", _server["more.toml"]);
        await _server.Hosts.ConfirmKeyAsync();
        using AmazonS3Client s3 = _server.Client();

        await CreateAsync(s3);
        await PublishAsync(s3);
        await s3.DeleteObjectAsync("docs", "a+ é/b");
        Assert.Matches(@"a\+ é/\W+0\W+0 B\W+1\W+3 B\W+1", await _server.TypeAsync("bucket usage docs --prefix a+"));
        await DescribeAsync(s3);
        await LimitAsync();
        await RestoreAsync();
    }

    private async Task DescribeAsync(AmazonS3Client s3)
    {
        await _server.TypeAsync("admin quota set --bucket docs --objects 4");
        await s3.PutBucketTaggingAsync("docs", [new Tag { Key = "team", Value = "a" }]);
        await s3.PutLifecycleConfigurationAsync("docs", new LifecycleConfiguration
        {
            Rules = [new() { Status = "Disabled", Filter = new(), Expiration = new() { Days = 1 } }],
        });

        // A new store counts its usage in its first seconds.
        await _server.WaitForAsync("bucket info docs --json", "\"counting\": false");
        string info = Regex.Replace(await _server.TypeAsync("bucket info docs"), " +", " ");

        Assert.All(
            ["Objects 2", "Size 6 B", "Quota 50 % of 4 objects", "Versioning enabled", "Object Lock none", "Tags team=a",
                "Lifecycle 1 rule, 1 disabled", "Region us-east-1", "Notifications none", "Bucket policy none"],
            line => Assert.Contains($"\n{line}\n", info));
        Assert.Contains("\"object-lock\": \"enabled, without", await _server.TypeAsync("bucket info locked --json"));
        Assert.Contains("NoSuchBucket", await _server.TypeAsync("bucket info missing", 6));
    }

    // No mc has attached these policies of MinIO.
    private async Task LimitAsync()
    {
        Assert.Contains("s3:GetObject", await _server.TypeAsync("admin policy show readonly"));
        Assert.DoesNotContain("readonly", await _server.TypeAsync("admin policy list"));
        await File.WriteAllTextAsync(_server["bob"], "a-long-secret");
        string set = $"admin user set bob --id bob-key --secret-file {_server["bob"]} --policy";
        string[] info = ["bucket", "info", "docs", "--endpoint", _server.Url];
        Dictionary<string, string> bob = new() { ["S3D_ROOT_USER"] = "bob-key", ["S3D_ROOT_PASSWORD"] = "a-long-secret" };

        await _server.TypeAsync($"{set} readonly readonly");
        Assert.Matches(@"quota +\(access denied\)\nRegion +us-east-1\nVersioning +\(access", await InfoAsync());
        await _server.TypeAsync($"{set} readwrite");
        Assert.Matches("Versioning +enabled", await InfoAsync());
        await _server.TypeAsync("admin user disable bob");
        Assert.Matches(@"bob\W+Inactive", await _server.TypeAsync("admin user list"));
        Assert.StartsWith("s3d: access denied", await InfoAsync());
        await _server.TypeAsync("admin user enable bob");
        Assert.Matches("Versioning +enabled", await InfoAsync());

        string inline = await _server.TypeAsync("admin policy show bucket-rights --user ann");
        await File.WriteAllTextAsync(_server["policy.json"], inline);
        await _server.TypeAsync($"admin policy set copy --file {_server["policy.json"]}");
        Assert.Equal(inline, await _server.TypeAsync("admin policy show copy"));
        Assert.Contains("The policy missing", await _server.TypeAsync("admin policy show missing", 6));

        async Task<string> InfoAsync()
        {
            CommandResult result = await S3dProcess.RunAsync(info, bob);
            return result.Output + result.Error;
        }
    }

    private async Task CreateAsync(AmazonS3Client s3)
    {
        await s3.PutBucketAsync(new PutBucketRequest { BucketName = "other-acl", CannedACL = S3CannedACL.AuthenticatedRead });
        await _server.TypeAsync("bucket create docs other-acl");
        await _server.TypeAsync("bucket create docs --versioning");
        await _server.TypeAsync("bucket create locked locked --object-lock");
        Assert.Contains("exists without Object Lock", await _server.TypeAsync("bucket create docs --object-lock", 6));
        Assert.Contains("\"name\": \"locked\"", await _server.TypeAsync("bucket ls --json"));
        string added = await _server.TypeAsync("admin user add ann --may-write docs/a/ dcos");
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

        File.Delete(_server["store"]);
        Assert.Contains("finds no repository", await _server.TypeAsync("admin backup", 2));
    }
}
