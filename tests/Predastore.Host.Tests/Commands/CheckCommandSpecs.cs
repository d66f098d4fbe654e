using Predastore.Host.Config;
using Predastore.Host.Tests.Config;
using Predastore.Shards.Transport;
using Xunit;

namespace Predastore.Host.Tests.Commands;

/// <summary>What a start would refuse, <c>s3d check</c> refuses with the same words.</summary>
public sealed class CheckCommandSpecs : CommandSpecs
{
    private readonly string _file;

    public CheckCommandSpecs() => _file = _temp.Write("x.toml", Sample.Three);

    [Fact]
    public async Task Good_files_should_be_listed()
    {
        await MakeAsync();

        Assert.True(await _runner.RunAsync(Args("{node}")) == 0, _runner.Error.ToString());

        string said = _runner.Out.ToString();
        for (int node = 1; node <= 3; node++)
            Assert.Contains($"certificate of node {node}: {_temp[$"c/node-{node}.pem"]}, valid until ", said);
        Assert.Contains($"master key: {_temp["key"]}", said);
        Assert.DoesNotContain("warning", said);
    }

    [Fact]
    public async Task Files_that_a_start_would_refuse_should_be_refused()
    {
        await MakeAsync();
        Assert.Contains("belongs to node 2, but this is node 1", await RefusedAsync([.. Args("2"), "--node", "1"]));
        Assert.Contains("must be one of 1, 2, 3", await RefusedAsync([.. Args("1"), "--node", "9"]));

        using (DevelopmentCa other = DevelopmentCa.Create("staging"))
            PemFile.WriteCertificate(_temp["c/ca.pem"], other.CertificatePem);
        Assert.Contains("and the trusted CA is 'staging'", await RefusedAsync(Args("1")));
        File.Copy(_temp["c/node-2-key.pem"], _temp["c/node-1-key.pem"], overwrite: true);
        Assert.Contains($"{_temp["c/node-1-key.pem"]} cannot be read or does not belong to {_temp["c/node-1.pem"]}", await RefusedAsync(Args("1")));
        File.SetUnixFileMode(_temp["c/node-1-key.pem"], UnixFileMode.UserRead | UnixFileMode.OtherRead);
        Assert.Contains("chmod 600", await RefusedAsync(Args("1")));
        File.Delete(_temp["c/node-1-key.pem"]);
        Assert.Contains("does not exist", await RefusedAsync(Args("1")));
    }

    [Fact]
    public async Task Expired_certificate_should_be_refused_with_its_day()
    {
        using DevelopmentCa ca = DevelopmentCa.Create("test");
        DateTimeOffset ended = DateTimeOffset.UtcNow.AddMinutes(-10);
        IssuedCertificate node = ca.IssueNode(1, [], ended.AddMinutes(-20), ended);
        Directory.CreateDirectory(_temp["c"]);
        PemFile.WriteCertificate(_temp["c/ca.pem"], ca.CertificatePem);
        PemFile.WriteCertificate(_temp["c/node-1.pem"], node.CertificatePem);
        PemFile.WriteKey(_temp["c/node-1-key.pem"], node.KeyPem);

        string error = await RefusedAsync([.. Args("1")[..^2]]);

        Assert.Contains($"it expired on {ended:yyyy-MM-dd HH:mm} UTC", error);
        Assert.Contains(_temp["c/node-1.pem"], error);
    }

    [Fact]
    public async Task Certificate_for_another_address_should_be_a_warning()
    {
        await MakeAsync();
        _temp.Write("x.toml", Sample.Three.Replace("127.9.9.1", "127.9.9.11"));

        Assert.Equal(0, await _runner.RunAsync(Args("1")));

        Assert.Contains($"warning: {_temp["c/node-1.pem"]} is not valid for 127.9.9.11", _runner.Out.ToString());
    }

    [Theory]
    [InlineData(33, "An editor may have added a newline")]
    [InlineData(65, "xxd -r -p")]
    [InlineData(45, "base64 -d")]
    public async Task Master_key_in_another_form_should_be_named(int bytes, string words)
    {
        File.WriteAllBytes(_temp["key"], new byte[bytes]);
        File.SetUnixFileMode(_temp["key"], UnixFileMode.UserRead | UnixFileMode.UserWrite);

        Assert.Contains(words, await RefusedAsync(["check", "--config", _file, "--encryption-key-file", _temp["key"]]));
    }

    [Fact]
    public async Task Files_named_in_the_cluster_file_should_be_checked_where_they_are()
    {
        _temp.Write("x.toml", Sample.Three + "\n[tls]\nca = \"c/ca.pem\"\ncert = \"c/node-{node}.pem\"\nkey = \"c/node-{node}-key.pem\"\n");
        Assert.Equal(0, await _runner.RunAsync("check", "--config", _file));
        Assert.Contains("not checked: the TLS files of node 2 are not on this machine", _runner.Out.ToString());

        await MakeAsync();
        File.Copy(_temp["c/node-1.pem"], _temp["c/node-2.pem"], overwrite: true);
        Assert.Contains("node-2-key.pem cannot be read or does not belong to", await RefusedAsync(["check", "--config", _file]));
        Assert.Equal(0, await _runner.RunAsync("check", "--config", _file, "--list-nodes"));
    }

    private async Task MakeAsync()
    {
        Assert.Equal(0, await _runner.RunAsync("certs", "--config", _file, "--out", _temp["c"]));
        Assert.Equal(0, await _runner.RunAsync("keygen", "--out", _temp["key"]));
        _runner.Out.GetStringBuilder().Clear();
    }

    private string[] Args(string node) =>
    [
        "check", "--config", _file, "--tls-ca", _temp["c/ca.pem"], "--tls-cert", _temp[$"c/node-{node}.pem"], "--tls-key",
        _temp[$"c/node-{node}-key.pem"], "--encryption-key-file", _temp["key"],
    ];

    private Task<string> RefusedAsync(string[] args) => _runner.FailAsync(ExitCode.Startup, args);
}
