using Predastore.Host.Config;
using Predastore.Shards;

namespace Predastore.Host.Deployment.Server;

/// <summary>The certificate that the flags and variables of <c>s3d server</c> name.</summary>
/// <param name="Files">Null if they name none.</param>
/// <param name="Source">The flag or the variable that names it.</param>
internal sealed record ServerCertificate(CertificateFiles? Files, string Source = "")
{
    private static readonly CertificateFiles[] Names = [new("public.crt", "private.key"), new("tls.crt", "tls.key")];

    /// <summary>Explains why the server uses plain HTTP although the operator may expect HTTPS.</summary>
    public string? Warning { get; private init; }

    /// <summary>A certificate directory that was specified, and has no certificate.</summary>
    public string? EmptyFolder { get; private init; }

    /// <summary>What the subdirectories of a certificate directory have.</summary>
    public CertificateExtras Extras { get; private init; } = new();

    /// <exception cref="StartupException">Only half of a certificate is given.</exception>
    public static ServerCertificate Find(SettingValues given, ServerVariables variables)
    {
        (string? cert, string? key) = (given.Of(ServerSetting.TlsCert), given.Of(ServerSetting.TlsKey));
        if (cert is null != key is null || cert is "" || key is "")
            throw new StartupException("specify both --tls-cert FILE and --tls-key FILE", ExitCode.Usage);
        if (cert is not null)
            return new(new CertificateFiles(Path.GetFullPath(cert), Path.GetFullPath(key!)), "--tls-cert and --tls-key");
        if (given.SourceOf(ServerSetting.CertsDirectory) is { } directory)
            return In(directory, mayBeEmpty: false);
        if (given.SourceOf(ServerSetting.MinioConfig) is { } config)
            return In(new Given(config.Source, Path.Combine(config.Text, "certs")), mayBeEmpty: true);

        // This certificate may belong to a MinIO on the same machine, and HTTPS would lock out the clients of this server.
        string? ofMinio = variables.Find("HOME", "USERPROFILE") is { } home ? Path.Combine(home.Text, ".minio", "certs") : null;
        return new(Files: null)
        {
            Warning = ofMinio is not null && FilesIn(ofMinio) is not null
                ? $"the server uses plain HTTP; to serve HTTPS with MinIO's certificate, add --certs-dir "
                    + ShellText.Word(ofMinio)
                : null,
        };
    }

    // An empty directory may be a missing mount. One with CAs has a purpose without a certificate, and so has --config-dir.
    private static ServerCertificate In(Given given, bool mayBeEmpty)
    {
        if (LocalPaths.WhyUnexpanded(given.Text, ".") is { } why)
            throw given.Wrong(why);
        string folder = Path.GetFullPath(given.Text is "" ? "." : given.Text);
        var extras = CertificateExtras.Read(folder, FilesIn);
        if (FilesIn(folder) is { } files)
            return new(files with { Others = extras.Certificates }, given.Source) { Extras = extras };
        string problem = $"{folder} has neither public.crt nor tls.crt";
        return !given.IsFlag || HasKeyFiles(folder, given) || (!mayBeEmpty && extras.Authorities.Count == 0)
            ? throw given.Wrong($"{problem}; put the certificate there, or omit the option to serve plain HTTP")
            : new(Files: null)
            {
                EmptyFolder = folder,
                Extras = extras,
                Warning = $"{given.Source}: {problem}, so the server uses plain HTTP",
            };
    }

    private static CertificateFiles? FilesIn(string folder) => Names
        .Select(names => new CertificateFiles(Path.Combine(folder, names.Cert), Path.Combine(folder, names.Key)))
        .FirstOrDefault(files => File.Exists(files.Cert));

    // A key under any name shows that the operator wants HTTPS.
    private static bool HasKeyFiles(string folder, Given given)
    {
        try
        {
            return File.Exists(folder) || Directory.GetFiles(folder).Any(file => Path.GetExtension(file) is ".key" or ".pem");
        }
        catch (DirectoryNotFoundException)
        {
            return false;
        }
        catch (UnauthorizedAccessException)
        {
            throw given.Wrong($"this user cannot read {folder}; correct its permissions, or omit the option to serve plain HTTP");
        }
    }
}
