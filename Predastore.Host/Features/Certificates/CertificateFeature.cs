using System.Net.Security;
using Predastore.Actors.Hosting;
using Predastore.Actors.Problems;
using Predastore.Host.Client;
using Predastore.Host.Config;
using Predastore.Host.Files;
using Predastore.Http.Server;
using Predastore.Shards.Transport;

namespace Predastore.Host.Features.Certificates;

/// <summary>The certificates that clients and other nodes see. They follow their files.</summary>
internal sealed class CertificateFeature(NodeContext context) : NodeFeature
{
    private readonly PublicCertificate? _public = context.Plan.Self.Ports.Certificate is { } files ? new(files) : null;

    public override IEnumerable<Problem> Problems() => _public?.Problems(TimeProvider.System.GetUtcNow()) ?? [];

    public override S3EndpointOptions Configure(S3EndpointOptions gateway) => gateway with
    {
        CertificateFor = host => For(host) ?? context.Trust!.CertificateContext,
        Authority = context.Plan.Self is { Ports: { Certificate: null, IsConsolePlain: false }, Tls.CaFile: var ca }
            ? () => PemText.Certificates(PemText.Read(ca), ca).ExportCertificatePems() + "\n"
            : null,
    };

    public override Task OpenAsync(CancellationToken cancel)
    {
        context.Node.Reports.S3CertificateEnds = () => _public?.FirstEnd;
        Announce();
        return Task.CompletedTask;
    }

    public override IEnumerable<Job> Jobs(S3Endpoint gateway)
    {
        if (context.Plan.Self.Tls is { } tls)
            yield return new CertificateWatch(tls, context.Trust!, context.Log, context.Plan.IsDevelopment).Job;
        if (_public is not null)
            yield return _public.Watch(context.Log, context.Plan.IsDevelopment, Announce).Job;
    }

    // Clients can verify a node's own certificate only if its CA is a file. The others are only for the traffic between nodes.
    private SslStreamCertificateContext? For(string host)
        => _public?.For(host, context.Plan.Self.Tls is null ? null : context.Trust?.CertificateContext);

    private void Announce()
    {
        (string scheme, HostPort address) = context.Plan.Self.Ports.Main;
        context.Announce(context.Plan, For(LocalServer.EndpointOf(scheme, address).IdnHost)?.TargetCertificate);
    }
}
