using System.Net;
using Amazon.S3;
using Predastore.Cluster.Tests.Harness;
using Predastore.Cluster.Tests.Migration;

namespace Predastore.Cluster.Tests.Server;

/// <summary>Public ACLs with <c>s3d server</c> as a process, and with a real MinIO.</summary>
public sealed class PublicAccessSpecs : OneServerSpecs
{
    [SkippableFact]
    public async Task Upload_that_is_private_in_MinIO_should_be_private_after_the_migration()
    {
        using OtherStore minio = await OtherStore.MinioAsync();
        using (AmazonS3Client old = minio.Client())
        {
            await old.PutBucketAsync("moved");
            await PublishAsync(old, "moved");
        }

        using HttpClient http = OneServer.Http();
        using HttpResponseMessage atMinio = await http.GetAsync(new Uri($"{minio.Url}/moved/k"));
        Assert.Equal(HttpStatusCode.Forbidden, atMinio.StatusCode);
        _server.Variables["S3D_BUCKETS"] = "moved,native";
        await _server.StartAsync(_server["data"]);
        await AdminAsync("public-access set --acls honour");
        await _server.AddRemoteAsync("old", minio.Url, minio.KeyId, minio.Secret);

        Assert.Contains("ignore public ACLs, as in MinIO (IgnorePublicAcls): moved", await AdminAsync("move start --remote old"));
        await AdminAsync("move cut --remote old");

        using AmazonS3Client s3 = _server.Client();
        await Task.WhenAll(PublishAsync(s3, "moved"), PublishAsync(s3, "native"));
        Assert.Equal(HttpStatusCode.Forbidden, await _server.StatusOfAsync("/moved/k"));
        Assert.Equal(HttpStatusCode.OK, await _server.StatusOfAsync("/native/k"));
        Assert.Matches(
            @"(?s)moved \S+ \S+ private.*native \S+ \S+ public.*ACL of k: READ", await AdminAsync("public-access list"));
        Assert.Contains("public ACL in bucket native", _server.Process.Tail);
    }

    [Fact]
    public async Task Store_setting_should_be_on_at_first_come_from_the_variable_and_survive_a_restore()
    {
        _server.Variables["S3D_BUCKETS"] = "photos";
        await _server.StartAsync(_server["data"]);
        using (AmazonS3Client s3 = _server.Client())
            await PublishAsync(s3, "photos");
        Assert.Equal(HttpStatusCode.Forbidden, await _server.StatusOfAsync("/photos/k"));
        await AdminAsync("public-access set --acls honour");
        Assert.Equal(0, await _server.Process.TerminateAsync());
        _server.Variables["S3D_PUBLIC_ACLS"] = "ignore";
        await _server.StartAsync(_server["data"]);
        Assert.Equal(HttpStatusCode.Forbidden, await _server.StatusOfAsync("/photos/k"));
        await _server.Hosts.ConfirmKeyAsync();
        await AdminAsync("backup --out", _server["backup"]);
        Assert.Equal(0, await _server.Process.TerminateAsync());
        _server.Variables.Remove("S3D_PUBLIC_ACLS");

        string[] restored = [_server["restored"], "--encryption-key-file", _server["data/_predastore/master.key"]];
        CommandResult restore = await S3dProcess.RunAsync(
            ["restore", "--from", _server["backup"], "--accept-loss", "--server", .. restored]);
        Assert.True(restore.ExitCode == 0, restore.Error);
        await _server.StartAsync(restored);

        Assert.Equal(HttpStatusCode.Forbidden, await _server.StatusOfAsync("/photos/k"));
        await AdminAsync("public-access set --acls honour");
        Assert.Equal(HttpStatusCode.OK, await _server.StatusOfAsync("/photos/k"));
    }

    private static async Task PublishAsync(AmazonS3Client s3, string bucket)
        => await s3.PutObjectAsync(
            new() { BucketName = bucket, Key = "k", ContentBody = "x", CannedACL = S3CannedACL.PublicRead });

    private Task<string> AdminAsync(string words, params string[] more)
        => _server.AskAsync(["admin", .. words.Split(' '), .. more]);
}
