using System.Security.Cryptography.X509Certificates;
using Predastore.Host.Config;
using Predastore.Host.Files;
using Predastore.Shards.Transport;

namespace Predastore.Host.Deployment.Server;

/// <summary>
/// The subdirectories of a certificate directory: <c>CAs</c> has trusted CAs, and each other one a certificate for more names.
/// An unusable entry gives only a warning, so that a forgotten file cannot keep the server from starting.
/// </summary>
internal sealed class CertificateExtras
{
    public List<CertificateFiles> Certificates { get; } = [];

    public X509Certificate2Collection Authorities { get; } = [];

    public List<string> Warnings { get; } = [];

    /// <param name="directory">It need not exist.</param>
    /// <param name="filesIn">Finds the certificate of a directory.</param>
    public static CertificateExtras Read(string directory, Func<string, CertificateFiles?> filesIn)
    {
        var extras = new CertificateExtras();
        extras.ForEach(Path.Combine(directory, "CAs"), Directory.GetFiles,
            file => extras.Authorities.AddRange(PemText.Certificates(PemText.Read(file), file)));
        extras.ForEach(directory, Directory.GetDirectories, subdirectory =>
        {
            if (Path.GetFileName(subdirectory) is "CAs" or "lost+found")
                return;
            CertificateFiles files = filesIn(subdirectory)
                ?? throw new InvalidDataException("it has no readable public.crt or tls.crt");
            if (filesIn(directory) is null)
                throw new InvalidDataException($"HTTPS needs a default certificate in {directory}");
            _ = new PublicCertificate(files);
            extras.Certificates.Add(files);
        });
        return extras;
    }

    // Kubernetes keeps the real files of a secret in hidden directories.
    private void ForEach(string directory, Func<string, string[]> list, Action<string> read) => Try(directory, _ =>
    {
        string[] entries = Directory.Exists(directory) ? list(directory) : [];
        foreach (string entry in entries.Where(path => !Path.GetFileName(path).StartsWith('.')).Order(StringComparer.Ordinal))
            Try(entry, read);
    });

    private void Try(string path, Action<string> read)
    {
        try
        {
            read(path);
        }
        catch (Exception error)
            when (error is StartupException or InvalidDataException or IOException or UnauthorizedAccessException)
        {
            Warnings.Add($"{path} is ignored: {error.Message}");
        }
    }
}
