using System.Net;
using System.Net.Sockets;
using Predastore.Host.Config;
using Predastore.Host.Plans;

namespace Predastore.Host.Tests.Deployment.Server;

/// <summary>Command lines and variables that were written for MinIO.</summary>
public sealed class MinioStartSpecs : IDisposable
{
    private readonly ServerRunner _server = new();

    public void Dispose() => _server.Dispose();

    [Theory]
    [InlineData("server @/d", "API: http://127.")]
    [InlineData("--json server @/d", "--json has no effect")]
    [InlineData("server --ftp=address=:21 --ftp a=b @/d", "FTP and SFTP are not supported")]
    [InlineData("-C @/none --anonymous server @/d", "so the server uses plain HTTP")]
    [InlineData("--config-dir=@ server --json @/d", "so the server uses plain HTTP")]
    public async Task Flags_should_work_before_and_after_the_command(string words, string message)
    {
        Assert.Single((await _server.StartAsync(words)).Disks);
        Assert.Contains(message, _server.Error);
    }

    [Fact]
    public async Task Line_of_pyarrow_should_start_beside_other_files_and_another_console()
    {
        using var other = new TcpListener(IPAddress.Parse(_server.Host), 9001);
        other.Start();
        _server.Temp.Write("left", "over");

        NodePlan node = await _server.StartAsync("--compat server --quiet @");

        Assert.Contains($"port 9001 is in use, so the console uses {node.Self.Ports.Console!.Port}", _server.Error);
        Assert.DoesNotContain("API:", _server.Error);
    }

    [Fact]
    public async Task Environment_file_should_override_the_process()
    {
        _server.Variables["MINIO_ROOT_USER"] = "overridden";
        _server.Variables["MINIO_CONFIG_ENV_FILE"] = _server.Temp.Write("env", $"""
            export MINIO_ROOT_USER=admin
            MINIO_ROOT_PASSWORD='a #long$secret'
            MINIO_VOLUMES="{_server.Temp["d{1...2}"]}"
            MINIO_COLOUR=red
            HTTPS_PROXY=proxy
            """.ReplaceLineEndings("\r\n"));

        NodePlan node = await _server.StartAsync("server");

        AuthEntry root = node.Self.Accounts[0];
        Assert.Equal(("admin", "a #long$secret", 2), (root.AccessKeyId, root.SecretAccessKey, node.Disks.Count));
        Assert.Equal("admin", RootKey.Find(_server.Variables.GetValueOrDefault)!.Id);
        Assert.Contains("MINIO_COLOUR has no effect", _server.Error);
        Assert.Contains("cannot set HTTPS_PROXY", _server.Error);

        _server.Temp.Write("env", "\nMINIO_ROOT_PASSWORD=\"unclosed");
        Assert.Null(await _server.RunAsync("server @/d"));
        Assert.Contains("env:2: write the line as", _server.Error);
        Assert.DoesNotContain("unclosed", _server.Error);
    }

    [Fact]
    public async Task Comment_after_a_value_should_be_named_with_its_file_and_line()
    {
        string path = _server.Temp.Write("env", "\nMINIO_ROOT_USER=admin # note\nMINIO_ROOT_PASSWORD=a-long-secret");
        _server.Variables["MINIO_CONFIG_ENV_FILE"] = path;
        Assert.Null(await _server.RunAsync("server @/d"));
        Assert.Contains($"s3d: {path}:2: the # and the text after it are part of MINIO_ROOT_USER", _server.Error);

        _server.Temp.Write("env", "MINIO_ROOT_USER='admin' # note\nMINIO_ROOT_PASSWORD=a-long #hidden");
        Assert.Equal("a-long #hidden", (await _server.StartAsync("server @/d")).Self.Accounts[0].SecretAccessKey);
        Assert.Contains($"warning: {path}:2: the #", _server.Error);
        Assert.DoesNotContain($"{path}:1", _server.Error);
        Assert.DoesNotContain("hidden", _server.Error);
    }

    [Fact]
    public async Task Environment_file_should_be_required_once_a_start_has_read_it()
    {
        _server.Variables["MINIO_CONFIG_ENV_FILE"] = _server.Temp["env"];
        await _server.StartAsync("server @/d");
        await _server.StartAsync("server @/d");
        _server.Temp.Write("env", "MINIO_BROWSER=off");
        await _server.StartAsync("server @/d");

        File.Delete(_server.Temp["env"]);
        Assert.Null(await _server.RunAsync("server @/d"));
        Assert.Contains("the last start took settings from it", _server.Error);
        _server.Variables.Remove("MINIO_CONFIG_ENV_FILE");
        Assert.NotNull(await _server.RunAsync("server @/d"));
    }

    [Fact]
    public async Task Variables_of_a_cloned_container_should_be_read_as_meant()
    {
        _server.Variables["MINIO_CONFIG_ENV_FILE"] = "config.env";
        _server.Variables["MINIO_ROOT_USER_FILE"] = "access_key";
        _server.Variables["MINIO_ROOT_USER"] = "admin";
        _server.Variables["MINIO_ROOT_PASSWORD"] = "\"long-secret\"\r\n";
        _server.Variables["MINIO_VOLUMES"] = "\"@/d\"";
        _server.Variables["MINIO_BROWSER"] = "\"off\"\r";

        NodePlan node = await _server.StartAsync("server");

        Assert.Equal(_server.Temp["d/_predastore/disk"], node.Disks[0].Folder);
        Assert.Equal(("\"long-secret\"", null), (node.Self.Accounts[0].SecretAccessKey, node.Self.Ports.Console));
        Assert.Contains("MINIO_ROOT_PASSWORD has quotes", _server.Error);
        Assert.DoesNotContain("MINIO_CONFIG_ENV_FILE", _server.Error);
    }

    [Fact]
    public async Task Certificate_should_be_used_or_named_and_never_dropped()
    {
        _server.WriteCertificate(".minio/certs");
        _server.Variables["HOME"] = "@";
        Assert.Null((await _server.StartAsync("server @/d")).Self.Ports.Certificate);
        Assert.Contains("add --certs-dir", _server.Error);

        _server.Variables["MINIO_OPTS"] = "\"--certs-dir @/.minio/certs --anonymous --quiet\"";
        Assert.NotNull((await _server.StartAsync("server --anonymous @/d")).Self.Ports.Certificate);
        Assert.Contains("'--quiet' has no effect in MINIO_OPTS", _server.Error);

        Directory.CreateDirectory(_server.Temp[".minio/certs/CAs"]);
        File.Move(_server.Temp[".minio/certs/public.crt"], _server.Temp[".minio/certs/CAs/other.crt"]);
        File.Delete(_server.Temp[".minio/certs/private.key"]);
        Assert.Null(await _server.RunAsync("server @/d"));
        Assert.Contains("last used HTTPS", _server.Error);
    }

    [Theory]
    [InlineData("localhost:9000", "", "localhost")]
    [InlineData("s3.example.com", "127.0.0.1", "s3.example.com")]
    [InlineData("apps.svc.cluster.local", "127.0.0.1", "apps.svc.cluster.local minio.apps.svc.cluster.local")]
    public async Task Domain_and_region_should_be_read_as_in_minio(string domain, string kubernetes, string expected)
    {
        (_server.Variables["MINIO_DOMAIN"], _server.Variables["KUBERNETES_SERVICE_HOST"]) = (domain, kubernetes);
        _server.Variables["MINIO_REGION"] = "Home_Lab";

        NodePlan node = await _server.StartAsync("server @/d");

        Assert.Equal((expected, "Home_Lab"), (string.Join(' ', node.Of(NodeSetting.Domains)), node.Cluster.Region));
    }

    [Fact]
    public async Task Import_limit_should_be_checked_and_named_if_nothing_is_imported()
    {
        Assert.Null(await _server.RunAsync("server @/d --import-bytes-per-second 10Mb/s --import-minio"));
        Assert.Matches("^s3d: --import-bytes-per-second.*a size such as 100MB, or none", _server.Error);

        _server.Variables["S3D_IMPORT_BYTES_PER_SECOND"] = "10MB/s";
        await _server.StartAsync("server @/d");
        Assert.Contains("S3D_IMPORT_BYTES_PER_SECOND has no effect without --import-minio", _server.Error);
    }

    [Fact]
    public async Task Empty_list_of_origins_should_allow_none()
    {
        _server.Temp.Write("s.toml", "[s3]\ncors_origins = []");

        Assert.Empty((await _server.StartAsync("server @/d --config @/s.toml")).Of(NodeSetting.CorsOrigins));
    }
}
