using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using Microsoft.Extensions.Logging;
using Predastore.Actors.Problems;
using Predastore.Host.Config;
using Predastore.Shards.Transport;

namespace Predastore.Host.Files;

/// <summary>
/// The certificate of a public or company CA for S3, the console and websites. It follows its files. Thread-safe.
/// </summary>
internal sealed partial class PublicCertificate
{
    // Those of ACME are renewed 30 days before their end, so a warning must come later than that.
    private static readonly TimeSpan EndsSoon = TimeSpan.FromDays(14);

    private readonly CertificateFiles _files;
    private readonly PublicCertificate[] _others;
    private volatile Loaded _loaded;

    /// <exception cref="StartupException">The files cannot be used.</exception>
    public PublicCertificate(CertificateFiles files)
        => (_files, _loaded, _others) = (files, Load(files), [.. files.Others.Select(other => new PublicCertificate(other))]);

    public DateTimeOffset Ends => Context.TargetCertificate.NotAfter.ToUniversalTime();

    /// <summary>The earliest end, also of the certificates for other host names.</summary>
    public DateTimeOffset FirstEnd => _others.Select(other => other.FirstEnd).Append(Ends).Min();

    private SslStreamCertificateContext Context => _loaded.Context;

    /// <summary>The certificate for a client that dials a name or an address.</summary>
    /// <param name="host">What the client dials.</param>
    /// <param name="own">The node's own, which stays for the names that only it has; null if there is none.</param>
    public SslStreamCertificateContext For(string host, SslStreamCertificateContext? own)
    {
        SslStreamCertificateContext context = Context;
        if (_others.Length > 0 && !Covers(context, host))
            context = _others.Select(other => other.Context).FirstOrDefault(other => Covers(other, host), context);
        return own is not null && !Covers(context, host) && Covers(own, host) ? own : context;
    }

    /// <summary>What the status says of it.</summary>
    public IEnumerable<Problem> Problems(DateTimeOffset now)
    {
        TimeSpan life = Ends - Context.TargetCertificate.NotBefore.ToUniversalTime();
        if (Ends - now < (life / 6 < EndsSoon ? life / 6 : EndsSoon))
        {
            yield return ProblemKinds.CertificateExpiring.OfThisNode(
                $"its S3 certificate {(Ends < now ? "expired" : "expires")} on {Ends:yyyy-MM-dd}: replace {_files.Cert}",
                _files.Cert);
        }

        if (_loaded.Omitted is { } subject)
        {
            yield return ProblemKinds.SettingsWrong.OfThisNode(
                $"it does not send the certificate {subject} of {_files.Cert}, because that is too weak for OpenSSL, or "
                + $"is outside the chain and {TlsEngines.Variable}=dotnet sends only one chain: remove it from the file",
                _files.Cert);
        }

        foreach (Problem problem in _others.SelectMany(other => other.Problems(now)))
            yield return problem;
    }

    /// <summary>Takes new files while the node runs.</summary>
    public FileWatch Watch(ILogger log, bool often, Action renewed) => new Renewal(_files, often, refuse =>
    {
        if (Renew(log, refuse))
            renewed();
    });

    // Returns true if any certificate is a new one.
    private bool Renew(ILogger log, Func<string, bool> refuse)
    {
        bool isAnyNew = false;
        foreach (PublicCertificate other in _others)
            isAnyNew |= other.Renew(log, refuse);
        string before = Context.TargetCertificate.Thumbprint;
        try
        {
            _loaded = Load(_files);
        }
        catch (StartupException error)
        {
            if (refuse(error.Message))
                LogRefused(log, error.Message, Ends);
        }

        if (Context.TargetCertificate.Thumbprint == before)
            return isAnyNew;
        LogRenewed(log, Ends);
        return true;
    }

    // A client can send any text as the name.
    private static bool Covers(SslStreamCertificateContext context, string host)
        => Uri.CheckHostName(host) != UriHostNameType.Unknown && context.TargetCertificate.MatchesHostname(host);

    private static Loaded Load(CertificateFiles files)
    {
        try
        {
            string text = PemText.Read(files.Cert);
            X509Certificate2Collection chain = PemText.Chain(text, files.Cert);
            X509Certificate2 leaf = PemText.WithKey(text, PemText.Read(files.Key), files.Cert, files.Key);
            SslStreamCertificateContext context = CertificateChains.ContextOf(leaf, chain);
            RequireUsable(context, files.Cert);
            return new Loaded(context, CertificateChains.Omitted(context, chain, TlsEngines.Default).FirstOrDefault()?.Subject);
        }
        catch (Exception error) when (error is InvalidDataException or IOException or UnauthorizedAccessException)
        {
            throw new StartupException($"the S3 certificate cannot be used: {error.Message.TrimEnd('.')}");
        }
    }

    private static void RequireUsable(SslStreamCertificateContext context, string path)
    {
        try
        {
            TlsEngines.RequireUsable(context);
        }
        catch (IOException error)
        {
            throw new IOException($"{path}: {error.Message}; issue it with a stronger key or signature", error);
        }
    }

    [LoggerMessage(Level = LogLevel.Information,
        Message = "New client connections use the new certificate, which expires on {Ends:yyyy-MM-dd}")]
    private static partial void LogRenewed(ILogger log, DateTimeOffset ends);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "The certificate files changed, but {Reason}. "
            + "The node keeps the old certificate, which expires on {Ends:yyyy-MM-dd}")]
    private static partial void LogRefused(ILogger log, string reason, DateTimeOffset ends);

    private sealed class Renewal(CertificateFiles files, bool often, Action<Func<string, bool>> renew) : FileWatch(
        "the certificate for clients", [.. files.Others.Prepend(files).SelectMany(one => new[] { one.Cert, one.Key })], often)
    {
        protected override void Renew() => renew(Refuse);
    }

    private sealed record Loaded(SslStreamCertificateContext Context, string? Omitted);
}
