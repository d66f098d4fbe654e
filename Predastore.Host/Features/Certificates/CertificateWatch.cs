using Microsoft.Extensions.Logging;
using Predastore.Actors.Hosting;
using Predastore.Host.Config;
using Predastore.Host.Files;
using Predastore.Host.Plans;
using Predastore.Shards.Transport;

namespace Predastore.Host.Features.Certificates;

/// <summary>
/// Takes new certificates from their files while the node runs. A node that was given wrong ones says so and goes on with those it has.
/// </summary>
internal sealed partial class CertificateWatch
{
    private readonly TlsFiles _files;
    private readonly ClusterTrust _trust;
    private readonly ILogger _log;
    private readonly FileWatch _watch;

    /// <param name="files">What to look at.</param>
    /// <param name="trust">What was read from them, and gets what is new.</param>
    /// <param name="log">Hears of every change.</param>
    /// <param name="often">True on a machine for development.</param>
    public CertificateWatch(TlsFiles files, ClusterTrust trust, ILogger log, bool often = false)
    {
        (_files, _trust, _log) = (files, trust, log);
        _watch = new FileWatch("the certificate files", [files.CaFile, files.CertFile, files.KeyFile], Renew, often)
            .FromUnknown();
    }

    public Job Job => _watch.Job;

    /// <summary>Looks once at the files.</summary>
    internal void Look() => _watch.Look();

    private void Renew()
    {
        try
        {
            string before = _trust.Certificate.Thumbprint;
            _trust.Renew(NodeFiles.LoadCertificate(_files, _trust.Node));
            if (_trust.Certificate.Thumbprint != before)
                LogRenewed(_log, _trust.Certificate.NotAfter.ToUniversalTime());
            else if (_watch.HasSeenChange)
                LogNewAuthorities(_log, _files.CaFile);
        }
        catch (Exception error) when (error is StartupException or InvalidDataException)
        {
            LogRefused(_log, error.Message, _trust.Certificate.NotAfter.ToUniversalTime());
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
