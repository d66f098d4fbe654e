using Predastore.Host.Config;
using Predastore.Host.Plans;
using Predastore.Host.Setup;
using static Predastore.Host.Config.NodeSetting;

namespace Predastore.Host.Tests.Deployment.ClusterFiles;

/// <summary>The settings that <c>s3d grow --server</c> gives to the cluster.</summary>
public sealed class SettingsHandoverSpecs : IDisposable
{
    private const string Record = "d/_predastore/last-start.toml";

    private readonly ServerRunner _server = new();

    public void Dispose() => _server.Dispose();

    [Fact]
    public async Task Cluster_should_keep_the_file_the_flags_and_the_variables()
    {
        _server.Temp.Write("s.toml", """
            s3 = { strict_region = true, trusted_proxies = ["10.0.0.0/8"], audit_log = "audit.log" }
            metrics = { token = "scraper", buckets = 7 }
            backup = { repository = "backups", every = "6h", keep_daily = 3 }
            nats = { url = "nats://127.0.0.1:1", access_key_id = "key", secret_file = "nats.secret" }
            vault = { address = "http://127.0.0.1:1", token_file = "vault.token" }
            """);
        (_server.Variables["S3D_CORS_ORIGINS"], _server.Variables["MINIO_DOMAIN"]) = ("off", "s3.example.com");
        _server.Variables["S3D_DISK_RESERVE"] = "2GB";
        NodePlan node = await _server.StartAsync(
            $"server @/d --config @/s.toml --access-log @/a.log --slow-request 2s --metrics {_server.Host}:9500");
        _server.Variables.Clear();

        ClusterFile file = await GrowAsync();

        Assert.All(
            [.. Backup.Rows, .. Vault.Rows, NatsSecretFile, AccessLog, SlowRequestMs, TrustedProxies],
            (SettingRow row) => Assert.Equal(node.Settings.ValueOf(row), file.Settings.ValueOf(row)));
        Assert.Equal((9500, "scraper", 7), (file.Of(MetricsPort), file.Of(MetricsToken), file.Of(MetricsBuckets)));
        Assert.Equal((8443, 9100, 8444), (file.Of(HttpsPort), file.Of(PlainPort), file.Of(ConsolePort)));
        Assert.Equal(("audit.log", true), (file.Of(AuditLog), file.Of(StrictRegion)));
        Assert.Equal(["s3.example.com"], file.Of(Domains));
        Assert.Equal(2_000_000_000, file.Of(DiskReserve)?.Amount);
        Assert.Empty(file.Of(CorsOrigins));
        Assert.Contains($"copy {node.Of(VaultTokenFile)} to every host", _server.Out);
        Assert.Contains($"listened only on {_server.Host}", _server.Out);
    }

    [Fact]
    public async Task Server_with_HTTPS_should_get_no_plain_port()
    {
        _server.WriteCertificate("certs");
        NodePlan node = await _server.StartAsync("server @/d -S @/certs --console-address off");

        ClusterFile file = await GrowAsync();

        Assert.Equal((9100, null, null), (file.Of(HttpsPort), file.Of(PlainPort), file.Of(ConsolePort)));
        Assert.Equal((node.Self.Ports.Certificate!.Cert, node.Self.Ports.Certificate.Key), (file.Of(Cert), file.Of(CertKey)));
    }

    [Fact]
    public async Task Ports_and_logs_should_not_collide()
    {
        await _server.StartAsync($"server @/d --address {_server.Host}:8443 --audit-log @/audit.log");

        ClusterFile file = await GrowAsync("--as 127.0.0.1 --host 127.0.0.{2...3}");

        Assert.Equal(
            (8445, 8443, _server.Temp["audit.{node}.log"]), (file.Of(HttpsPort), file.Of(PlainPort), file.Of(AuditLog)));
    }

    [Fact]
    public async Task Steps_should_give_the_metadata_directory_to_the_service()
    {
        await _server.StartAsync("server @/d");
        ClusterFile file = await GrowAsync();
        var server = new FormerServer("/ssd/_predastore/node-1/db", ["/d/_predastore/disk"], new("id", "secret", ""), [], null);
        using var output = new StringWriter();

        new GrowthSteps(file, file, [1]) { Server = server }.Write(output, new ClusterFolder(_server.Temp["c"]));

        Assert.Contains("chown -R predastore: /d/_predastore /ssd/_predastore &&", output.ToString());
    }

    [Fact]
    public async Task Damaged_or_missing_record_should_be_named_and_not_stop_the_server()
    {
        await _server.StartAsync("server @/d");
        _server.Temp.Write(Record, "[s3]\n");
        await _server.RunAsync("grow --server @/d --as a --out @/c");
        Assert.Contains("last-start.toml is damaged", _server.Error);
        await _server.StartAsync("--config-dir=@/none server @/d");

        File.Delete(_server.Temp[Record]);
        _server.Variables["S3D_CORS_ORIGINS"] = "off";
        Assert.Empty((await GrowAsync()).Of(CorsOrigins));
        Assert.Contains("NOT carried over", _server.Out);
    }

    private async Task<ClusterFile> GrowAsync(string hosts = "--as a --host b c")
    {
        await _server.RunAsync($"grow --server @/d --out @/c {hosts}");
        Assert.Equal("", _server.Error);
        return ClusterFile.Load(_server.Temp["c/cluster.toml"]);
    }
}
