using Amazon.S3;
using Predastore.Cluster.Tests.Harness;
using Predastore.Cluster.Tests.Server;
using Xunit.Abstractions;

namespace Predastore.Cluster.Tests.WebConsole;

[Collection(HostInterfaces.Name)]
public sealed class DamageTourSpecs(ITestOutputHelper output) : OneServerSpecs
{
    [SkippableFact]
    public async Task Console_should_list_lost_objects_and_give_them_up()
    {
        Tour.RequireBrowser();
        await _server.StartAsync(_server["data"]);
        await _server.Hosts.ConfirmKeyAsync();
        using AmazonS3Client s3 = _server.Client();
        await s3.PutBucketAsync("photos");
        await Parallel.ForEachAsync(
            Enumerable.Range(0, 101).Select(number => $"holiday/{number:000}.jpg").Append("<img src=x>.jpg"),
            async (key, _) => await s3.PutNoiseAsync("photos", key, 5000));
        await s3.PutLockedAsync("vault", "contract.pdf", 5000);
        await _server.LoseAsync("data", lost: 103);

        await Tour.PlayAsync("tour-damage.mjs", _server, output);
    }
}
