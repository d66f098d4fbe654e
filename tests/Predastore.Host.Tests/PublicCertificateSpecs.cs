using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Predastore.Host.Config;
using Predastore.Host.Files;
using Predastore.Shards.Transport;

namespace Predastore.Host.Tests;

public sealed class PublicCertificateSpecs
{
    [SkippableFact]
    public void Certificate_that_would_fail_every_handshake_should_be_refused_when_it_is_loaded()
    {
        Skip.IfNot(TlsEngines.Default == TlsEngine.OpenSsl, "It needs OpenSSL 3.");
        using var folder = new TempFolder();
        using var key = RSA.Create(512);
        var request = new CertificateRequest("CN=s3.test", key, HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1);
        using X509Certificate2 weak = request.CreateSelfSigned(DateTimeOffset.UtcNow, DateTimeOffset.UtcNow.AddDays(1));
        var files = new CertificateFiles(
            folder.Write("public.crt", weak.ExportCertificatePem()), folder.Write("private.key", key.ExportPkcs8PrivateKeyPem()));

        StartupException error = Assert.Throws<StartupException>(() => new PublicCertificate(files));

        Assert.Contains(files.Cert, error.Message, StringComparison.Ordinal);
        Assert.Contains("key too small", error.Message, StringComparison.Ordinal);
    }
}
