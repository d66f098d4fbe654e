using Microsoft.Extensions.Logging.Abstractions;
using Predastore.Host.Features.Certificates;
using Predastore.Host.Plans;
using Predastore.Shards.Transport;
using Xunit;

namespace Predastore.Host.Tests.Nodes;

public sealed class CertificateWatchSpecs : IDisposable
{
    private readonly TempFolder _folder = new();
    private readonly DevelopmentCa _ca = DevelopmentCa.Create("first");
    private readonly TlsFiles _files;
    private readonly ClusterTrust _trust;
    private readonly CertificateWatch _watch;

    public CertificateWatchSpecs()
    {
        _files = new TlsFiles(At("ca.pem"), At("node-1.pem"), At("node-1-key.pem"));
        File.WriteAllText(_files.CaFile, _ca.CertificatePem);
        Write(_ca.IssueNode(1, ["127.0.0.1"]));
        _trust = ClusterTrust.LoadFiles(_files.CaFile, _files.CertFile, _files.KeyFile);
        _watch = new CertificateWatch(_files, _trust, NullLogger.Instance);
    }

    public void Dispose()
    {
        _trust.Dispose();
        _ca.Dispose();
        _folder.Dispose();
    }

    [Fact]
    public void New_certificate_should_be_taken_once_its_files_stay_as_they_are()
    {
        string old = _trust.Certificate.Thumbprint;
        Write(_ca.IssueNode(1, ["127.0.0.1"]));
        _watch.Look();
        Assert.Equal(old, _trust.Certificate.Thumbprint);
        _watch.Look();
        Assert.NotEqual(old, _trust.Certificate.Thumbprint);
        Assert.Equal(_trust.Certificate.Thumbprint, _trust.CertificateContext.TargetCertificate.Thumbprint);
    }

    [Fact]
    public void Certificate_that_does_not_fit_should_leave_the_old_one()
    {
        string old = _trust.Certificate.Thumbprint;
        Write(_ca.IssueNode(2, ["127.0.0.1"]));
        Look();
        Assert.Equal(old, _trust.Certificate.Thumbprint);
        File.Delete(_files.KeyFile);
        Look();
        Assert.Equal(old, _trust.Certificate.Thumbprint);
        Write(_ca.IssueNode(1, ["127.0.0.1"]));
        Look();
        Assert.NotEqual(old, _trust.Certificate.Thumbprint);
    }

    [Fact]
    public void New_CA_should_be_trusted_beside_the_old_one()
    {
        using DevelopmentCa next = DevelopmentCa.Create("second");
        using ClusterTrust other = Trust(next, 2), same = Trust(_ca, 2);
        Assert.False(_trust.TryValidatePeer(other.Certificate, 2, out _, out _));
        File.WriteAllText(_files.CaFile, _ca.CertificatePem + "\n" + next.CertificatePem);
        Look();
        Assert.True(_trust.TryValidatePeer(other.Certificate, 2, out _, out string reason), reason);
        Assert.True(_trust.TryValidatePeer(same.Certificate, 2, out _, out reason), reason);
    }

    private static ClusterTrust Trust(DevelopmentCa ca, uint node)
    {
        IssuedCertificate issued = ca.IssueNode(node, ["127.0.0.1"]);
        return ClusterTrust.Load(ca.CertificatePem, issued.CertificatePem, issued.KeyPem);
    }

    private void Look()
    {
        _watch.Look();
        _watch.Look();
    }

    private string At(string name) => _folder[name];

    private void Write(IssuedCertificate issued)
    {
        File.WriteAllText(_files.CertFile, issued.CertificatePem);
        File.WriteAllText(_files.KeyFile, issued.KeyPem);
        if (!OperatingSystem.IsWindows())
            File.SetUnixFileMode(_files.KeyFile, UnixFileMode.UserRead | UnixFileMode.UserWrite);
    }
}
