using System.Text.RegularExpressions;
using Amazon.S3;
using Predastore.Cluster.Tests.Harness;

namespace Predastore.Cluster.Tests.Administrators;

public sealed class AccessReviewSpecs
{
    [Fact]
    public async Task Commands_should_show_who_can_use_a_bucket_and_what_a_user_can_do()
    {
        using var server = new OneServer();
        await server.StartAsync(server["data"]);
        using AmazonS3Client s3 = server.Client();
        await s3.PutBucketAsync("photos");
        await server.TypeAsync("admin group add staff --may-read photos");
        await server.TypeAsync("admin user add ann --group staff --may-write photos/[red]/");

        string bucket = Plain(await server.TypeAsync("admin access bucket photos"));
        string user = Plain(await server.TypeAsync("admin user show ann"));

        Assert.Contains("user ann yes yes only [red]/* only [red]/* no", bucket, StringComparison.Ordinal);
        Assert.Contains("Statement 1 of bucket-rights of group staff allows: read.", bucket, StringComparison.Ordinal);
        Assert.Contains("Policies bucket-rights, bucket-rights (group staff)", user, StringComparison.Ordinal);
        Assert.Contains("photos yes yes only [red]/* only [red]/* no", user, StringComparison.Ordinal);

        static string Plain(string table) => Regex.Replace(table, @"[\s│|]+", " ", RegexOptions.None, TimeSpan.FromSeconds(5));
    }
}
