using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Predastore.Cluster.Tests.Harness;
using Predastore.Testing;

namespace Predastore.Cluster.Tests.Manual;

/// <summary>
/// Turns the shell of a <see cref="PageRunner"/> into the terminals of hosts with TLS. Their certificate is self-signed, and
/// covers neither localhost nor an address. The commands of a page get no CA, no scheme and no endpoint.
/// </summary>
internal static class TlsHosts
{
    public const string Name = "s3.example.test";

    // "on N" opens the terminal of host N. "serve" starts or restarts its server in the background, as a unit would.
    private const string Functions = """
        export HOME=$PWD/home XDG_STATE_HOME= XDG_CONFIG_HOME=
        declare -a server_pid server_line
        on() {
          host=$1
          export S3D_ADDRESS=$NETWORK$1:9000
          mkdir -p "$PWD/host$1"
          ROOT=$PWD/host$1
        }
        stop() {
          [[ -z ${server_pid[host]} ]] || { kill "${server_pid[host]}"; wait "${server_pid[host]}"; }
          server_pid[host]=
        }
        launch() {
          stop
          server_line[host]=$(printf '%q ' "$@")
          [[ $* == *--tls-cert* ]] || set -- "$@" --tls-cert fullchain.pem --tls-key key.pem
          s3d server "$@" --stop-grace 0 >> "host$host.log" 2>&1 &
          server_pid[host]=$!
        }
        serve() {
          launch "$@"
          s3d wait --timeout 150 || { cat "host$host.log"; false; }
        }
        systemctl() {
          eval "serve ${server_line[host]}"
        }
        """;

    /// <summary>Opens the terminal of host 1.</summary>
    public static async Task PrepareAsync(PageRunner page, LoopbackNetwork network)
    {
        IssueCertificate(page);
        page.Replacements["s3d server"] = "serve";
        page.Replacements["/mnt/backups"] = "$PWD/backups";
        page.Replacements[" /mnt/"] = " $ROOT/";
        page.Replacements["/var/lib/predastore"] = "$ROOT/state";
        page.Replacements["/media/safe"] = "$PWD";
        await page.TypeAsync($"NETWORK={network.Prefix}\n{Functions}\non 1");
    }

    /// <summary>Writes a new certificate and its key.</summary>
    public static void IssueCertificate(PageRunner page)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest($"CN={Name}", key, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        names.AddDnsName(Name);
        request.CertificateExtensions.Add(names.Build());
        using X509Certificate2 made =
            request.CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(90));
        File.WriteAllText(Path.Combine(page.Shell.Folder, "fullchain.pem"), made.ExportCertificatePem());
        File.WriteAllText(Path.Combine(page.Shell.Folder, "key.pem"), key.ExportPkcs8PrivateKeyPem());
    }

    /// <summary>A call of curl that trusts only the current certificate. <paramref name="path"/> follows it.</summary>
    public static string Curl(string address, string path)
        => $"curl --silent --show-error --fail --cacert fullchain.pem --resolve {Name}:9000:{address} https://{Name}:9000{path}";
}
