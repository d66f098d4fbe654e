using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Predastore.Cluster.Tests.Formation;
using Predastore.Cluster.Tests.Hardware;
using Predastore.Cluster.Tests.Harness;
using Predastore.Cluster.Tests.Links;
using Predastore.Cluster.Tests.WholeStore.Client;

namespace Predastore.Cluster.Tests.WholeStore.Servers;

/// <summary>The hardware of one run: a network, a stock of drives, and a certificate that covers all hosts.</summary>
internal sealed class Machines : IAsyncDisposable
{
    public const int HostsMax = 9, SpareDrives = 4;

    private const long MetadataDiskBytes = 400 << 20;

    private static int _networks;

    private readonly Deployment _deployment;
    private readonly List<PacketDelay> _delays = [];
    private int _drivesTaken;

    private Machines(Deployment deployment, BridgedHosts network)
    {
        (_deployment, Network) = (deployment, network);
        CaFile = deployment.TlsEngine is null ? null : WriteCertificate();
        Connections = new Connections(CaFile, deployment.UsesHttp2);
        Drives = new Drives(
            Directory.CreateDirectory(Hosts.PathOf("drives")).FullName, deployment.FileSystem,
            (deployment.Hosts * deployment.Disks) + 1 + SpareDrives, deployment.DiskMiB);
    }

    public BridgedHosts Network { get; }

    public ServerHosts Hosts => Network.Hosts;

    public Drives Drives { get; }

    public Connections Connections { get; }

    public string? CaFile { get; }

    public int SparesLeft => (_deployment.Hosts * _deployment.Disks) + 1 + SpareDrives - _drivesTaken;

    public static async Task<Machines> MakeAsync(Deployment deployment)
        => new(deployment, await BridgedHosts.MakeAsync(Interlocked.Increment(ref _networks) % 256));

    public string Address(int host) => Network.Address(host);

    public string Url(string address) => $"{(CaFile is null ? "http" : "https")}://{address}:9000";

    public int TakeDrive() => ++_drivesTaken;

    public async Task SetUpAsync()
    {
        await File.WriteAllLinesAsync(Hosts.PathOf("tuning.conf"),
        [
            "predastore.slow { disk-latency = 2s, node-latency = 2s }",
            _deployment.HasMetadataDisks ? "predastore.raft-history.bytes-max = 0" : "",
        ]);
        Assert.True(await Drives.CompileAsync(Hosts.PathOf("baddrive.so")), "The drive faults need a C compiler.");
        Assert.Null(await Drives.MountAsync());
        foreach (string disk in Enumerable.Range(1, HostsMax).Select(MetadataDisk).OfType<string>())
            await ShellAsync($"mkdir {disk}; mount -t tmpfs -o size={MetadataDiskBytes} metadata {disk}");
        if (_deployment.DelayMs == 0)
            return;
        string relay = Hosts.PathOf("delay");
        Assert.True(await PacketDelay.CompileAsync(relay), "The delay needs a C compiler.");
        foreach (int host in Enumerable.Range(1, HostsMax))
        {
            _delays.Add(await PacketDelay.StartAsync(
                relay, await Network.EnterAsync(host), Address(host), $"{Address(0)}/28", _deployment.DelayMs / 2));
        }
    }

    /// <summary>Null if the host keeps its metadata on its drives, as the peer always does.</summary>
    public string? MetadataDisk(int host)
        => _deployment.HasMetadataDisks && host < HostsMax ? Hosts.PathOf($"drives/metadata{host}") : null;

    /// <summary>Does nothing if the host has no such disk.</summary>
    public Task WipeMetadataDiskAsync(int host)
        => MetadataDisk(host) is { } disk ? ShellAsync($"find {disk} -mindepth 1 -delete") : Task.CompletedTask;

    public Task ResizeMetadataDiskAsync(int host, long bytes = MetadataDiskBytes)
        => ShellAsync($"mount -o remount,size={bytes} {MetadataDisk(host)}");

    /// <summary>The command prefix that runs a program on a host.</summary>
    public async Task<string[]> EnterAsync(int host)
        => [.. await Network.EnterAsync(host), .. Drives.Prefix(Hosts.PathOf("baddrive.so"))];

    public Task ShellAsync(string script) => NetworkNamespace.RunAsync(Drives.Enter, script);

    public ValueTask DisposeAsync()
    {
        Connections.Dispose();
        _delays.ForEach(delay => delay.Dispose());
        Drives.Dispose();
        return Network.DisposeAsync();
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
