using Microsoft.Extensions.Logging;
using Predastore.Host.Config;
using Predastore.Host.Files;
using Predastore.Host.Plans;
using Predastore.Shards.Transport;

namespace Predastore.Host.Features.Certificates;

/// <summary>
/// Takes new certificates from their files while the node runs. A node that was given wrong ones says so and goes on with those it has.
/// </summary>
internal sealed partial class CertificateWatch(TlsFiles files, ClusterTrust trust, ILogger log, bool often = false)
    : FileWatch("the certificate files", [files.CaFile, files.CertFile, files.KeyFile], often)
{
    protected override void Renew()
    {
        try
        {
            string before = trust.Certificate.Thumbprint;
            trust.Renew(NodeFiles.LoadCertificate(files, trust.Node));
            if (trust.Certificate.Thumbprint != before)
                LogRenewed(log, trust.Certificate.NotAfter.ToUniversalTime());
            else if (HasSeenChange)
                LogNewAuthorities(log, files.CaFile);
        }
        catch (Exception error) when (error is StartupException or InvalidDataException)
        {
            if (Refuse(error.Message))
                LogRefused(log, error.Message, trust.Certificate.NotAfter.ToUniversalTime());
        }
    }

    [LoggerMessage(Level = LogLevel.Information, Message =
        "The node loaded its new certificate, which expires on {Ends:yyyy-MM-dd}; open connections keep the old one")]
    private static partial void LogRenewed(ILogger log, DateTime ends);

    [LoggerMessage(Level = LogLevel.Information,
        Message = "The node reloaded the CA certificates in {File}; its own certificate is unchanged")]
    private static partial void LogNewAuthorities(ILogger log, string file);

    [LoggerMessage(Level = LogLevel.Warning, Message = "The certificate files changed, but the node cannot use them: {Reason}. "
        + "It keeps its old certificate, which expires on {Ends:yyyy-MM-dd}")]
    private static partial void LogRefused(ILogger log, string reason, DateTime ends);
}
