using Amazon.S3;
using Predastore.Cluster.Tests.Harness;
using Predastore.Cluster.Tests.Migration;
using Xunit.Abstractions;

namespace Predastore.Cluster.Tests.WebConsole;

/// <summary>The Health page of a server that has taken over the four drives of a real MinIO.</summary>
[Collection(HostInterfaces.Name)]
public sealed class TakeoverTourSpecs(ITestOutputHelper output) : OneServerSpecs
{
    [SkippableFact]
    public async Task Console_should_show_the_space_the_drives_and_the_way_back_of_a_takeover()
    {
        Tour.RequireBrowser();
        string drives = _server["drive{1...4}"];
        using (OtherStore minio = await OtherStore.MinioAsync(drives, kms: false))
        {
            using AmazonS3Client old = minio.Client();
            foreach (string bucket in (string[])["photos", "logs"])
            {
                await old.PutBucketAsync(bucket);
                await SourceObjects.EachAsync(
                    Enumerable.Range(0, 3), key => old.WriteAsync(bucket, $"{key}", new string('x', 1024)));
            }
        }

        await _server.StartAsync(drives, "--import-minio");
        File.Copy(_server["drive1/_predastore/master.key"], _server["saved.key"]);
        await _server.TypeAsync($"admin master-key confirm-saved --file {_server["saved.key"]}");

        await Tour.PlayAsync("tour-takeover.mjs", _server, output);
    }
}
