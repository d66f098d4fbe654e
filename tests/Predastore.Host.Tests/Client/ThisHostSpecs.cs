using System.CommandLine;
using System.Diagnostics;
using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Microsoft.AspNetCore.Http;
using Predastore.Host.Client;
using Predastore.Host.Commands;
using Predastore.Host.Config;
using Predastore.Host.Deployment.Server;
using Predastore.Host.Tests.Commands;
using Predastore.Host.Tests.Deployment;
using Predastore.Testing;

namespace Predastore.Host.Tests.Client;

/// <summary>Commands without options on a host. In the data of these tests, @ stands for the root of its file system.</summary>
public sealed class ThisHostSpecs : CommandSpecs
{
    private const string Root = "S3D_ROOT_USER=own;S3D_ROOT_PASSWORD=a-long-secret";
    private const string Aws = "AWS_ACCESS_KEY_ID=ann;AWS_SECRET_ACCESS_KEY=s";
    private const string Unit = "etc/default/predastore", Certificate = "certs/public.crt";

    // Its certificate does not cover this address.
    private static readonly IPAddress Uncovered = IPAddress.Parse("127.0.0.2");

    public ThisHostSpecs()
    {
        (_runner.SystemRoot, _runner.Environment["HOME"]) = (_temp.Path, _temp["home"]);
        Write(Certificate, "");
    }

    [Theory]
    [InlineData("", "http://127.0.0.1:9000/")]
    [InlineData("S3D_ADDRESS=:9100", "http://127.0.0.1:9100/")]
    [InlineData("S3D_ADDRESS=0.0.0.0:9100", "http://127.0.0.1:9100/")]
    [InlineData("S3D_ADDRESS=\"127.0.0.7:9100\"", "http://127.0.0.7:9100/")]
    [InlineData("S3D_ADDRESS=[::1]:9100", "http://[::1]:9100/")]
    [InlineData("S3D_ADDRESS=:9100;MINIO_OPTS=--address :9200", "http://127.0.0.1:9100/")]
    [InlineData("S3D_CERTS_DIR=@/certs", "https://127.0.0.1:9000/")]
    public void Variables_should_name_the_server_whatever_is_installed(string variables, string endpoint)
    {
        InstallUnit("MINIO_OPTS='--address :9300'");
        Record("https://127.0.0.1:9300", ofUnit: true);

        Assert.Equal($"own {endpoint}", Describe(Resolve($"{Root};{variables}")));
    }

    [Theory]
    [InlineData("", "http://127.0.0.1:9000/", null)]
    [InlineData("MINIO_OPTS='--certs-dir @/certs --address :443'", "https://127.0.0.1/", Certificate)]
    [InlineData("MINIO_OPTS='-S=../../../certs'", "https://127.0.0.1:9000/", Certificate)]
    [InlineData("MINIO_OPTS='--tls-cert @/a.pem --tls-key @/a.key'", "https://127.0.0.1:9000/", "a.pem")]
    [InlineData("MINIO_OPTS='--config-dir @'", "https://127.0.0.1:9000/", Certificate)]
    [InlineData("MINIO_OPTS='--local-config @/settings.toml'", "https://127.0.0.1:9000/", Certificate)]
    [InlineData("MINIO_OPTS='--address :9200'\nS3D_ADDRESS=:9100", "http://127.0.0.1:9200/", null)]
    [InlineData("MINIO_VOLUMES='https://host{1...3}/data'", "https://127.0.0.1:9000/", null)]
    public void File_of_the_unit_should_give_scheme_address_and_certificate(string lines, string endpoint, string? pinned)
    {
        Write("settings.toml", $"[s3]\ncert = \"{Certificate}\"\nkey = \"certs/private.key\"");
        InstallUnit(lines);

        StatusTarget target = Resolve(Aws);

        Assert.Equal($"ann {endpoint}", Describe(target));
        Assert.Equal(pinned is null ? [] : [_temp[pinned]], target.PinnedFiles);
    }

    [Fact]
    public void Running_server_should_win_over_a_file_that_was_edited_since_its_start()
    {
        InstallUnit("MINIO_OPTS='--certs-dir @/certs'");
        Record("http://127.0.0.1:9100", ofUnit: true);
        Assert.Equal(("unit http://127.0.0.1:9100/", "eu-1"), (Describe(Resolve("")), Resolve("").Region));

        using Process ended = Process.Start("true");
        ended.WaitForExit();
        Record("http://127.0.0.1:9100", ofUnit: true, pid: ended.Id);
        Assert.Equal("unit https://127.0.0.1:9000/", Describe(Resolve("")));
    }

    [Fact]
    public void Root_key_of_the_host_should_go_nowhere_else_and_replace_no_other_key()
    {
        InstallUnit("");

        Assert.Contains("no credentials", Refusal("", "--endpoint https://other.test"));
        Assert.Contains("no credentials", Refusal("AWS_ENDPOINT_URL=https://other.test"));
        Assert.Contains("found no server", Refusal("S3D_ADDRESS=:9100"));
        Assert.Contains("found no server", Refusal("AWS_ENDPOINT_URL_S3=https://other.test"));
        Assert.Contains("no credentials", Refusal("AWS_ACCESS_KEY_ID=ann"));
        Assert.Equal("ann http://127.0.0.1:9000/", Describe(Resolve(Aws)));
    }

    [Fact]
    public void Generated_root_key_should_be_read_only_if_the_server_uses_it()
    {
        Record("https://127.0.0.1:9000");
        Write("data/_predastore/root.key", "S3D_ROOT_USER=generated\nS3D_ROOT_PASSWORD=a-long-secret\n");
        Assert.Equal("generated https://127.0.0.1:9000/", Describe(Resolve("")));

        Write("data/_predastore/root.key", "S3D_ROOT_USER=earlier\nS3D_ROOT_PASSWORD=a-long-secret\n");
        Assert.Contains("no credentials", Refusal(""));
    }

    [Fact]
    public void Record_should_not_count_for_a_later_process_with_its_id()
    {
        Record("http://127.0.0.1:9100", ofUnit: true);
        Write("data/_predastore/root.key", "S3D_ROOT_USER=generated\nS3D_ROOT_PASSWORD=a-long-secret\n");
        Assert.Equal("generated http://127.0.0.1:9100/", Describe(Resolve("")));

        using Process later = Process.Start(new ProcessStartInfo("cat") { RedirectStandardInput = true })!;
        string file = _temp["run/predastore/endpoint.server"];
        File.WriteAllText(file, File.ReadAllText(file).Replace($"\"pid\":{Environment.ProcessId}", $"\"pid\":{later.Id}"));
        string refusal = Refusal("");
        later.StandardInput.Close();

        Assert.Contains("found no server", refusal);
    }

    [Fact]
    public async Task Cluster_file_of_the_other_unit_should_count_unless_the_server_unit_is_enabled()
    {
        InstallUnit("");
        Assert.Equal(0, await _runner.RunAsync("setup", "--out", _temp["c"], "--host", "a.test"));
        Write("etc/predastore/cluster.toml", await File.ReadAllTextAsync(_temp["c/hosts/a.test/cluster.toml"]));
        Assert.Equal([new Uri("https://a.test:8443")], Resolve("").Endpoints);

        Write("etc/systemd/system/multi-user.target.wants/predastore-server.service", "");
        Assert.Contains("systemctl status predastore-server", Refusal(""));
    }

    [Theory]
    [InlineData("")]
    [InlineData("{\"endpoint\":\"https://127.0.0.1:9100\"}")]
    [InlineData("null")]
    [InlineData("{\"endpoint\":")]
    public void Damaged_record_should_be_ignored(string text)
    {
        InstallUnit("MINIO_OPTS='--certs-dir @/certs'");
        Write("run/predastore/endpoint.server", text);

        Assert.Equal("unit https://127.0.0.1:9000/", Describe(Resolve("")));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Peer_with_another_certificate_should_get_no_request(bool isRecorded)
    {
        int requests = 0;
        await using FakeDoor door = await FakeDoor.StartAsync(
            http => http.Response.WriteAsync($"<ListAllMyBucketsResult n=\"{Interlocked.Increment(ref requests)}\"/>"),
            Uncovered);
        InstallUnit($"MINIO_OPTS='--certs-dir @/certs --address {door.Address.Authority}'");

        Pin(door.CaPem);
        Assert.Contains("does not present the certificate of", await _runner.FailAsync(ExitCode.Unreachable, "bucket", "list"));
        Assert.Equal(0, requests);

        Pin(door.CertificatePem);
        Assert.Equal((0, 0), (await _runner.RunAsync("bucket", "list"), await _runner.RunAsync("wait")));
        Assert.Equal(2, requests);

        void Pin(string pem)
        {
            if (isRecorded)
                Record(door.Address.ToString(), ofUnit: true, pem);
            else
                Write(Certificate, pem);
        }
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Listener_on_the_port_of_a_stopped_unit_should_get_no_request(bool namesFile)
    {
        int requests = 0;
        await using SmallServer other = await SmallServer.StartAsync((_, _) => Task.FromResult(++requests));
        InstallUnit($"MINIO_OPTS='--address {new Uri(other.Url).Authority}'");
        if (namesFile)
            _runner.Environment["MINIO_CONFIG_ENV_FILE"] = _temp[Unit];

        string error = await _runner.FailAsync(ExitCode.Unreachable, "admin", "user", "add", "--name", "ann");

        Assert.Contains("no server runs on this host", error);
        Assert.Equal(0, requests);
    }

    [Fact]
    public async Task Wrong_scheme_should_be_explained_and_not_be_changed()
    {
        await using FakeDoor https = await FakeDoor.StartAsync(_ => Task.CompletedTask);
        await using SmallServer http = await SmallServer.StartAsync((_, _) => Task.CompletedTask);

        InstallUnit("");
        Record($"http://{https.Address.Authority}", ofUnit: true);
        Assert.Contains("if the node uses TLS", await _runner.FailAsync(ExitCode.Unreachable, "status"));
        File.Delete(_temp["run/predastore/endpoint.server"]);
        InstallUnit($"MINIO_OPTS='--address {new Uri(http.Url).Authority} --certs-dir @/certs'");
        Write(Certificate, https.CertificatePem);
        Assert.Contains("may use plain HTTP", await _runner.FailAsync(ExitCode.Unreachable, "status"));
    }

    [Fact]
    public async Task Wait_should_use_the_ca_of_the_variables_and_need_no_key()
    {
        await using FakeDoor door = await FakeDoor.StartAsync(_ => Task.CompletedTask);
        _runner.Environment["AWS_CA_BUNDLE"] = Write("ca.pem", door.CaPem);
        _runner.Environment["AWS_PROFILE"] = "meant-for-another-tool";

        Assert.Equal(0, await _runner.RunAsync("wait", "--endpoint", door.Address.ToString()));
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task Wait_should_say_why_it_waits_and_find_a_server_that_starts_later()
    {
        await using FakeDoor door = await FakeDoor.StartAsync(_ => Task.CompletedTask, Uncovered);
        _runner.Environment["S3D_ADDRESS"] = door.Address.Authority;

        Task<int> waiting = CommandLine.RunAsync(["wait"], _runner.Context with { Error = _runner.Context.Out });
        await Poll.UntilAsync(() => _runner.HasSaid($"Waiting for {door.Address.Authority}: "), TimeSpan.FromSeconds(30));
        Record(door.Address.ToString(), certificate: door.CertificatePem);

        Assert.Equal(0, await waiting);
    }

    [Fact]
    public async Task Server_should_be_found_from_the_moment_that_it_has_its_port()
    {
        using var server = new ServerRunner { IsTerminal = true, Variables = { ["HOME"] = _temp["home"] } };
        server.WriteCertificate("tls");

        // The fake node never opens its gateway.
        await server.StartAsync("server @/d --certs-dir @/tls");
        StatusTarget target = Resolve($"S3D_ADDRESS={server.Host}:9100");

        Assert.Equal([new Uri($"https://{server.Host}:9100")], target.Endpoints);
        Assert.Contains($"secret {target.Credentials.SecretAccessKey}", server.Out);
        Assert.Contains(
            await File.ReadAllTextAsync(server.Temp["tls/public.crt"]), await File.ReadAllTextAsync(target.PinnedFiles[0]));
    }

    [Fact]
    public async Task Server_should_write_no_record_into_a_data_directory()
    {
        using var server = new ServerRunner { Variables = { ["HOME"] = "@/d" } };

        await server.StartAsync("server @/d");

        Assert.Equal([server.Temp["d/_predastore"]], Directory.GetFileSystemEntries(server.Temp["d"]));
    }

    [Theory]
    [InlineData("host2 host1", "localhost host1", "host1")]
    [InlineData("*.s3.test s3.test", "localhost", "s3.test")]
    [InlineData("*.s3.test", "localhost host1.s3.test", "host1.s3.test")]
    [InlineData("*.s3.test", "localhost", "HOST.s3.test")]
    public void Banner_should_name_a_host_that_the_certificate_covers(string names, string hosts, string expected)
    {
        using var key = ECDsa.Create();
        var request = new CertificateRequest("CN=test", key, HashAlgorithmName.SHA256);
        var alternatives = new SubjectAlternativeNameBuilder();
        Array.ForEach(names.Split(' '), alternatives.AddDnsName);
        request.CertificateExtensions.Add(alternatives.Build());
        using X509Certificate2 certificate = request.CreateSelfSigned(DateTimeOffset.UnixEpoch, DateTimeOffset.UtcNow);

        Assert.Equal(expected, ServerGuide.CoveredHost(certificate, hosts.Split(' ')));
    }

    private static string Describe(StatusTarget target) => $"{target.Credentials.AccessKeyId} {target.Endpoints.Single()}";

    private void InstallUnit(string lines) => Write(Unit, $"MINIO_ROOT_USER=unit\nMINIO_ROOT_PASSWORD=a-long-secret\n{lines}\n");

    private void Record(string url, bool ofUnit = false, string? certificate = null, int? pid = null)
        => new ServerRecord(new Uri(url), "eu-1", "generated", _temp["data"], [], pid ?? Environment.ProcessId).Write(
            ofUnit ? _temp["run/predastore/endpoint.server"] : ServerRecord.PathOf(_runner.Context.Environment, new Uri(url))!,
            certificate);

    private string Write(string name, string text)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(_temp[name])!);
        return _temp.Write(name, text.Replace("@", _temp.Path, StringComparison.Ordinal));
    }

    private string Refusal(string variables, string flags = "")
        => Assert.Throws<StartupException>(() => Resolve(variables, flags)).Message;

    private StatusTarget Resolve(string variables, string flags = "")
    {
        Dictionary<string, string> all = new(_runner.Environment);
        foreach (string[] pair in variables.Split(';', StringSplitOptions.RemoveEmptyEntries).Select(one => one.Split('=', 2)))
            all[pair[0]] = pair[1].Replace("@", _temp.Path, StringComparison.Ordinal);
        var command = new Command("test");
        return new TargetOptions(command)
            .Read(command.Parse(flags), _runner.Context with { Environment = all.GetValueOrDefault });
    }
}
