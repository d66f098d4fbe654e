using Amazon.S3;
using Predastore.Actors.Maintenance;
using Predastore.Actors.Nodes;
using Predastore.Cluster.Tests.Harness;
using Predastore.Host.Config;
using Predastore.Http.Admin;
using Predastore.Testing;

namespace Predastore.Cluster.Tests.Hardware;

/// <summary>One or several <c>s3d server</c> on <see cref="Drives"/>. The number of a drive is its disk ID.</summary>
internal sealed class HardwareStore : IDisposable
{
    public static readonly TimeSpan Limit = TimeSpan.FromMinutes(2);

    private const string Hocon = """
        predastore.partitions { touch-interval = 2s, tick-interval = 2s, backoff-min = 1s, backoff-max = 2s }
        predastore.maintenance { quiet-after = 100ms, relocate-after = 5s }
        """;

    private readonly ServerHosts _servers = new();
    private readonly HardwareLayout _layout;
    private readonly string _library;
    private readonly int[] _hosts;

    public HardwareStore(HardwareCase test, string library)
    {
        (_layout, _library) = (test.Layout, library);
        _servers.Logs.ExpectDiskErrors();
        _hosts = [.. Enumerable.Range(1, _layout.Hosts)];
        File.WriteAllText(_servers.Variables["S3D_HOCON"] = PathOf("node.conf"), Hocon);
        if (_layout.Hosts > 1)
            _servers.Variables[ServerHosts.SecretVariable] = ServerHosts.Secret;
        Clients = [.. _hosts.Select(_servers.Client)];
        Drives = new Drives(PathOf(""), test.FileSystem, _layout.Disks.Length);
    }

    public ServerHosts Hosts => _servers;

    public Drives Drives { get; }

    public IReadOnlyList<AmazonS3Client> Clients { get; }

    public string Log => string.Concat(_hosts.Select(host => $"-- host {host}\n{_servers.LogOf(host)}"));

    public static bool IsWhole(ClusterStatus status)
        => status is { Health: ClusterHealth.Ok or ClusterHealth.Warning, Maintenance.Work.Count: 0, Redundancy.Exact: true }
        && status.Storages.All(disk => disk.State == DiskStates.Ok) && !(status.Raft.Copies < status.Raft.CopiesWanted)
        && status.Raft.VotersReachable == status.Nodes.Count;

    public string PathOf(string name) => _servers.PathOf(name);

    public async Task StartAsync()
    {
        string[] line = [.. _layout.Disks.Select(disk
            => (_layout.Hosts > 1 ? $"http://{_servers.Address(_layout.HostOf(disk))}" : "") + Drives.PathOf(disk))];
        foreach (int host in _hosts)
        {
            string[] words = [.. line, "--address", $"{_servers.Address(host)}:9000", "--console-address", "off"];
            _servers.Start(host, words, prefix: Drives.Prefix(_library));
        }

        await _servers.ReadyAsync(_hosts);
    }

    public bool HasReplica(int disk) => Drives.HasDirectory(disk, $"node-{_layout.HostOf(disk)}/db");

    public DiskRole RoleOf(int disk, ClusterStatus status)
    {
        if (HasReplica(disk))
            return status.Raft.Leader == _layout.HostOf(disk) ? DiskRole.Metadata : DiskRole.Follower;
        return Drives.HasDirectory(disk, "disk/metadata/journal") ? DiskRole.Follower : DiskRole.Data;
    }

    public void AssertRunning()
    {
        foreach (int host in _hosts.Where(host => _servers[host].HasExited))
            Assert.Fail($"host {host} exited with {_servers[host].ExitCode}: {_servers[host].Tail.Split('\n')[^1]}");
    }

    /// <summary>Waits until every host reports such a status.</summary>
    public async Task<ClusterStatus> WaitForAsync(Func<ClusterStatus, bool> wanted, TimeSpan? limit = null)
    {
        ClusterStatus? status = null;
        string seen = "";
        await Poll.UntilAsync(HoldsAsync, limit ?? Limit, () => seen, TimeSpan.FromMilliseconds(500));
        return status!;

        async Task<bool> HoldsAsync()
        {
            AssertRunning();
            foreach (int host in _hosts)
            {
                seen = (status = await _servers.TryStatusAsync(host))?.Describe() ?? $"host {host} does not respond";
                if (status is null || !wanted(status))
                    return false;
            }

            return true;
        }
    }

    public void Dispose()
    {
        // First the drives: a process that waits for a frozen file system cannot be killed.
        Drives.Dispose();
        _servers.Dispose();
    }
}
