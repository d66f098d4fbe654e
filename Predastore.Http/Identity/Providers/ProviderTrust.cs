using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Predastore.Actors.Metadata;
using Predastore.Shards.Transport;

namespace Predastore.Http.Identity.Providers;

/// <summary>
/// Judges the certificate of a provider's server. It must be for the host, and have a valid chain to an anchor: a certificate
/// of the provider's CA, or one with a thumbprint of the provider. Without a CA, the authorities of the system count as well.
/// </summary>
internal static class ProviderTrust
{
    private const string ServerAuthOid = "1.3.6.1.5.5.7.3.1";
    private const X509ChainStatusFlags UnknownIssuer = X509ChainStatusFlags.UntrustedRoot | X509ChainStatusFlags.PartialChain;

    /// <summary>Why the server is not trusted; null if it is.</summary>
    /// <param name="provider">Has the CA and the thumbprints.</param>
    /// <param name="leaf">The server's own certificate.</param>
    /// <param name="sent">The certificates that came with it. Anybody can send any of them.</param>
    /// <param name="errors">What the system found.</param>
    public static string? FaultOf(
        IdentityRow provider, X509Certificate2? leaf, X509Certificate2Collection sent, SslPolicyErrors errors)
    {
        if (leaf is null)
            return "it sends no certificate";
        if (errors.HasFlag(SslPolicyErrors.RemoteCertificateNameMismatch))
            return "its certificate is for another host";
        if (errors == SslPolicyErrors.None && provider.Ca.IsEmpty)
            return null;
        X509Certificate2Collection authorities =
            provider.Ca.IsEmpty ? [] : PemText.Certificates(provider.Ca.ToStringUtf8(), "the CA");
        using var chain = new X509Chain();
        chain.ChainPolicy.TrustMode = X509ChainTrustMode.CustomRootTrust;
        chain.ChainPolicy.RevocationMode = X509RevocationMode.NoCheck;
        chain.ChainPolicy.DisableCertificateDownloads = true;
        chain.ChainPolicy.ApplicationPolicy.Add(new Oid(ServerAuthOid));
        chain.ChainPolicy.CustomTrustStore.AddRange(authorities);
        chain.ChainPolicy.ExtraStore.AddRange(sent);

        // Its result accepts only a root as anchor. The chain also lists wrong signatures, so each link is looked at.
        chain.Build(leaf);
        foreach (X509ChainElement link in chain.ChainElements)
        {
            if (FaultOf(link) is { } fault)
                return $"the certificate '{CertificateFault.NameOf(link.Certificate.SubjectName)}' {fault}";
            if (IsAnchor(link.Certificate))
                return null;
        }

        return $"its certificate was signed by '{CertificateFault.NameOf(leaf.IssuerName)}', which is not trusted. A thumbprint "
            + "is honoured only if the server sends that certificate; specify the CA with 's3d admin provider set-ca'";

        bool IsAnchor(X509Certificate2 certificate)
            => authorities.Any(authority => authority.RawDataMemory.Span.SequenceEqual(certificate.RawDataMemory.Span))
                || provider.Thumbprints.Contains(certificate.Thumbprint, StringComparer.OrdinalIgnoreCase);
    }

    private static string? FaultOf(X509ChainElement link)
    {
        // The system does not look at the dates of the last link of a chain without a root.
        DateTime from = link.Certificate.NotBefore.ToUniversalTime(), until = link.Certificate.NotAfter.ToUniversalTime();
        if (DateTime.UtcNow < from || DateTime.UtcNow > until)
            return $"is valid only from {from:u} to {until:u}";
        X509ChainStatusFlags faults = link.ChainElementStatus
            .Aggregate(X509ChainStatusFlags.NoError, (all, one) => all | one.Status);
        return (faults & ~UnknownIssuer) switch
        {
            X509ChainStatusFlags.NoError => null,
            var left when left.HasFlag(X509ChainStatusFlags.NotSignatureValid) => "was not signed by the CA that it names",
            var left => $"is not valid ({left})",
        };
    }
}
