using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Predastore.Cluster.Tests.Harness;
using Xunit.Abstractions;

namespace Predastore.Cluster.Tests.Server;

/// <summary>A certificate for clients beside that of the node.</summary>
public sealed class PublicCertificateSpecs(ITestOutputHelper output)
{
    private const string Name = "s3.example.com";

    [Fact]
    public async Task Clients_should_get_the_certificate_of_their_name_and_its_renewal()
    {
        const string Settings = "console_port = 8444\ncert = \"s3.crt\"\nkey = \"s3.key\"";
        using ServerHosts cluster =
            await ServerHosts.CreateAsync(ClusterShape.One with { HasFile = true, S3Settings = Settings }, output);
        string first = Issue();
        await cluster.RunAsync(async () =>
        {
            cluster.StartNode(1);
            // This trusts only the cluster's CA.
            await cluster.WaitReadyAsync();
            int port = cluster.Endpoint(1).Port;
            Assert.Equal([first, first], [await ShownAsync(port), await ShownAsync(8444)]);

            await File.WriteAllTextAsync(cluster.Files["s3.key"], "half a file");
            await UntilAsync(() => Task.FromResult(cluster[1].Tail.Contains("keeps the old certificate")));
            Assert.Equal(first, await ShownAsync(port));

            string second = Issue();
            await UntilAsync(async () => await ShownAsync(port) == second && await ShownAsync(8444) == second);
        });

        Task UntilAsync(Func<Task<bool>> holds) => Wait.UntilAsync(holds, OneServer.Limit, "the node reads the files");

        string Issue()
        {
            using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
            var request = new CertificateRequest($"CN={Name}", key, HashAlgorithmName.SHA256);
            using X509Certificate2 made = request.CreateSelfSigned(
                DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(90));
            File.WriteAllText(cluster.Files["s3.crt"], made.ExportCertificatePem());
            File.WriteAllText(cluster.Files["s3.key"], key.ExportPkcs8PrivateKeyPem());
            return made.Thumbprint;
        }

        async Task<string> ShownAsync(int port)
        {
            using var socket = new TcpClient(cluster.Address(1), port);
            await using var tls = new SslStream(socket.GetStream());
            await tls.AuthenticateAsClientAsync(new SslClientAuthenticationOptions
            {
                TargetHost = Name,
                RemoteCertificateValidationCallback = (_, _, _, errors) => errors == SslPolicyErrors.RemoteCertificateChainErrors,
            });
            return tls.RemoteCertificate!.GetCertHashString();
        }
    }
}
