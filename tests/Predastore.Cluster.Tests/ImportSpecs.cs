using System.IO.Compression;
using System.Text;
using Amazon.Runtime;
using Amazon.S3;
using Amazon.S3.Model;
using Predastore.Cluster.Tests.Harness;

namespace Predastore.Cluster.Tests;

/// <summary>Real processes: a team comes from MinIO, and its programs go on with the keys they have.</summary>
[Collection(SharedCluster.Name)]
public sealed class ImportSpecs(SharedCluster shared)
{
    private const string Secret = "the secret that ann had in MinIO";

    private static readonly (string File, string Text)[] Iam =
    [
        ("iam-assets/policies.json", """{"photos":{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":["s3:ListBucket","s3:PutObject","s3:GetObject"],"Resource":["arn:aws:s3:::from-minio/*"]}]}}"""),
        ("iam-assets/users.json", """{"ann":{"secretKey":"SECRET","status":"enabled"}}""".Replace("SECRET", Secret, StringComparison.Ordinal)),
        ("iam-assets/groups.json", """{"dev":{"version":1,"status":"enabled","members":["ann"]}}"""),
        ("iam-assets/svcaccts.json", "{}"), ("iam-assets/user_mappings.json", "{}"), ("iam-assets/stsuser_mappings.json", "{}"),
        ("iam-assets/group_mappings.json", """{"dev":{"version":1,"policy":"photos"}}"""),
    ];

    private static readonly (string File, string Text)[] Buckets =
    [
        ("from-minio/notification.xml", "<NotificationConfiguration></NotificationConfiguration>"),
        ("from-minio/versioning.xml", "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>"),
    ];

    private ServerHosts Cluster => shared.Cluster;

    [Fact]
    public Task Programs_should_go_on_with_their_keys_on_every_node() => Cluster.RunAsync(async () =>
    {
        Assert.Contains("Would be created:", await ImportAsync("--dry-run"), StringComparison.Ordinal);
        Assert.DoesNotContain((await Cluster.Client().ListBucketsAsync()).Buckets ?? [], bucket => bucket.BucketName == "from-minio");

        string made = await ImportAsync();
        foreach (string line in new[] { "policy (1): photos", "group (1): dev", "user (1): ann", "key (1): ann", "bucket (1): from-minio" })
            Assert.Contains(line, made, StringComparison.Ordinal);
        Assert.StartsWith("Already present:", await ImportAsync(), StringComparison.Ordinal);

        foreach (int node in Cluster.Nodes)
        {
            AmazonS3Client ann = Cluster.Client(node, credentials: new BasicAWSCredentials("ann", Secret));
            await ann.PutObjectAsync(new PutObjectRequest { BucketName = "from-minio", Key = $"{node}", ContentBody = "a photo" });
            Assert.Equal(node, (await ann.ListObjectsV2Async(new ListObjectsV2Request { BucketName = "from-minio" })).S3Objects.Count);
            Assert.Equal("AccessDenied", (await Assert.ThrowsAsync<AmazonS3Exception>(() => ann.DeleteObjectAsync("from-minio", "1"))).ErrorCode);
        }
    });

    private Task<string> ImportAsync(params string[] more)
        => Cluster.AdminAsync(1, ["import", "minio", "--iam", Write("iam.zip", Iam), "--buckets", Write("buckets.zip", Buckets), .. more]);

    private string Write(string name, (string File, string Text)[] files)
    {
        using ZipArchive zip = new(File.Create(Cluster.Files[name]), ZipArchiveMode.Create);
        foreach ((string file, string text) in files)
        {
            using Stream to = zip.CreateEntry(file).Open();
            to.Write(Encoding.UTF8.GetBytes(text));
        }

        return Cluster.Files[name];
    }
}
