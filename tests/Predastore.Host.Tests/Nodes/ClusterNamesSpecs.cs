using System.Text.Json;
using System.Text.Json.Nodes;
using Predastore.Actors.Client;
using Predastore.Actors.Metadata;
using Predastore.Host.Config;
using Predastore.Host.Deployment.Server;
using Predastore.Host.Status;
using Predastore.Http.Admin;
using Xunit;

namespace Predastore.Host.Tests.Nodes;

public sealed class ClusterNamesSpecs : ThreeNodeStatus
{
    [Fact]
    public void Host_that_is_down_and_failed_disk_should_keep_their_names()
    {
        string[] names = [.. File.Storages.Select(disk => $"127.9.9.{disk.Node}:{disk.Path}")];
        string folder = Path.GetFullPath(File.Storages[0].Path, "/srv/node-1");
        Reports[1].Storages[0].MergeFrom(new StorageReport { Folder = folder, Device = "/dev/sdb1", Serial = "ZL2A" });
        Reports[2].Storages[0] = new StorageReport { Id = 2, Space = "normal", Failure = "it hangs", Serial = "ZL2B" };
        Reports.Remove(3);
        Rows = null;

        ClusterStatus status = Make();

        Assert.Equal(["127.9.9.1", "127.9.9.2", "127.9.9.3"], status.Nodes.Select(node => node.Name));
        Assert.Equal(names, status.Storages.Select(disk => disk.Name));
        Assert.Equal(
            [(folder, "/dev/sdb1", "ZL2A"), (File.Storages[1].Path, null, "ZL2B"), (File.Storages[2].Path, null, null)],
            status.Storages.Select(disk => (disk.Path, disk.Device, disk.Serial)));
    }

    [Fact]
    public void Disk_that_the_map_lacks_should_be_named_by_its_node()
    {
        Rows!.Storages.AddRange([new StorageRow { Id = 7, Node = 2 }, new StorageRow { Id = 8, Node = 2 }]);
        Reports[2].Storages.Add(new StorageReport { Id = 7, Space = "normal", Folder = "/mnt/new" });

        Assert.Equal(["127.9.9.2:/mnt/new", "127.9.9.2:disk-8"], Make().Storages.Skip(3).Select(disk => disk.Name));
    }

    [Theory]
    [InlineData("/mnt/disk2/_predastore/disk", "", "/mnt/disk2")]
    [InlineData("/mnt/disk2/_predastore/disk", "/mnt/disk2/_predastore/disk", "/mnt/disk2")]
    [InlineData("/_predastore/disk", "", "/")]
    [InlineData("./data/a/", "/srv/node-1/data/a", "./data/a/")]
    [InlineData("data/a", "/srv/node-1/data/b", "/srv/node-1/data/b")]
    [InlineData("/mnt/a", "/other/mnt/a", "/other/mnt/a")]
    public void Disk_should_be_named_as_listed_unless_its_node_found_it_elsewhere(string listed, string found, string path)
    {
        NodeReport report = new() { Node = 1, Storages = { new StorageReport { Id = 1, Folder = found } } };

        Assert.Equal($"host1:{path}", new ClusterNames(MapOf(listed, "host1:1"), ServerInput.OfMember, [report]).OfDisk(1));
    }

    [Theory]
    [InlineData("a:6660 b.example.com:6660", "a b.example.com")]
    [InlineData("a:6660 A:6670 b:6660", "a:6660 A:6670 b")]
    [InlineData("fd00::1:6660 node-2.invalid:6660", "[fd00::1] node-2")]
    public void Nodes_should_have_distinct_names(string addresses, string names)
    {
        ClusterMap map = MapOf("/d", addresses.Split(' '));

        Assert.Equal(names.Split(' '), map.Nodes.Select(new ClusterNames(map, ServerInput.OfMember, []).OfNode));
    }

    [Fact]
    public void Single_server_should_have_the_name_of_its_machine()
    {
        var names = new ClusterNames(MapOf("/d", "127.0.0.1:6660"), ServerInput.OfSingleServer, []);

        Assert.Equal($"{Environment.MachineName}:/d", names.OfDisk(1));
    }

    [Fact]
    public void Status_of_an_older_node_should_have_names_too()
    {
        JsonNode json = JsonSerializer.SerializeToNode(Make(), ClusterStatusJson.Default.ClusterStatus)!;
        Assert.All(
            json["nodes"]!.AsArray().Concat(json["storages"]!.AsArray()), one => Assert.True(one!.AsObject().Remove("name")));

        ClusterStatus older = json.Deserialize(ClusterStatusJson.Default.ClusterStatus)!;

        Assert.Equal(("127.9.9.2", "disk-2"), (older.NameOfNode(2), older.NameOfDisk(2)));
    }

    [Theory]
    [InlineData("Node 2 is back online", " [node 2 = b]")]
    [InlineData("Disk 1 of node 2 is slow, says node 3 to node 2", " [disk 1 = a:/mnt/d1, node 2 = b, node 3 = c]")]
    [InlineData("It is missing on nodes 1, 2 and 3", " [node 2 = b, node 3 = c]")]
    [InlineData("Disk 1 is in /mnt/d2 instead of /mnt/d1", "")]
    [InlineData("Node 9 and disk 99999999999 are unknown, inode 2 is no node", "")]
    public void Text_should_end_with_the_names_of_its_numbers(string text, string legend)
    {
        var names = ClusterNames.Of(MapOf("/mnt/d1", "a:1", "b:1", "c:1"));

        Assert.Equal(text + legend, NameLegend.AddTo(text, () => names, ownNode: 1));
    }

    private static ClusterMap MapOf(string path, params string[] addresses)
    {
        HostPort[] hosts = [.. addresses.Select(address => new HostPort(
            address[..address.LastIndexOf(':')], int.Parse(address.Split(':')[^1], null)))];
        return File with
        {
            Dbs = [.. hosts.Select((host, at) => new DbEntry((uint)at + 1, host, "db", null, 1))],
            Storages = [new Host.Config.StorageEntry(1, 1, hosts[0], path, 1, "", 1)],
        };
    }
}
