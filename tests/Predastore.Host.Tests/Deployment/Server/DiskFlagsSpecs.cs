using Predastore.Host.Config;
using Predastore.Host.Deployment.Server;
using Predastore.Host.Plans;

namespace Predastore.Host.Tests.Deployment.Server;

public sealed class DiskFlagsSpecs
{
    [Fact]
    public async Task Variables_should_reach_the_node_and_yield_to_flags()
    {
        using var server = new ServerRunner
        {
            Variables =
            {
                ["S3D_METADATA_DIR"] = "@/ssd", ["S3D_INDEX_DIR"] = "@/ssd", ["S3D_ZONE"] = "a",
                ["S3D_WEIGHT"] = "2,@/d{2...3}=5",
            },
        };

        NodePlan node = await server.StartAsync("server --zone b @/d{1...3}");

        Assert.Equal(server.Temp["ssd/_predastore/node-1/db"], node.Db);
        Assert.Equal([2, 5, 5], node.Cluster.Storages.Select(disk => disk.Weight));
        Assert.All(
            node.Cluster.Storages,
            disk => Assert.Equal(("b", server.Temp["ssd/_predastore/indexes"]), (disk.Zone, disk.IndexPath)));
    }

    [Fact]
    public void Random_weight_should_be_in_range_or_be_refused_by_name()
    {
        var random = new Random(70);
        string[] parts = ["/d", "=", "1", "0", "999", "{1...2}", "{", "-", " ", "\0", "~", "٣"];
        for (int round = 0; round < 1000; round++)
        {
            string text = string.Concat(random.GetItems(parts, random.Next(5)));
            var given = new Given("--weight", text) { Repeats = [text] };
            try
            {
                Assert.InRange(Assert.Single(DiskFlags.WeightsOf(given).Values.Distinct()), 1, 1000);
            }
            catch (StartupException refused)
            {
                Assert.StartsWith("--weight: ", refused.Message);
            }
        }
    }
}
