using System.Security.Cryptography.X509Certificates;

namespace Predastore.Shards.Transport;

/// <summary>Says in words why a certificate is not trusted: the dates, or the names of the two authorities, in place of a status code.</summary>
public static class CertificateFault
{
    /// <summary>Explains a chain that was built and is not valid.</summary>
    /// <param name="cert">The certificate that was checked.</param>
    /// <param name="chain">Its chain after <see cref="X509Chain.Build"/>.</param>
    /// <param name="now">Time of the check.</param>
    public static string Explain(X509Certificate2 cert, X509Chain chain, DateTimeOffset now)
    {
        var causes = new List<string>();
        X509ChainStatusFlags all = X509ChainStatusFlags.NoError;
        foreach (X509ChainStatus status in chain.ChainStatus) all |= status.Status;
        if ((all & (X509ChainStatusFlags.PartialChain | X509ChainStatusFlags.UntrustedRoot)) != 0)
            causes.Add(OtherAuthority(cert, chain.ChainPolicy.CustomTrustStore));
        if ((all & X509ChainStatusFlags.NotSignatureValid) != 0)
            causes.Add($"its signature does not match '{NameOf(cert.IssuerName)}': "
                + "the CA was recreated under its old name, or the file is damaged");
        for (int i = 0; i < chain.ChainElements.Count; i++)
            if (Dates(chain.ChainElements[i].Certificate, i == 0, now) is { } dates) causes.Add(dates);
        if (causes.Count == 0)
        {
            foreach (X509ChainStatus status in chain.ChainStatus) causes.Add(status.StatusInformation.Trim() is { Length: > 0 } text ? text : status.Status.ToString());
        }

        return string.Join("; ", causes.Distinct());
    }

    /// <summary>The common name of a subject, else all of it.</summary>
    public static string NameOf(X500DistinguishedName name)
    {
        foreach (X500RelativeDistinguishedName part in name.EnumerateRelativeDistinguishedNames())
            if (!part.HasMultipleElements && part.GetSingleElementType().Value == "2.5.4.3") return part.GetSingleElementValue() ?? name.Name;
        return name.Name;
    }

    private static string OtherAuthority(X509Certificate2 cert, X509Certificate2Collection trusted)
    {
        string issuer = NameOf(cert.IssuerName);
        string[] names = [.. trusted.Select(root => NameOf(root.SubjectName)).Distinct()];
        return names.Length == 0 ? $"it was signed by '{issuer}', which this system does not trust"
            : names.Contains(issuer) ? $"it was signed by another CA that is also called '{issuer}'; "
                + "all nodes need certificates from the same CA"
            : $"it was signed by '{issuer}', and the trusted CA is '{string.Join("', '", names)}'; "
                + "all nodes need certificates from the same CA";
    }

    private static string? Dates(X509Certificate2 cert, bool isLeaf, DateTimeOffset now)
    {
        string what = isLeaf ? "it" : $"its CA '{NameOf(cert.SubjectName)}'";
        return cert.NotAfter.ToUniversalTime() < now.UtcDateTime ? $"{what} expired on {Day(cert.NotAfter)}; replace it and restart its node"
            : cert.NotBefore.ToUniversalTime() > now.UtcDateTime
                ? $"{what} is valid from {Day(cert.NotBefore)} on, but the local clock says {Day(now.UtcDateTime)}"
            : null;
    }

    private static string Day(DateTime time) => TimeText.FormatMinute(time.ToUniversalTime());
}
