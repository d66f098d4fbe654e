using Predastore.Host.Client;
using Predastore.Host.Config;
using Predastore.Host.Deployment.Directories;
using Predastore.Host.Deployment.Keys;

namespace Predastore.Host.Deployment.Server;

/// <summary>
/// Finds the server on the host of a command that names no endpoint. It reads files that only the server or root can write, and
/// probes no port, because whoever listens there could choose the scheme. Variables that name a server are never overridden by
/// the packaged unit, so a script does not reach another store than before.
/// </summary>
/// <param name="environment">Looks up a variable of the command.</param>
/// <param name="systemRoot">The directory in which <c>/etc</c> and <c>/run</c> are; null to ignore the packaged units.</param>
internal sealed class ThisHost(Func<string, string?> environment, string? systemRoot)
{
    private const string UnitVariables = "/etc/default/predastore", UnitEndpointFile = "/run/predastore/endpoint",
        UnitDirectory = "/var/lib/predastore", UnitClusterFile = "/etc/predastore/cluster.toml";

    private const string EnabledServerUnit = "/etc/systemd/system/multi-user.target.wants/predastore-server.service";

    private const string OtherStore = "name a store with --endpoint URL or --profile NAME";

    private const string NotRunning = $"no server runs on this host; see 'systemctl status predastore-server', or {OtherStore}";

    private static readonly TimeSpan DiskTimeout = TimeSpan.FromSeconds(40);

    private static readonly string[] Selectors =
        [.. ServerSetting.Address.Variables, MinioOpts.Variable, EnvironmentFile.Variable, "AWS_ENDPOINT_URL_S3"];

    private string? UnitRecord => Installed(UnitEndpointFile) is { } file ? ServerRecord.Beside(file) : null;

    private bool NamesServer => Selectors.Any(Has) || StatusTarget.RootOf(environment) is not null;

    /// <summary>The cluster file of the other packaged unit, if nothing names or runs a server.</summary>
    public string? FindClusterFile()
        => Installed(UnitClusterFile) is { } file && File.Exists(file) && !Path.Exists(Installed(EnabledServerUnit))
            && !Has("AWS_ENDPOINT_URL") && !Has("AWS_ACCESS_KEY_ID") && !NamesServer && FindRunning() is null ? file : null;

    /// <summary>Null if nothing suggests that this host has a server.</summary>
    /// <exception cref="StartupException">Its variables or its certificate are invalid or unreadable.</exception>
    public LocalServer? FindServer()
    {
        if (StatusTarget.WrittenEndpoint(environment) is { } written)
        {
            Uri endpoint = StatusTarget.ParseEndpoint(written, allowsHttp: true);
            return Recorded(ServerRecord.PathOf(environment, endpoint)) ?? new LocalServer(endpoint);
        }

        if (Given.Find(environment, EnvironmentFile.Variable)?.Text is { } named && named == Installed(UnitVariables))
            return Recorded(UnitRecord) ?? OfUnit(environment);
        if (!NamesServer)
            return FindRunning() ?? (File.Exists(Installed(UnitVariables)) ? OfUnit(UnitEnvironment) : null);
        if (Has("AWS_ENDPOINT_URL_S3") && StatusTarget.RootOf(environment) is null)
            return null;
        ConfiguredServer configured = Configured();
        return RunningAt(configured.Guess()) ?? (StatusTarget.RootOf(environment) is null ? null : configured.Find());
    }

    /// <summary>The server that the variables of the command would start.</summary>
    public ConfiguredServer Configured() => new(EnvironmentFile.Load(environment).Find, unitDirectory: null);

    /// <summary>The server that runs on this host at the address of a URL, whatever its scheme; null if none is known.</summary>
    public LocalServer? RunningAt(Uri endpoint) => new[] { ServerRecord.PathOf(environment, endpoint), UnitRecord }
        .Select(Recorded).FirstOrDefault(one => (one?.Endpoint.Host, one?.Endpoint.Port) == (endpoint.Host, endpoint.Port));

    // The root key that the store has generated, or that the other hosts have sent.
    private static RootKey? StoredRoot(ServerRecord record)
    {
        Task<RootKey?> reading = Task.Run(() => new Func<RootKey?>[] { Generated, Received }
            .Select(read => read()).FirstOrDefault(key => key?.Id == record.KeyId));
        return Task.WaitAny([reading], DiskTimeout) == 0 ? reading.GetAwaiter().GetResult()
            : throw new StartupException($"{record.Home} does not respond; set {RootKey.User} and {RootKey.Password}");

        RootKey? Generated()
            => StoreKeys.TryParseRoot(StoreFiles.Read(Path.Combine(StorePaths.OwnOf(record.Home), StoreKeys.RootName)));

        RootKey? Received() => MemberDirectories.StateIn(record.Home) is { } state
            ? ClusterSecrets.Decrypt(state.Secrets, MemberKeys.Read(record.KeyFiles))?.Root
            : null;
    }

    private LocalServer? FindRunning() => Recorded(UnitRecord) ?? RunningAt(LocalServer.Default.Endpoint);

    private LocalServer? Recorded(string? path) => ServerRecord.Read(path) is not { } record ? null : new(record.Endpoint)
    {
        PinnedFiles = record.Endpoint.Scheme == "https" ? [path!] : [],
        Region = record.Region,
        FindRoot = () => (path == UnitRecord && !IsUnitDenied() ? RootKey.Find(UnitEnvironment) : null) ?? StoredRoot(record),
    };

    // Without a record, any user may have the port, and replay a signed request later. Only a certificate rules that out.
    private LocalServer OfUnit(Func<string, string?> variables)
    {
        if (IsUnitDenied())
        {
            throw new StartupException($"user {Environment.UserName} may not read {Installed(UnitVariables)}, which describes "
                + $"the server of this host; run the command as root, or {OtherStore}", ExitCode.Usage);
        }

        LocalServer server = new ConfiguredServer(EnvironmentFile.Load(variables).Find, Installed(UnitDirectory)).Find();
        return server with
        {
            Doubt = server.Endpoint.Scheme == "https" ? null : NotRunning,
            FindRoot = () => RootKey.Find(UnitEnvironment) ?? throw new StartupException(NotRunning, ExitCode.Unreachable),
        };
    }

    private bool IsUnitDenied()
    {
        try
        {
            File.OpenRead(Installed(UnitVariables)!).Dispose();
            return false;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return error is UnauthorizedAccessException;
        }
    }

    private string? UnitEnvironment(string name) => name == EnvironmentFile.Variable ? Installed(UnitVariables) : null;

    private string? Installed(string path) => systemRoot is null ? null : Path.Combine(systemRoot, path[1..]);

    private bool Has(string variable) => environment(variable) is { Length: > 0 };
}
