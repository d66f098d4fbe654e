using System.Text.RegularExpressions;
using Predastore.Host.Config;
using Predastore.Host.Deployment.Server;
using Predastore.Host.Features.Access;
using Predastore.Host.Plans;
using Predastore.Http.Auth;
using Predastore.Testing;

namespace Predastore.Host.Tests.Deployment.Server;

/// <summary>A variable that protects something is honoured, or stops the start and <c>--check</c> by its name.</summary>
public sealed partial class ProtectiveVariableSpecs : IDisposable
{
    private const string Parity = "MINIO_STORAGE_CLASS_STANDARD";

    private readonly ServerRunner _server = new();

    public void Dispose() => _server.Dispose();

    [Theory]
    [InlineData("S3D_ENCRYPTION_KEY_FILE=@/k", "use ENCRYPTION_KEY_FILE")]
    [InlineData("S3D_MASTER_KEY_FILE=@/k", "use ENCRYPTION_KEY_FILE")]
    [InlineData("S3D_TLS_CERT=@/c", "use --tls-cert")]
    [InlineData("S3D_TLS_KEY_FILE=@/c", "use --tls-key")]
    [InlineData("S3D_AUDIT_LOG=stdout", "use --audit-log")]
    [InlineData("S3D_CERT_DIR=@", "use S3D_CERTS_DIR")]
    [InlineData("s3d_certs_dir=@", "use S3D_CERTS_DIR")]
    [InlineData("S3D_ROOT_PASWORD=s3cret-text", "use S3D_ROOT_PASSWORD")]
    [InlineData("S3D_TRUSTED_PROXIES=10.0.0.1", "use [s3] trusted_proxies")]
    [InlineData("S3D_PORT=9000", "use S3D_ADDRESS")]
    [InlineData("S3D_IDENTITY_LDAP_SERVER_ADDR=dc", "use MINIO_IDENTITY_LDAP_SERVER_ADDR")]
    [InlineData("MINIO_KMS_KES_ENDPOINT=https://127.0.0.1", "--encryption-key-file")]
    [InlineData("MINIO_KMS_SECRET_KEY=s3cret", "32 bytes")]
    [InlineData("MINIO_AUDIT_WEBHOOK_ENABLE_A=on", "--audit-log")]
    [InlineData("MINIO_AUDIT_KAFKA_BROKERS=s3cret", "--audit-log")]
    [InlineData("MINIO_POLICY_PLUGIN_URL=http://127.0.0.1/s3cret", "policies")]
    [InlineData("MINIO_API_STALE_UPLOADS_EXPIRY=720h", "lifecycle rule")]
    [InlineData("MINIO_API_ROOT_ACCESS=of", "write on or off")]
    [InlineData("MINIO_BROWSER=of", "write on or off")]
    [InlineData("MINIO_OPTS=--encryption-key-file=@/k", "command line")]
    [InlineData("MINIO_OPTS=--config=@/config.yaml", "is not read")]
    [InlineData("MINIO_ROOTDRIVE_THRESHOLD_SIZE=100GiB", "unmounted drive")]
    [InlineData("S3D_PARITY=4", $"use {Parity}")]
    [InlineData("MINIO_OPTS=--certs-dir=@/none", "has neither public.crt")]
    [InlineData($"{Parity}=EC:1", "at most EC:0")]
    public async Task Variable_that_cannot_be_honoured_should_stop_the_start_and_the_check(string variable, string advice)
    {
        Set(variable);
        foreach (string words in (string[])["server @/d --check", "server @/d"])
        {
            Assert.Null(await _server.RunAsync(words));
            Assert.Matches($@"\As3d: (?!warning).*{variable.Split('=')[0]}.*\n\z", _server.Error);
            Assert.Contains(advice, _server.Error);
            Assert.DoesNotContain("s3cret", _server.Error);
            Assert.Empty(_server.Out);
        }

        Assert.False(Path.Exists(_server.Temp["d"]));
    }

    [Theory]
    [InlineData("S3D_SERVICE_HOST=10.0.0.1 S3D_SERVICE_PORT=9000 S3D_SERVICE_PORT_CONSOLE=9001 S3D_PORT=tcp://10.0.0.1:9000 "
        + "S3D_PORT_9000_TCP=tcp://10.0.0.1:9000 S3D_PORT_9000_TCP_PORT=9000 S3D_CONSOLE_PORT=tcp://10.0.0.2:9001")]
    [InlineData("S3D_COLOUR=red S3D_VERSION=1 S3D_IMAGE=a S3D_ENDPOINT=a S3D_TLS_CERT=")]
    [InlineData("MINIO_AUDIT_WEBHOOK_ENABLE_A=off MINIO_AUDIT_WEBHOOK_ENDPOINT_A=a MINIO_WORM=off MINIO_KMS_AUTO_ENCRYPTION=on "
        + "MINIO_API_STALE_UPLOADS_EXPIRY=24h MINIO_KMS_SERVER_SERVICE_HOST=10.0.0.1")]
    public async Task Other_unknown_names_should_warn(string variables)
    {
        Set(variables);

        await _server.StartAsync("server @/d");

        Assert.All(variables.Split(' '), one => Assert.Matches($@"warning: .*\b{one.Split('=')[0]}\b", _server.Error));
    }

    [Fact]
    public async Task Node_with_a_cluster_file_should_judge_only_its_own_names()
    {
        Set("S3D_ENCRYPTION_KEY_FILE=@/k MINIO_KMS_SERVER=a");

        Assert.Null(await _server.RunAsync("--config @/none.toml"));

        Assert.StartsWith("s3d: S3D_ENCRYPTION_KEY_FILE has no effect", _server.Error);
        Assert.DoesNotContain("MINIO", _server.Error);
    }

    [Fact]
    public void Names_of_the_scripts_the_chart_and_the_packages_should_be_known()
    {
        string[] names =
        [
            .. from directory in (string[])["deploy", "scripts", "docs/guides", "docs/tutorials", "tests/kubernetes"]
               from file in Directory.EnumerateFiles(Path.Combine(Checkout.Root, directory), "*", SearchOption.AllDirectories)
               from name in OwnName().Matches(File.ReadAllText(file))
               select name.Value,
        ];

        Assert.Contains("S3D_PROGRAM", names);
        Assert.All(names.Distinct(), name => Assert.True(OwnVariables.IsKnown(name), name));
    }

    [Fact]
    public async Task Root_key_and_name_of_the_KMS_key_should_reach_the_node()
    {
        Set($"MINIO_API_ROOT_ACCESS=off MINIO_KMS_SECRET_KEY=app-key:{Convert.ToBase64String(new byte[32])}");

        NodePlan node = await _server.StartAsync("server @/d");

        FixedAccounts accounts = RootAccounts.Of(node.Self.Accounts, node.Settings);
        Assert.Null(accounts.FindKey(node.Self.Accounts[0].AccessKeyId));
        Assert.Equal((true, "app-key"), (accounts.Accounts.Single().IsAdmin, node.Self.KmsKey));
    }

    [Fact]
    public async Task Store_should_never_start_with_less_parity_than_the_storage_class()
    {
        Set($"{Parity}=EC:4");
        await _server.StartAsync("server @/d{1...8}");
        NodePlan again = await _server.StartAsync("server @/d{1...8}");
        Assert.Equal((4, 4), (again.Cluster.Rs.Data, again.Cluster.Rs.Parity));

        Set($"{Parity}=EC:1");
        Assert.Equal(2, (await _server.StartAsync("server @/e{1...8}")).Cluster.Rs.Parity);
        Set($"{Parity}=EC:4");
        foreach (string words in (string[])["server @/e{1...8} --check", "server @/e{1...8}"])
        {
            Assert.Null(await _server.RunAsync(words));
            Assert.StartsWith($"s3d: {Parity}: it asks for EC:4, but the store has EC:2", _server.Error);
        }
    }

    [Theory]
    [InlineData(1, 16, 4, "8+4")]
    [InlineData(4, 4, 4, "8+4")]
    [InlineData(4, 2, 4, "4+4")]
    [InlineData(3, 8, 3, "6+3")]
    [InlineData(2, 8, 4, "4+4")]
    [InlineData(4, 4, 1, "2+2")]
    public void New_cluster_should_get_the_parity_and_survive_a_host(int hosts, int disks, int parity, string scheme)
    {
        var required = new RequiredParity(SettingValues.None.With(ServerSetting.Parity, parity, Parity));

        ClusterLayout layout = required.LayoutFor([.. Enumerable.Repeat(disks, hosts)]);

        Assert.Equal(scheme, $"{layout.Data}+{layout.Parity}");
    }

    [GeneratedRegex(@"\bS3D_[A-Z_]*[A-Z]\b")]
    private static partial Regex OwnName();

    private void Set(string variables)
    {
        foreach (string[] pair in variables.Split(' ').Select(one => one.Split('=', 2)))
            _server.Variables[pair[0]] = pair[1];
    }
}
