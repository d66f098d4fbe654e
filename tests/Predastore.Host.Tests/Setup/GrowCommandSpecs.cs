using Predastore.Actors.Nodes;
using Predastore.Host.Config;
using Predastore.Host.Tests.Commands;
using Xunit;

namespace Predastore.Host.Tests.Setup;

public sealed class GrowCommandSpecs : CommandSpecs
{
    private ClusterFile Now => ClusterFile.Load(_temp["c/cluster.toml"]);

    private string Said => _runner.Out.ToString();

    [Fact]
    public async Task New_hosts_should_get_folders_disks_replicas_and_the_recommended_code()
    {
        await RunAsync("setup --host a b c --disk /d1 /d2");
        File.AppendAllText(_temp["c/hosts/a/node.env"], "S3D_FLAGS=--log-level debug\n");
        await RunAsync("grow --host d");
        Assert.Equal((2, 2, 3), (Now.Rs.Data, Now.Rs.Parity, Now.Dbs.Count));
        await RunAsync("grow --host d e --disk /e1");

        Assert.Equal((3, 2, 5), (Now.Rs.Data, Now.Rs.Parity, Now.Dbs.Count));
        Assert.Equal(
            [(7u, 4u, "/d1"), (8, 4, "/d2"), (9, 5, "/e1")], Now.Storages.Skip(6).Select(one => (one.Id, one.Node, one.Path)));
        Assert.Contains("ssh root@d 'systemctl restart predastore'", Said);
        Assert.Contains("--shards 3+2", Said);
        Assert.Contains("S3D_FLAGS", File.ReadAllText(_temp["c/hosts/a/node.env"]));
        Assert.Contains("\"e:9464\"]", File.ReadAllText(_temp["c/monitoring/prometheus.yml"]));
        AssertCurrent();
    }

    [Fact]
    public async Task Refresh_should_follow_an_address_and_a_key_and_use_no_number_twice()
    {
        await RunAsync("setup --host a b c d --shards 1+1");
        string text = File.ReadAllText(_temp["c/cluster.toml"]).Replace("\"b\"", "\"moved\"", StringComparison.Ordinal);
        File.WriteAllText(_temp["c/cluster.toml"], text[..text.LastIndexOf("[[storage]]", StringComparison.Ordinal)]);
        File.WriteAllBytes(_temp["c/master.key"], Guid.NewGuid().ToByteArray().Concat(new byte[16]).ToArray());
        await RunAsync("grow");
        AssertCurrent();
        await RunAsync("grow");
        Assert.Contains("nothing was changed", Said);

        await RunAsync("grow --host e");
        Assert.Equal((5u, 5u, 1, 1), (Now.Nodes[^1], Now.Storages[^1].Id, Now.Rs.Data, Now.Rs.Parity));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Id_of_a_removed_disk_should_not_be_used_again(bool hasRecord)
    {
        await RunAsync("setup --host a b c --disk /d1 /d2");
        string without = File.ReadAllText(_temp["c/cluster.toml"]);
        File.AppendAllText(
            _temp["c/cluster.toml"], "\n[[storage]]\nid = 7\nnode = 1\nhost = \"a\"\nport = 9991\npath = \"/d3\"\n");
        await RunAsync("grow");
        // Older versions wrote no record.
        if (!hasRecord)
            File.Delete(_temp["c/highest-ids"]);
        File.WriteAllText(_temp["c/cluster.toml"], without);
        await RunAsync("grow");

        await RunAsync("grow --host d");

        Assert.Equal([8u, 9u], Now.StoragesOf(4).Select(disk => disk.Id));
    }

    [Fact]
    public async Task Numbers_of_a_removed_host_should_not_be_used_again_without_its_directory()
    {
        await RunAsync("setup --host a b c d --shards 1+1");
        string text = File.ReadAllText(_temp["c/cluster.toml"]);
        File.WriteAllText(_temp["c/cluster.toml"], text[..text.LastIndexOf("[[storage]]", StringComparison.Ordinal)]);
        Directory.Delete(_temp["c/hosts"], recursive: true);

        await RunAsync("grow --host e");

        Assert.Equal((5u, 5u), (Now.Nodes[^1], Now.Storages[^1].Id));
    }

    [Theory]
    [InlineData("")]
    [InlineData("node = 3\n")]
    [InlineData("node = 3\ndisk = 4294967296\n")]
    public async Task Damaged_record_of_ids_should_be_refused(string record)
    {
        await RunAsync("setup --host a b c");
        _temp.Write("c/highest-ids", record);

        Assert.NotEqual(0, await _runner.RunAsync("grow", "--out", _temp["c"], "--host", "d"));

        Assert.Contains("highest-ids is damaged; it needs the lines", _runner.Error.ToString());
        Assert.Equal(3, Now.Nodes.Count);
    }

    [Fact]
    public void Refusal_of_a_removed_id_should_say_what_to_do()
    {
        string advice = DiskRefusalAdvice.For("storage id 7 was removed from the cluster: use a new id", "/d1");

        Assert.Contains("an ID that 's3d admin disk list' does not show, and delete the file /d1/identity.", advice);
        Assert.Empty(DiskRefusalAdvice.For("disk 1 holds data that storage id 7 never wrote", "/d1"));
    }

    [Fact]
    public async Task Code_with_less_parity_should_be_named()
    {
        await RunAsync("setup --host a --disk /d1 /d2 /d3 /d4");
        await RunAsync("grow --host b c --disk /d1");
        Assert.Contains("--shards 2+1 --allow-reduced-redundancy", Said);
    }

    [Theory]
    [InlineData("setup --host a b --voter v", "grow")]
    [InlineData("setup --host a b", "grow --voter v")]
    [InlineData("setup --host a", "grow --host b --voter v")]
    public async Task Two_hosts_should_get_a_voter_without_disks(string first, string second)
    {
        await RunAsync(first);
        await RunAsync(second);
        Assert.Equal(("v", 3, 2, 1), (Now.HostOf(3), Now.Dbs.Count, Now.Storages.Count, Now.Rs.Parity));
        AssertCurrent();
    }

    [Theory]
    [InlineData("--voter v", "even number")]
    [InlineData("--voter a", "host with disks")]
    [InlineData("--host localhost", "its own machine")]
    [InlineData("--disk /d", "--host")]
    [InlineData("--shards 9+9", "add disks")]
    [InlineData("--as a", "requires --server")]
    [InlineData("--server /none", "needs --as")]
    [InlineData("--server /none --as a", "contains no store")]
    [InlineData("--host d", "newer master key")]
    public async Task Bad_input_should_get_one_line_and_change_nothing(string words, string why)
    {
        await RunAsync("setup --host a b c");
        File.WriteAllBytes(_temp["c/hosts/b/master.key"], new byte[32]);
        string[] before = Contents();

        Assert.NotEqual(0, await _runner.RunAsync(["grow", "--out", _temp["c"], .. words.Split(' ')]));
        Assert.Contains(why, Assert.Single(_runner.Error.ToString().TrimEnd().Split('\n')));
        Assert.Equal(before, Contents());

        string[] Contents()
            => [.. Directory.GetFiles(_temp["c"], "*", SearchOption.AllDirectories).Order().Select(File.ReadAllText)];
    }

    [Fact]
    public async Task Store_of_the_server_should_keep_its_folders_account_and_keys()
    {
        Directory.CreateDirectory(_temp["data/_predastore/disk"]);
        _temp.Write("data/_predastore/store", "predastore-store 1 1 1 0 eu-1\n");
        Assert.Equal(0, await _runner.RunAsync("keygen", "--out", _temp["data/_predastore/master.key"]));
        (_runner.Environment["S3D_ROOT_USER"], _runner.Environment["S3D_ROOT_PASSWORD"]) = ("me@home", "a \"secret's\" \\");
        await RunAsync($"grow --server {_temp["data"]} --as a --host b c");

        Assert.Equal(("eu-1", 2, 1, 9000), (Now.Region, Now.Rs.Data, Now.Rs.Parity, Now.Of(NodeSetting.PlainPort)));
        Assert.Equal(_temp["data/_predastore/node-1/db"], Now.Dbs[0].Path);
        Assert.Equal([_temp["data/_predastore/disk"], "storage-2", "storage-3"], Now.Storages.Select(disk => disk.Path));
        AuthEntry root = Now.Auths.Single();
        Assert.Equal(("me@home", "a \"secret's\" \\", "123456789012"), (root.AccessKeyId, root.SecretAccessKey, root.AccountId));
        Assert.Equal(File.ReadAllBytes(_temp["data/_predastore/master.key"]), File.ReadAllBytes(_temp["c/master.key"]));
        AssertCurrent();
    }

    private async Task RunAsync(string words)
    {
        _runner.Out.GetStringBuilder().Clear();
        Assert.True(await _runner.RunAsync([.. words.Split(' '), "--out", _temp["c"]]) == 0, _runner.Error.ToString());
    }

    private void AssertCurrent()
    {
        foreach (uint node in Now.Nodes)
        {
            string host = $"c/hosts/{Now.HostOf(node)}";
            foreach (string name in new[] { "cluster.toml", "ca.pem", "master.key", $"node-{node}.pem", $"node-{node}-key.pem" })
                Assert.Equal(File.ReadAllBytes(_temp[$"c/{name}"]), File.ReadAllBytes(_temp[$"{host}/{name}"]));
            Assert.Contains($"NODE={node}", File.ReadAllLines(_temp[$"{host}/node.env"]));
        }
    }
}
