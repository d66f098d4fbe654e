using System.Net.Security;
using System.Runtime.CompilerServices;
using System.Security.Cryptography.X509Certificates;

namespace Predastore.Shards.Transport;

/// <summary>
/// Decides which certificates a TLS endpoint sends after its own: all of its file. By itself, .NET ends the chain at the first
/// root that this host trusts, and so drops the cross-signed certificate that a peer with an older root needs.
/// </summary>
public static class CertificateChains
{
    private static readonly ConditionalWeakTable<SslStreamCertificateContext, X509Certificate2[]> WholeFiles = [];

    /// <summary>
    /// The context for handshakes. An endpoint that verifies its peer must set a <c>CertificateChainPolicy</c>, because
    /// <see cref="SslStream"/> would otherwise use the trust list of this context.
    /// </summary>
    /// <param name="own">The endpoint's certificate, with its key.</param>
    /// <param name="file">The certificates of its file, in any order.</param>
    public static SslStreamCertificateContext ContextOf(X509Certificate2 own, X509Certificate2Collection file)
    {
        // The system may have an intermediate that the file lacks. Nothing is downloaded.
        var shortest = SslStreamCertificateContext.Create(own, file, offline: true);
        X509Certificate2[] others = [.. file.Except([own])];
        if (others.Length == 0)
            return shortest;

        // Without any root, the path continues for as long as the file has an issuer. An empty list would mean the system's.
        X509Certificate2Collection issuers = [.. others.Where(one => !IsRoot(one)).Union(shortest.IntermediateCertificates)];
        var longest = SslStreamCertificateContext.Create(
            own, issuers, offline: true, SslCertificateTrust.CreateForX509Collection([own]));
        WholeFiles.Add(longest, [.. longest.IntermediateCertificates.Union(others)]);
        return IsAcceptedByOpenSsl(longest) ? longest : shortest;
    }

    /// <summary>The certificates of a file that an engine does not send, except roots, which a peer must have anyway.</summary>
    public static IEnumerable<X509Certificate2> Omitted(
        SslStreamCertificateContext context, X509Certificate2Collection file, TlsEngine engine)
        => file.Except(engine == TlsEngine.OpenSsl ? SentByOpenSsl(context) : context.IntermediateCertificates)
            .Where(one => !IsRoot(one) && !one.Equals(context.TargetCertificate));

    /// <summary>The path first, and then the rest of the file. <see cref="SslStream"/> can send only the path.</summary>
    internal static IEnumerable<X509Certificate2> SentByOpenSsl(SslStreamCertificateContext context)
        => WholeFiles.TryGetValue(context, out X509Certificate2[]? all) ? all : context.IntermediateCertificates;

    private static bool IsRoot(X509Certificate2 certificate)
        => certificate.SubjectName.RawData.AsSpan().SequenceEqual(certificate.IssuerName.RawData);

    // One obsolete certificate at the end of a file, such as one with a short key, must not fail every handshake.
    private static bool IsAcceptedByOpenSsl(SslStreamCertificateContext context)
    {
        try
        {
            return !LibSsl.IsPresent || !OpenSslContext.Of(context).IsInvalid;
        }
        catch (IOException)
        {
            return false;
        }
    }
}
