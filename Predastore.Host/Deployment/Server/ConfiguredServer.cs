using Predastore.Host.Client;
using Predastore.Host.Config;
using static Predastore.Host.Deployment.Server.ServerSetting;

namespace Predastore.Host.Deployment.Server;

/// <summary>
/// The server that some variables would start, for a command that finds no <see cref="ServerRecord"/>: the server may be down, or
/// run as another user. If they name a certificate or an https host list, the command never uses plain HTTP.
/// </summary>
/// <param name="variables">Those of the server.</param>
/// <param name="unitDirectory">The working directory of the packaged unit, if that reads them.</param>
internal sealed class ConfiguredServer(Func<string, string?> variables, string? unitDirectory)
{
    private static readonly SettingRow[] Paths =
        [TlsCert, TlsKey, CertsDirectory, MinioConfig, ServerSetting.Config, LocalConfig];

    /// <summary>The address alone. The scheme is a guess.</summary>
    /// <exception cref="StartupException">It is invalid.</exception>
    public Uri Guess() => LocalServer.EndpointOf("http", Read(Address).Of(Address));

    /// <exception cref="StartupException">A variable is invalid, or the certificate cannot be read.</exception>
    public LocalServer Find()
    {
        SettingValues values = Read([Address, Volumes, Region, .. Paths]);
        CertificateFiles? files = ServerCertificate.Find(values, new ServerVariables(_ => null, [])).Files ?? InSettings(values);
        bool isHttps = files is not null
            || values.Of(Volumes).Any(word => word.StartsWith("https://", StringComparison.Ordinal));
        return new(LocalServer.EndpointOf(isHttps ? "https" : "http", values.Of(Address)))
        {
            PinnedFiles = files is null ? [] : [files.Cert, .. files.Others.Select(other => other.Cert)],
            Region = values.Of(Region),
        };
    }

    // A member of a cluster no longer needs the file with which it was founded.
    private static CertificateFiles? InSettings(SettingValues values)
        => (values.Of(ServerSetting.Config) ?? values.Of(LocalConfig)) is { } path && File.Exists(path)
            && CertificateFiles.Of(SettingsFile.Parse(SettingsFile.ReadText(path), path)) is { } files && File.Exists(files.Cert)
            ? files
            : null;

    // The unit puts MINIO_OPTS on the command line, where a flag wins over a variable.
    private SettingValues Read(params SettingRow[] rows)
    {
        var opts = new MinioOpts(Given.Find(variables, MinioOpts.Variable)?.Text ?? "");
        return SettingValues.Read(rows, row =>
        {
            (Given? flag, Given? variable) = (opts.Take(row.FlagNames), Given.Find(variables, row.Variables));
            Given? given = unitDirectory is null ? variable ?? flag : flag ?? variable;
            return given is not null && unitDirectory is not null && Paths.Contains(row)
                ? new Given(given.Source, Path.Combine(unitDirectory, given.Text))
                : given;
        });
    }
}
