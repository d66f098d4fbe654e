using System.Diagnostics;
using System.Net.NetworkInformation;

namespace Predastore.Testing;

/// <summary>A real OpenLDAP server on 127.0.0.1, with the entries of <c>tests/ldap/slapd.sh</c>.</summary>
public sealed class Slapd : IDisposable
{
    public const string Suffix = "dc=example,dc=org", Admin = "cn=admin," + Suffix, AdminPassword = "admin-secret";
    public const string People = "ou=people," + Suffix, Groups = "ou=groups," + Suffix, Developers = "cn=developers," + Groups;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    // Its ports are below those of outgoing connections, which could take one while slapd is stopped.
    private readonly LoopbackNetwork _network = LoopbackNetwork.Claim();
    private Process? _process;

    private Slapd()
    {
    }

    public string Home { get; } = Directory.CreateTempSubdirectory("slapd").FullName;

    public int Port => _network.DataPort(1);

    public int TlsPort => _network.DataPort(2);

    public string Url => $"ldap://127.0.0.1:{Port}";

    public string CaFile => Path.Combine(Home, "ca.pem");

    public int ProcessId => _process!.Id;

    /// <summary>MinIO's variables for the plain port.</summary>
    public Dictionary<string, string> Variables => File.ReadLines(Path.Combine(Home, "minio.env"))
        .Select(line => line.Split('=', 2)).ToDictionary(pair => pair[0], pair => pair[1].Trim('\''));

    public static async Task<Slapd> StartAsync()
    {
        var slapd = new Slapd();
        await slapd.RestartAsync();
        return slapd;
    }

    public static string DnOf(string user) => $"uid={user},{People}";

    /// <summary>Starts it again with the same entries and ports.</summary>
    public async Task RestartAsync()
    {
        Stop();
        string script = Path.Combine(AppContext.BaseDirectory, "slapd.sh");
        _process = Process.Start("sh", [script, Home, $"{Port}", $"{TlsPort}"]);
        await Poll.UntilAsync(() => _process.HasExited || IsListening(TlsPort), Timeout);
        if (_process.HasExited)
            throw new InvalidOperationException("slapd did not start. Install slapd and ldap-utils, or run scripts/clients.sh.");
    }

    /// <summary>Applies LDIF as the directory's administrator. A record without a changetype is added.</summary>
    public void Modify(string ldif)
    {
        string file = Path.Combine(Home, "change.ldif");
        File.WriteAllText(file, ldif + "\n");
        string[] arguments = ["-a", "-M", "-x", "-H", Url, "-D", Admin, "-w", AdminPassword, "-f", file];
        ExternalProgram.RunAsync(["ldapmodify", .. arguments]).Result.Require();
    }

    public void Stop()
    {
        _process?.Kill();
        _process?.WaitForExit();
        _process?.Dispose();
        _process = null;
    }

    public void Dispose()
    {
        Stop();
        _network.Dispose();
        Directory.Delete(Home, recursive: true);
    }

    private static bool IsListening(int port)
        => IPGlobalProperties.GetIPGlobalProperties().GetActiveTcpListeners().Any(listener => listener.Port == port);
}
