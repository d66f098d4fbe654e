using Predastore.Host.Config;

namespace Predastore.Host.Deployment.Server;

/// <summary>The certificate that the flags and variables of <c>s3d server</c> name.</summary>
/// <param name="Files">Null if they name none.</param>
internal sealed record ServerCertificate(CertificateFiles? Files)
{
    private const string Variable = "S3D_CERTS_DIR";

    private static readonly CertificateFiles[] Names = [new("public.crt", "private.key"), new("tls.crt", "tls.key")];

    /// <summary>Explains why the server uses plain HTTP although the operator may expect HTTPS.</summary>
    public string? Warning { get; private init; }

    /// <summary>A certificate directory that was specified, and has no certificate.</summary>
    public string? EmptyFolder { get; private init; }

    /// <summary>What the subdirectories of a certificate directory have.</summary>
    public CertificateExtras Extras { get; private init; } = new();

    /// <exception cref="StartupException">Only half of a certificate is given.</exception>
    public static ServerCertificate Find(ServerFlags flags, ServerVariables variables, MinioOpts opts)
    {
        Given? inOpts = opts.Take("--certs-dir", "-S");
        if (flags.TlsCert is null != flags.TlsKey is null || flags.TlsCert is "" || flags.TlsKey is "")
            throw new StartupException("specify both --tls-cert FILE and --tls-key FILE", ExitCode.Usage);
        if (flags is { TlsCert: { } cert, TlsKey: { } key })
            return new(new CertificateFiles(Path.GetFullPath(cert), Path.GetFullPath(key)));
        if (flags.CertsFolder is { } folder)
            return In(new Given("--certs-dir", folder));
        if ((variables.Find(Variable) ?? inOpts) is { } given)
            return In(given);
        if (flags.MinioConfigFolder is { } config)
            return In(new Given("--config-dir", Path.Combine(config, "certs")));

        // This certificate may belong to a MinIO on the same machine, and HTTPS would lock out the clients of this server.
        string? ofMinio = variables.Find("HOME", "USERPROFILE") is { } home ? Path.Combine(home.Text, ".minio", "certs") : null;
        return new(Files: null)
        {
            Warning = ofMinio is not null && FilesIn(ofMinio) is not null
                ? $"the server uses plain HTTP; to serve HTTPS with MinIO's certificate, add --certs-dir {ofMinio}"
                : null,
        };
    }

    // Manifests for MinIO pass the flag with or without a certificate.
    private static ServerCertificate In(Given given)
    {
        if (LocalPaths.WhyUnexpanded(given.Text, ".") is { } why)
            throw given.Wrong(why);
        string folder = Path.GetFullPath(given.Text is "" ? "." : given.Text);
        var extras = CertificateExtras.Read(folder, FilesIn);
        if (FilesIn(folder) is { } files)
            return new(extras.Certificates is [] ? files : files with { Others = extras.Certificates }) { Extras = extras };
        string problem = $"{folder} has neither public.crt nor tls.crt";
        return given.Source == Variable || HasKeyFiles(folder, given)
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
