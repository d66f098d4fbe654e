using System.Security.Cryptography.X509Certificates;
using System.Text;
using Predastore.Shards.Transport;
using Xunit;

namespace Predastore.Shards.Tests.Transport;

/// <summary>Certificate and key files as people save them.</summary>
public sealed class PemTextSpecs : IDisposable
{
    private readonly string _file = Path.GetTempFileName();
    private readonly IssuedCertificate _node;
    private readonly string _ca;

    public PemTextSpecs()
    {
        using DevelopmentCa ca = DevelopmentCa.Create("test cluster");
        (_ca, _node) = (ca.CertificatePem, ca.IssueNode(3, []));
    }

    public static TheoryData<string, Func<string, byte[]>> SameFiles => new()
    {
        { "as it is", Encoding.ASCII.GetBytes },
        { "UTF-16", text => [.. Encoding.Unicode.Preamble, .. Encoding.Unicode.GetBytes(text)] },
        { "UTF-8 with a mark", text => [.. Encoding.UTF8.Preamble, .. Encoding.UTF8.GetBytes(text)] },
        { "Windows line ends", text => Encoding.ASCII.GetBytes(text.Replace("\n", "\r\n")) },
        { "old Mac line ends", text => Encoding.ASCII.GetBytes(text.Replace("\n", "\r")) },
        { "indented", text => Encoding.ASCII.GetBytes("    " + text.Replace("\n", "\n    ")) },
        { "no-break spaces at line ends", text => Encoding.UTF8.GetBytes(text.Replace("\n", "\u00A0\n")) },
        { "a comment in a legacy encoding", text => Encoding.Latin1.GetBytes("friendlyName: Z\u00FCrich\n" + text) },
        { "a Markdown fence", text => Encoding.ASCII.GetBytes($"```\n{text}\n```\n") },
    };

    public void Dispose() => File.Delete(_file);

    [Theory]
    [MemberData(nameof(SameFiles))]
    public void Certificate_and_key_in_another_form_should_read_the_same(string form, Func<string, byte[]> save)
    {
        string cert = Saved(save(_node.CertificatePem)), key = Saved(save(_node.KeyPem));

        using ClusterTrust trust = ClusterTrust.Load(Saved(save(_ca)), cert, key);

        Assert.True(trust.Node == 3, form);
    }

    [Fact]
    public void Other_kinds_of_files_should_be_named()
    {
        using X509Certificate2 cert = X509Certificate2.CreateFromPem(_node.CertificatePem);
        Refused([], "is empty");
        Refused(cert.Export(X509ContentType.Cert), "binary (DER");
        Refused("ssh-ed25519 AAAA"u8.ToArray(), "is not a PEM file");
        Refused(Encoding.UTF8.GetBytes(_node.CertificatePem.Replace("-----", "\u2014\u2014-")), "other dashes");
    }

    [Fact]
    public void Swapped_cut_and_protected_files_should_be_named()
    {
        Assert.Contains("the two files may be swapped", Assert.Throws<InvalidDataException>(() => PemText.Certificates(_node.KeyPem, "a.pem")).Message);
        Assert.Contains("is truncated", Assert.Throws<InvalidDataException>(() => PemText.Certificates(_node.CertificatePem[..200], "a.pem")).Message);
        Assert.Contains("the two files may be swapped", KeyRefused(_node.CertificatePem));
        Assert.Contains("protected with a password", KeyRefused("-----BEGIN ENCRYPTED PRIVATE KEY-----\nAAAA\n-----END ENCRYPTED PRIVATE KEY-----"));
    }

    [Fact]
    public void Chain_should_work_with_its_CA_first()
    {
        using var trust = ClusterTrust.Load(_ca, $"{_ca}\n{_node.CertificatePem}", _node.KeyPem);

        Assert.Equal((3u, true), (trust.Node, trust.Certificate.HasPrivateKey));
    }

    [Fact]
    public void Ed25519_certificate_should_be_named()
    {
        const string Certificate = """
            -----BEGIN CERTIFICATE-----
            MIIBLDCB36ADAgECAhR75QyXXtJBjycuHHj2OpabIHQkyzAFBgMrZXAwDDEKMAgG
            A1UEAwwBZTAeFw0yNjEyMjkxNjU4MjhaFw0yNzAxMjgxNjU4MjhaMAwxCjAIBgNV
            BAMMAWUwKjAFBgMrZXADIQC9XcJ1+EL4YM7oE+2CiN93geSgZb1qy9EvAc00KmyE
            VaNTMFEwHQYDVR0OBBYEFMKq1mo4tjMne0i2BdN1wvv55sNNMB8GA1UdIwQYMBaA
            FMKq1mo4tjMne0i2BdN1wvv55sNNMA8GA1UdEwEB/wQFMAMBAf8wBQYDK2VwA0EA
            plJ31jkTbDZFiNrMsT3CbQnWOash9nfyi8ZaEmG0N2mkT9a+SjEtiEk5D4Ot0M+b
            eRyJ2/9Zsy4s90xBVhTTDQ==
            -----END CERTIFICATE-----
            """;

        Assert.Contains(
            "Ed25519", Assert.Throws<InvalidDataException>(() => PemText.WithKey(Certificate, _node.KeyPem, "a", "b")).Message);
    }

    private string KeyRefused(string key)
        => Assert.Throws<InvalidDataException>(() => PemText.WithKey(_node.CertificatePem, key, "node.pem", "node-key.pem")).Message;

    private void Refused(byte[] content, string words)
    {
        File.WriteAllBytes(_file, content);
        string message = Assert.Throws<InvalidDataException>(() => PemText.Read(_file)).Message;
        Assert.StartsWith(_file, message, StringComparison.Ordinal);
        Assert.Contains(words, message, StringComparison.Ordinal);
    }

    private string Saved(byte[] content)
    {
        File.WriteAllBytes(_file, content);
        return PemText.Read(_file);
    }
}
