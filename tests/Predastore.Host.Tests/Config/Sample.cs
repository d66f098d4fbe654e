using Predastore.Host.Config;
using Predastore.Host.Deployment.ClusterFiles;
using Predastore.Host.Plans;

namespace Predastore.Host.Tests.Config;

/// <summary>Cluster files that are right, to be broken one line at a time.</summary>
internal static class Sample
{
    /// <summary>Three nodes on loopback. Tests name its lines.</summary>
    public const string Three =
        """
        version = 1
        region = "eu-west-1"

        [rs]
        data = 2
        parity = 1

        [[db]]
        id = 1
        host = "127.9.9.1"
        port = 6660
        path = "db"

        [[db]]
        id = 2
        host = "127.9.9.2"
        port = 6660
        path = "db"

        [[db]]
        id = 3
        host = "127.9.9.3"
        port = 6660
        path = "db"

        [[storage]]
        id = 1
        host = "127.9.9.1"
        port = 9991
        path = "disk-1"

        [[storage]]
        id = 2
        host = "127.9.9.2"
        port = 9991
        path = "disk-2"

        [[storage]]
        id = 3
        host = "127.9.9.3"
        port = 9991
        path = "disk-3"

        [[auth]]
        access_key_id = "AKIATEST"
        secret_access_key = "abcdefghijklmnop"
        account_id = "123456789012"
        display_name = "a"
        """;

    /// <summary>Every key there is, once.</summary>
    public const string EveryKey =
        """
        version = 1
        region = "eu-west-1"

        [rs]
        data = 1
        parity = 1

        [s3]
        bind = "10.0.0.1"
        port = 443
        plain_port = 80
        domains = ["S3.example.com"]
        strict_region = true
        customer_keys_over_http = true
        copies_up_to_kib = 32

        [cluster]
        name = "prod"
        bind = "0.0.0.0"
        port = 7000

        [metrics]
        bind = "0.0.0.0"
        port = 9100
        token = "s3cret"

        [tls]
        ca = "ca.pem"
        cert = "cert.pem"
        key = "key.pem"

        [vault]
        address = "https://vault.example.com:8200"
        mount = "keys/transit"
        token_file = "vault-token"
        ca = "vault-ca.pem"
        namespace = "ops"

        [transport]
        kind = "tls"
        plain_reads_port = 9990

        [[db]]
        id = 1
        host = "10.0.0.1"
        port = 6660
        path = "/data/db"

        [[storage]]
        id = 11
        node = 1
        host = "10.0.0.1"
        port = 9991
        path = "/data/11"
        weight = 2
        zone = "rack-1"

        [[storage]]
        id = 12
        node = 1
        host = "10.0.0.1"
        port = 9991
        path = "/data/12"
        weight = 4
        zone = "rack-2"

        [[storage]]
        id = 2
        host = "10.0.0.2"
        port = 9991
        path = "/data/2"

        [[auth]]
        access_key_id = "AKIAOPS"
        secret_access_key = "0123456789abcdef"
        account_id = "123456789012"
        display_name = "Ops"
        email = "ops@example.com"
        canonical_id = "aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa"
        admin = true

        [[auth]]
        access_key_id = "AKIAAPP"
        secret_access_key = "0123456789abcdef"
        account_id = "210987654321"

        [[bucket]]
        name = "logs"
        region = "eu-west-1"
        account_id = "210987654321"
        public = true
        """;

    /// <summary>The flags of node 1. Its files do not exist.</summary>
    public static SettingValues FlagsOf(string basePath) => SettingValues.None.With(FileSetting.Node, 1u, "--node")
        .With(FileSetting.BasePath, basePath, "--base-path").With(NodeSetting.MasterKeyFiles, ["/key"], "--encryption-key-file")
        .With(FileSetting.TlsCa, "/ca", "--tls-ca").With(FileSetting.TlsCert, "/cert", "--tls-cert")
        .With(FileSetting.TlsKey, "/cert-key", "--tls-key");

    public static NodePlan PlanOf(ClusterFile file, SettingValues? variables = null)
        => FileNode.PlanOf(file, file, 1, FlagsOf("/base").Over(variables ?? SettingValues.None).Over(file.Settings));
}
