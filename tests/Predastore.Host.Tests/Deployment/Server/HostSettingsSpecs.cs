using System.Net;
using System.Net.Sockets;
using Predastore.Host.Config;
using Predastore.Host.Plans;
using Predastore.Shards.Disk;

namespace Predastore.Host.Tests.Deployment.Server;

public sealed class HostSettingsSpecs : IDisposable
{
    private readonly ServerRunner _server = new();
    private readonly Guid _cluster = Guid.NewGuid();

    [Theory]
    [InlineData("[s3]\nstop_grace_second = 3", "", "stop_grace_second")]
    [InlineData("[vault]\naddress = 'https://127.0.0.1'\ntoken_file = 'token'", "", "[vault] token_file")]
    [InlineData("[s3]\naccess_log = '/no/such/directory/log'", "", "log directory")]
    [InlineData("", " --encryption-key-file @/missing.key", "missing.key")]
    [InlineData("", " --address 127.0.0.1:9200 --metrics 127.0.0.1:9200", "port 9200")]
    [InlineData("[transport]\nplain_reads_port = 9991", " --advertise host", "--data-port and plain reads use port 9991")]
    [InlineData("[transport]\nplain_reads_port = 9100", " --advertise host", "plain reads and S3 use port 9100")]
    [InlineData("[metrics]\nport = 6661", " --advertise host", "and metrics use port 6661")]
    [InlineData("", " --plain-address :9200", "no certificate")]
    [InlineData("", " --config @/settings.toml", "either --config or --local-config")]
    public async Task Check_should_name_the_mistake(string settings, string flags, string why)
    {
        _server.Temp.Write("settings.toml", settings);

        Assert.Null(await _server.RunAsync($"server @/data --check --local-config @/settings.toml{flags}"));

        Assert.Contains(why, _server.Error);
        Assert.Empty(_server.Out);
    }

    [Fact]
    public async Task Check_should_print_each_value_with_its_source_and_hide_secrets()
    {
        _server.Temp.Write("shared.toml", "[s3]\nstrict_region = true\nstop_grace_seconds = 1\n[metrics]\ntoken = 'secret'");
        _server.Temp.Write("own.toml", "[s3]\nstop_grace_seconds = 2\nslow_request_ms = 3\ndisk_reserve = '1%'");
        await _server.StartAsync("server @/data");
        Format("disk", IdentityKind.Storage);
        Format("node-1/db", IdentityKind.Replica);
        await _server.StartAsync($"server @/data --advertise {_server.Host} --config @/shared.toml");
        _server.Variables["S3D_DISK_RESERVE"] = "2%";

        await _server.RunAsync("server @/data --check --verbose --local-config @/own.toml --slow-request 4ms");

        Assert.Subset(
            _server.Out.Replace(_server.Temp.Path, "@").Split('\n').ToHashSet(),
            new HashSet<string>
            {
                "[s3] slow_request_ms = 4  (--slow-request)", "[s3] disk_reserve = \"2%\"  (S3D_DISK_RESERVE)",
                "[s3] stop_grace_seconds = 2  (@/own.toml:2)", "[s3] strict_region = true  (the shared settings)",
                "[metrics] token = (hidden)  (the shared settings)", "[s3] copies_up_to_kib = 128  (default)",
            });
        Assert.DoesNotContain("secret", _server.Out);
    }

    [Fact]
    public async Task Check_should_need_no_port_and_write_nothing()
    {
        using var running = new TcpListener(IPAddress.Parse(_server.Host), 9100);
        running.Start();

        Assert.Null(await _server.RunAsync("server @/data --check"));

        Assert.Contains("are valid", _server.Out);
        Assert.Empty(Directory.GetFileSystemEntries(_server.Temp.Path));
    }

    [Fact]
    public async Task Plain_address_should_serve_beside_https()
    {
        _server.WriteCertificate("certs");

        NodePlan node = await _server.StartAsync($"server @/data --certs-dir @/certs --plain-address {_server.Host}:9200");

        Assert.Equal(
            (9100, 9200, "https"), (node.Self.Ports.Https?.Port, node.Self.Ports.Plain?.Port, node.Self.Ports.Main.Scheme));
    }

    [Theory]
    [InlineData("--local-config", 5, false)]
    [InlineData("--config", 3, true)]
    public async Task Member_should_follow_only_a_local_file(string flag, int grace, bool isStrict)
    {
        string member = $"server @/data --advertise {_server.Host} {flag} @/settings.toml";
        await _server.StartAsync("server @/data");
        Format("disk", IdentityKind.Storage);
        Format("node-1/db", IdentityKind.Replica);
        _server.Temp.Write("settings.toml", "[s3]\nstop_grace_seconds = 3\nstrict_region = true");
        await _server.StartAsync(member);
        _server.Temp.Write("settings.toml", "[s3]\nstop_grace_seconds = 5");

        NodePlan node = await _server.StartAsync(member);

        Assert.True(node.OpensPeerPorts);
        Assert.Equal((grace, isStrict), (node.Of(NodeSetting.StopGraceSeconds), node.Of(NodeSetting.StrictRegion)));
    }

    public void Dispose() => _server.Dispose();

    private void Format(string directory, IdentityKind kind) => IdentityFile.Write(
        new FileDisk(), Directory.CreateDirectory(_server.Temp[$"data/_predastore/{directory}"]).FullName,
        new(_cluster, kind, 1, Guid.NewGuid(), 0, 1));
}
