using System.Security.Cryptography.X509Certificates;
using Predastore.Host.Config;
using Predastore.Host.Plans;
using Predastore.Host.Tests.Commands;
using Predastore.Testing;
using Xunit;

namespace Predastore.Host.Tests.Setup;

public sealed class SetupCommandSpecs : CommandSpecs
{
    private string Folder => _temp["c"];

    private ClusterFile File0 => ClusterFile.Load(_temp["c/cluster.toml"]);

    private Task<int> SetUpAsync(params string[] more) => _runner.RunAsync(["setup", "--out", Folder, .. more]);

    private Task<string> RefusedAsync(params string[] more) => _runner.FailAsync(ExitCode.Usage, ["setup", "--out", _temp["refused"], .. more]);

    [Fact]
    public async Task Each_host_should_get_all_that_it_needs_and_no_more()
    {
        Assert.Equal(0, await SetUpAsync("--host", "s3-a.example.com,S3-B.example.com", "192.0.2.3", "--domain", "s3.example.com"));

        Assert.Equal(["192.0.2.3", "s3-a.example.com", "s3-b.example.com"], Directory.GetDirectories(_temp["c/hosts"]).Select(Path.GetFileName).Order());
        string host = _temp["c/hosts/s3-b.example.com"];
        Assert.Equal(
            ["ca.pem", "cluster.toml", "master.key", "node-2-key.pem", "node-2.pem", "node.env"], Directory.GetFiles(host).Select(Path.GetFileName).Order());
        Assert.EndsWith("\nNODE=2\n", File.ReadAllText(Path.Combine(host, "node.env")));
        Assert.All(Directory.GetFiles(host), file => Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(file)));
        Assert.Equal(File.ReadAllText(_temp["c/cluster.toml"]), File.ReadAllText(Path.Combine(host, "cluster.toml")));

        _runner.Out.GetStringBuilder().Clear();
        Assert.Equal(0, await _runner.RunAsync(
            "check", "--config", Path.Combine(host, "cluster.toml"), "--node", "2", "--encryption-key-file", Path.Combine(host, "master.key")));
        Assert.Contains("3 nodes, 3 metadata replicas, 3 disks, RS(2,1)", _runner.Out.ToString());
        Assert.DoesNotContain("warning", _runner.Out.ToString());
        using X509Certificate2 cert = X509Certificate2.CreateFromPem(File.ReadAllText(Path.Combine(host, "node-2.pem")));
        Assert.All(["s3-b.example.com", "localhost", "s3.example.com", "demo.s3.example.com"], name => Assert.True(cert.MatchesHostname(name), name));
        // The own name of a Debian machine has a loopback address.
        Assert.Equal(("0.0.0.0", "0.0.0.0"), (File0.Of(NodeSetting.Bind), File0.Of(FileSetting.PeerBind)));
    }

    [Fact]
    public async Task Prometheus_should_have_all_nodes_the_token_and_the_alerts()
    {
        Assert.Equal(0, await SetUpAsync("--host", "a", "b"));

        string text = File.ReadAllText(_temp["c/monitoring/prometheus.yml"]);
        Assert.Contains("targets: [\"a:9464\", \"b:9464\"]", text);
        Assert.Contains($"    authorization:\n      credentials: {File0.Of(NodeSetting.MetricsToken)}\n", text);
        Assert.Equal(
            File.ReadAllText(Path.Combine(Checkout.Root, "config/monitoring/alerts.yml")), File.ReadAllText(_temp["c/monitoring/alerts.yml"]));
        Assert.Contains("\"title\": \"Predastore\"", File.ReadAllText(_temp["c/monitoring/grafana.json"]));
    }

    [Fact]
    public async Task Nodes_should_start_from_the_files_of_their_hosts()
    {
        using var claimed = LoopbackNetwork.Claim();
        string network = claimed.Prefix;
        Assert.Equal(0, await SetUpAsync("--host", network + 1, network + 2, network + 3, "--disk", _temp["d1"], _temp["d2"]));
        _runner.Launcher.Started = _ => _runner.Stop();

        for (int node = 1; node <= 3; node++)
        {
            string host = _temp[$"c/hosts/{network}{node}"];
            using var one = new CommandRunner();
            one.Launcher.Started = _ => one.Stop();
            int code = await one.RunAsync(
                "--config", Path.Combine(host, "cluster.toml"), "--node", $"{node}", "--base-path", _temp["data"],
                "--encryption-key-file", Path.Combine(host, "master.key"));

            Assert.True(code == 0, one.Error.ToString());
            NodePlan options = Assert.Single(one.Launcher.Nodes).Plan;
            Assert.Equal([_temp[$"d1/node-{node}"], _temp[$"d2/node-{node}"]], options.Disks.Select(disk => disk.Folder));
            Assert.Equal(9990 + node, options.DataBind.Port);
        }
    }

    [Fact]
    public async Task Questions_should_be_asked_until_the_answers_can_be_used()
    {
        _runner.Answers = "0.0.0.0\n2001:db8::1 2001:db8::2\nmnt\n/mnt/a /mnt/b\n";

        Assert.Equal(0, await SetUpAsync());

        string said = _runner.Out.ToString();
        Assert.Contains("host 0.0.0.0 is a wildcard address", said);
        Assert.Contains("disk mnt is not an absolute path", said);
        Assert.Contains("2 hosts with 2 disks each: 2 data and 2 parity shards (--shards 2+2), metadata on 2 hosts.", said);
        Assert.Contains($"scp {_temp["c/hosts/2001-db8--2"]}/* root@[2001:db8::2]:/etc/predastore/", said);
        Assert.Equal(["/mnt/a", "/mnt/b"], File0.StoragesOf(2).Select(disk => disk.Path));
        Assert.Equal("::", File0.Of(NodeSetting.Bind));
    }

    [Fact]
    public async Task Nothing_should_be_overwritten()
    {
        Assert.Equal(0, await SetUpAsync("--host", "a"));
        string before = File.ReadAllText(_temp["c/cluster.toml"]);

        Assert.Contains("exists and is not empty", await _runner.FailAsync(ExitCode.Startup, "setup", "--out", Folder, "--host", "b"));
        Assert.Equal(0, await SetUpAsync("--host", "b", "--keep"));

        Assert.Equal(before, File.ReadAllText(_temp["c/cluster.toml"]));
        Directory.CreateDirectory(_temp["half"]);
        _temp.Write("half/notes", "mine");
        Assert.Contains("not empty", await _runner.FailAsync(ExitCode.Startup, "setup", "--out", _temp["half"], "--host", "b", "--keep"));
        Assert.Equal("mine", File.ReadAllText(_temp["half/notes"]));
    }

    [Fact]
    public async Task Many_hosts_should_have_five_replicas_and_their_own_disks()
    {
        Assert.Equal(0, await SetUpAsync(["--region", "eu-central-1", "--name", "Büro \"1\"", "--port", "443", "--host", .. Enumerable.Range(1, 12).Select(i => $"h{i}")]));

        Assert.Equal((5, 12, 8, 3), (File0.Dbs.Count, File0.Storages.Count, File0.Rs.Data, File0.Rs.Parity));
        Assert.Equal(("eu-central-1", "Büro \"1\"", 443), (File0.Region, File0.Name, File0.Of(NodeSetting.HttpsPort)));
        Assert.Contains("export AWS_ENDPOINT_URL=https://h1\n", File.ReadAllText(_temp["c/client.env"]));
    }

    [Theory]
    [InlineData("the input ended", "--name", "x")]
    [InlineData("host https://a is neither", "--host", "https://a")]
    [InlineData("host a is given twice", "--host", "a", "A")]
    [InlineData("host localhost can only be reached from its own machine, but b is another machine", "--host", "localhost", "b")]
    [InlineData("disk /mnt/a/b is inside /mnt/a", "--host", "a", "--disk", "/mnt/a/b", "/mnt/a/")]
    [InlineData("disk /mnt/a is given twice", "--host", "a", "--disk", "/mnt/a", "/mnt/a/")]
    [InlineData("--shards 4 is not an erasure coding scheme", "--host", "a", "--shards", "4")]
    [InlineData("data + parity is 6, but there are 3", "--host", "a", "b", "c", "--shards", "4+2")]
    [InlineData("region \"EU West\" is not a valid region name", "--host", "a", "--region", "EU West")]
    [InlineData("'port' in [s3] is 0", "--host", "a", "--port", "0")]
    public async Task Bad_input_should_be_explained_and_leave_nothing(string words, params string[] args)
    {
        Assert.Contains(words, await RefusedAsync(args));
        Assert.False(Path.Exists(_temp["refused"]));
    }

    [Fact]
    public async Task Folder_that_cannot_be_made_should_be_named()
    {
        _temp.Write("file", "");
        Assert.Contains(_temp["file"], await _runner.FailAsync(ExitCode.Startup, "setup", "--out", _temp["file/c"], "--host", "a"));
    }
}
