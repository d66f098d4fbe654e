using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Predastore.Host.Config;
using Predastore.Host.Files;
using Predastore.Http.Outbound;
using Predastore.Shards.Transport;

namespace Predastore.Host.Client;

/// <summary>HTTPS to nodes whose certificates come from the cluster's CA. Verification is never skipped.</summary>
internal static class ClusterHttp
{
    /// <param name="caFile">PEM file of the CA; null for the operating system's trust store.</param>
    /// <param name="connectTimeout">For one connection.</param>
    /// <param name="trustsSystem">True to trust that store beside the file, for nodes that show the certificate of a public CA.</param>
    /// <param name="proxy">Nodes are reached directly; a backup bucket may be behind a proxy.</param>
    /// <param name="caSetting">Where the operator sets the CA file, for error messages.</param>
    /// <exception cref="StartupException">The file cannot be read.</exception>
    public static SocketsHttpHandler CreateHandler(
        string? caFile, TimeSpan connectTimeout, bool trustsSystem = false, ProxyUse proxy = ProxyUse.None, string caSetting = "--tls-ca")
        => HttpHandlers.Create(new OutboundOptions
        {
            Proxy = proxy,
            Trust = caFile is null ? null : TrustOf(caFile, trustsSystem, caSetting),
            ValidateCertificate = RequireValid(caSetting),
            ConnectTimeout = connectTimeout,
        });

    /// <exception cref="StartupException">The CA file or the pinned certificate cannot be read.</exception>
    public static SocketsHttpHandler CreateHandler(StatusTarget target, TimeSpan connectTimeout)
    {
        byte[][] pinned = [.. target.PinnedFiles.Select(ReadPinned)];
        SocketsHttpHandler handler = CreateHandler(target.CaFile, connectTimeout, target.TrustsSystem);
        RemoteCertificateValidationCallback validate = handler.SslOptions.RemoteCertificateValidationCallback!;
        if (pinned is not [])
        {
            handler.SslOptions.RemoteCertificateValidationCallback = (sender, certificate, chain, errors) =>
            {
                try
                {
                    return pinned.Any(one => certificate?.GetRawCertData().SequenceEqual(one) == true)
                        || validate(sender, certificate, chain, errors);
                }
                catch (OutboundRefusedException refused)
                {
                    throw new OutboundRefusedException(
                        $"it does not present the certificate of {target.PinnedFiles[0]}, and {refused.Message}");
                }
            };
        }

        return handler;
    }

    /// <summary>Why a node could not be asked, in words for whoever asked.</summary>
    public static string Explain(HttpRequestException error, Uri endpoint)
    {
        if (Inner<OutboundRefusedException>(error) is { } refused)
            return refused.Message;
        return Inner<SocketException>(error)?.SocketErrorCode switch
        {
            SocketError.HostNotFound or SocketError.NoData or SocketError.TryAgain =>
                $"cannot resolve {endpoint.Host}; correct the host in the cluster file, or the entry in DNS or /etc/hosts",
            SocketError.ConnectionRefused => "connection refused; start the node",
            SocketError.HostUnreachable or SocketError.NetworkUnreachable => "no route to host",
            SocketError.TimedOut => "connection timed out",
            _ when (endpoint.Scheme, error.HttpRequestError) is ("http", HttpRequestError.ResponseEnded)
                => "the connection was closed without a response; "
                    + $"if the node uses TLS, give --endpoint https://NAME:{endpoint.Port}",
            _ when error.HttpRequestError is HttpRequestError.SecureConnectionError
                => $"the TLS handshake failed, so the node may use plain HTTP: {error.GetBaseException().Message}",
            _ => error.GetBaseException().Message,
        };
    }

    private static byte[] ReadPinned(string file)
    {
        try
        {
            return PemText.Chain(PemText.Read(file), file)[0].RawData;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or CryptographicException or InvalidDataException)
        {
            throw new StartupException(
                $"cannot read the certificate {file}: {e.Message}; correct {StatusTarget.PinVariable} or the server's options");
        }
    }

    private static X509ChainPolicy TrustOf(string caFile, bool trustsSystem, string caSetting)
    {
        X509ChainPolicy policy;
        try
        {
            policy = HttpHandlers.TrustOnly(PemText.Certificates(PemText.Read(caFile), caFile), downloadsIssuers: true);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or CryptographicException or InvalidDataException)
        {
            throw new StartupException($"cannot read the CA file {caFile}: {e.Message}; correct {caSetting}");
        }

        if (trustsSystem)
        {
            using var system = new X509Store(StoreName.Root, StoreLocation.LocalMachine, OpenFlags.ReadOnly);
            policy.CustomTrustStore.AddRange(system.Certificates);
        }

        return policy;
    }

    // What the platform found decides.
    private static RemoteCertificateValidationCallback RequireValid(string caSetting) => (_, certificate, chain, errors)
        => errors == SslPolicyErrors.None || Refuse(certificate as X509Certificate2, chain, errors, caSetting);

    // Throws in place of answering false: the exception carries the reason to Explain.
    private static bool Refuse(X509Certificate2? cert, X509Chain? chain, SslPolicyErrors errors, string caSetting)
    {
        if (cert is null || chain is null)
            throw new OutboundRefusedException("the server sent no certificate");
        throw new OutboundRefusedException((errors & SslPolicyErrors.RemoteCertificateChainErrors) != 0
            ? $"its certificate is not valid: {CertificateFault.Explain(cert, chain, DateTimeOffset.UtcNow)}"
                + (chain.ChainPolicy.CustomTrustStore.Count == 0 ? $"; give its CA with {caSetting}" : "")
            : $"its certificate is for {string.Join(", ", NodeCertificate.NamesOf(cert))}, not for the requested address; "
                + "create a new certificate, or use one of these names");
    }

    private static T? Inner<T>(Exception error)
        where T : Exception
    {
        for (Exception? at = error; at is not null; at = at.InnerException)
            if (at is T found)
                return found;
        return null;
    }
}
