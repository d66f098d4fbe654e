using Microsoft.Extensions.Logging.Abstractions;
using Predastore.Actors.Metadata;
using Predastore.Host.Files;
using Predastore.Host.Tests.Events;
using Predastore.Http.Outbound;
using Predastore.Shards.Transport;

namespace Predastore.Host.Tests.Deployment.Server;

/// <summary>These tests change what the whole process trusts, so they run alone.</summary>
[Trait("Tier", "Full")]
[Collection(nameof(DefaultTrust))]
[CollectionDefinition(nameof(DefaultTrust), DisableParallelization = true)]
public sealed class CertificateExtrasSpecs : IDisposable
{
    private readonly ServerRunner _server = new();
    private readonly DevelopmentCa _ca = DevelopmentCa.Create("company");

    public void Dispose()
    {
        DefaultTrust.Extend([]);
        _server.Dispose();
        _ca.Dispose();
    }

    [Fact]
    public async Task Subdirectory_should_serve_its_names_and_be_renewed_or_give_a_warning()
    {
        string inner = Issue("certs", "inner.test"), outer = Issue("certs/outer", "outer.test");
        Issue("certs/..data", "hidden.test");
        Issue("certs/broken", "broken.test");
        _server.Temp.Write("certs/broken/private.key", "half a file");

        var served = new PublicCertificate((await _server.StartAsync("server @/d --certs-dir @/certs")).Self.Ports.Certificate!);

        Assert.Equal([inner, outer, inner], [Shown("inner.test"), Shown("outer.test"), Shown("hidden.test")]);
        Assert.Contains("certs/broken is ignored", _server.Error);
        Assert.Contains(served.Problems(served.Ends), problem => problem.Subject.Contains("outer/public.crt"));
        FileWatch watch = served.Watch(NullLogger.Instance, often: false, () => { });
        watch.Look();
        string renewed = Issue("certs/outer", "outer.test");
        watch.Look();
        watch.Look();
        Assert.Equal(renewed, Shown("outer.test"));

        string Shown(string name) => served.For(name, own: null).TargetCertificate.ExportCertificatePem();
    }

    [Theory]
    [InlineData(TargetKind.Webhook, "https")]
    [InlineData(TargetKind.Nats, "tls")]
    [InlineData(TargetKind.Kafka, "kafkas")]
    [InlineData(TargetKind.Amqp, "amqps")]
    public async Task Ca_directory_should_count_for_targets_without_a_ca_of_their_own(TargetKind kind, string scheme)
    {
        using var other = DevelopmentCa.Create("other");
        Directory.CreateDirectory(_server.Temp["certs/CAs"]);
        _server.Temp.Write("certs/CAs/company.crt", _ca.CertificatePem);
        _server.Temp.Write("certs/CAs/README", "no certificate");

        await _server.StartAsync("server @/d --certs-dir @/certs");

        Assert.Contains("README is ignored", _server.Error);
        bool[] trusted = await Task.WhenAll(TrustsAsync(_ca, ""), TrustsAsync(other, ""), TrustsAsync(_ca, other.CertificatePem));
        Assert.Equal([true, false, false], trusted);

        Task<bool> TrustsAsync(DevelopmentCa issuer, string own)
            => TargetCertificateSpecs.IsSpokenToAsync(kind, scheme, issuer.IssueNode(1, [TargetCertificateSpecs.Host]), own);
    }

    private string Issue(string directory, string name)
    {
        IssuedCertificate issued = _ca.IssueNode(1, [name]);
        Directory.CreateDirectory(_server.Temp[directory]);
        _server.Temp.Write($"{directory}/public.crt", issued.CertificatePem);
        _server.Temp.Write($"{directory}/private.key", issued.KeyPem);
        return issued.CertificatePem.Trim();
    }
}
