using System.Security.Cryptography.X509Certificates;

namespace Predastore.Http.Outbound;

/// <summary>
/// The CAs for outgoing connections that name none of their own. Like the trust store of the operating system, which they
/// extend, they apply to the whole process. Connections between nodes never use them.
/// </summary>
public static class DefaultTrust
{
    private static volatile X509Certificate2Collection? s_authorities;

    /// <summary>Sets the CAs that count beside those of the system. Call it before the first connection.</summary>
    public static void Extend(X509Certificate2Collection authorities)
    {
        s_authorities = null;
        if (authorities.Count == 0)
            return;
        using var system = new X509Store(StoreName.Root, StoreLocation.LocalMachine, OpenFlags.ReadOnly);
        s_authorities = [.. system.Certificates, .. authorities];
    }

    /// <summary>Null if only the CAs of the system count.</summary>
    public static X509ChainPolicy? Policy()
        => s_authorities is { } all ? HttpHandlers.TrustOnly(all, downloadsIssuers: true) : null;
}
