using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Predastore.Cluster.Tests.Formation;
using Predastore.Cluster.Tests.Hardware;
using Predastore.Cluster.Tests.Harness;
using Predastore.Cluster.Tests.WholeStore.Client;

namespace Predastore.Cluster.Tests.WholeStore.Servers;

/// <summary>The hardware of one run: a network, a stock of drives, and a certificate that covers all hosts.</summary>
internal sealed class Machines : IAsyncDisposable
{
    public const int HostsMax = 9, SpareDrives = 4;

    private static int _networks;

    private readonly Dictionary<int, NetworkNamespace> _spaces = [];
    private readonly int _network = Interlocked.Increment(ref _networks) % 256;
    private readonly Deployment _deployment;
    private int _drivesTaken;

    public Machines(Deployment deployment)
    {
        _deployment = deployment;
        CaFile = deployment.TlsEngine is null ? null : WriteCertificate();
        Connections = new Connections(CaFile, deployment.UsesHttp2);
        Drives = new Drives(
            Directory.CreateDirectory(Hosts.PathOf("drives")).FullName, deployment.FileSystem,
            (deployment.Hosts * deployment.Disks) + 1 + SpareDrives, deployment.DiskMiB);
    }

    public ServerHosts Hosts { get; } = new();

    public Drives Drives { get; }

    public Connections Connections { get; }

    public string? CaFile { get; }

    public int SparesLeft => (_deployment.Hosts * _deployment.Disks) + 1 + SpareDrives - _drivesTaken;

    private string Bridge => $"store{_network}";

    public string Address(int host) => $"198.18.{_network}.{host}";

    public string Url(string address) => $"{(CaFile is null ? "http" : "https")}://{address}:9000";

    public int TakeDrive() => ++_drivesTaken;

    public async Task SetUpAsync()
    {
        await File.WriteAllTextAsync(Hosts.PathOf("tuning.conf"), "predastore.slow { disk-latency = 2s, node-latency = 2s }");
        await NetworkNamespace.RunAsync([], $"ip link add {Bridge} up type bridge; ip address add {Address(254)}/24 dev {Bridge}");
        Assert.True(await Drives.CompileAsync(Hosts.PathOf("baddrive.so")), "The drive faults need a C compiler.");
        Assert.Null(await Drives.MountAsync());
    }

    /// <summary>The command prefix that runs a program on a host.</summary>
    public async Task<string[]> EnterAsync(int host)
    {
        if (!_spaces.TryGetValue(host, out NetworkNamespace? space))
        {
            _spaces[host] = space = await NetworkNamespace.OnBridgeAsync(Bridge);
            await NetworkNamespace.RunAsync(space.Enter, $"ip address add {Address(host)}/24 dev tests");
        }

        return [.. space.Enter, .. Drives.Prefix(Hosts.PathOf("baddrive.so"))];
    }

    public Task ShellAsync(string script) => NetworkNamespace.RunAsync(Drives.Enter, script);

    public Task DropAsync(Func<int, int, IEnumerable<string>> matches) => Task.WhenAll(_spaces.Select(to =>
    {
        IEnumerable<string> rules =
            from sender in _spaces.Keys
            where sender != to.Key
            from match in matches(sender, to.Key)
            select $"ip saddr {Address(sender)} {match} drop;";
        string chain = $"chain input {{ type filter hook input priority 0; {string.Concat(rules)} }}";
        return NetworkNamespace.RunAsync(to.Value.Enter, $"nft 'flush ruleset; table ip faults {{ {chain}; }}'");
    }));

    public async ValueTask DisposeAsync()
    {
        Connections.Dispose();
        Drives.Dispose();
        try
        {
            Hosts.Dispose();
        }
        finally
        {
            foreach (NetworkNamespace space in _spaces.Values)
                space.Dispose();
            await NetworkNamespace.RunAsync([], $"ip link delete {Bridge}");
        }
    }

    private string WriteCertificate()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=store", key, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        foreach (string address in Enumerable.Range(1, HostsMax).Select(Address).Append("127.0.0.1"))
            names.AddIpAddress(IPAddress.Parse(address));
        request.CertificateExtensions.Add(names.Build());
        request.CertificateExtensions.Add(X509BasicConstraintsExtension.CreateForCertificateAuthority());
        using X509Certificate2 certificate = request.CreateSelfSigned(DateTime.UtcNow.AddDays(-1), DateTime.UtcNow.AddDays(90));
        File.WriteAllText(Hosts.PathOf("tls.key"), key.ExportPkcs8PrivateKeyPem());
        File.WriteAllText(Hosts.PathOf("tls.crt"), certificate.ExportCertificatePem());
        return Hosts.PathOf("tls.crt");
    }
}
