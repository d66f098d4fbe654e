using Predastore.Actors.Hosting;
using Predastore.Actors.Nodes;
using Predastore.Host.Config;
using Predastore.Http.Logs;
using Predastore.Shards.Transport;

namespace Predastore.Host.Plans;

/// <summary>
/// Everything that a node needs to start. It is a pure function of the cluster's definition, this node and the settings, and it
/// states facts: nothing in it says which command or file they came from. A change of the plan needs a restart of the node.
/// </summary>
internal sealed class NodePlan
{
    // More nodes than this on one machine slow each other too much for the short timings.
    private const int DevelopmentNodesMax = 8;

    /// <exception cref="StartupException">Two listeners or two logs would collide.</exception>
    public NodePlan(ClusterMap cluster, LocalNode self, SettingValues settings)
    {
        (Cluster, Self, Settings) = (cluster, self, settings.ForNode(self.Node, self.Folder));
        Db = cluster.DbOf(Node) is { } db ? Path.GetFullPath(db.Path, self.Folder) : null;
        Disks = Array.ConvertAll(cluster.DisksOf(Node, self.Folder), disk => self.FencedDisks.ContainsKey(disk.Id)
            ? disk with { Folder = Path.Combine(self.Folder, $"missing-disk-{disk.Id}") }
            : disk);
        RequireDistinctLogs([Settings]);
        Listener? membership = self.Peers.MembershipPort is int port
            ? PeerListener("the membership port", ControlBind with { Port = port }, self.Peers.ControlOption)
            : null;
        Listener.RequireNone(Listener.Overlapping(Listeners.Append(membership)), ExitCode.Startup);
    }

    /// <summary>The nodes and disks at the start. <see cref="CurrentCluster"/> follows their changes.</summary>
    public ClusterMap Cluster { get; }

    public LocalNode Self { get; }

    /// <summary>With the absolute paths of this node.</summary>
    public SettingValues Settings { get; }

    public uint Node => Self.Node;

    public bool OpensPeerPorts => Self.Facts.OpensPeerPorts;

    /// <summary>The directory of the metadata replica; null if the node has none.</summary>
    public string? Db { get; }

    /// <summary>By disk ID. A fenced disk has a directory that does not exist.</summary>
    public IReadOnlyList<DiskPath> Disks { get; }

    public IEnumerable<DiskPath> UnfencedDisks => Disks.Where(disk => !Self.FencedDisks.ContainsKey(disk.Id));

    /// <summary>The directory of the disk that is known to share its drive with the replica; else null.</summary>
    public string? DiskOfDb => Disks.Select(disk => disk.Folder).FirstOrDefault(disk => Path.GetDirectoryName(disk) is { } own
        && Path.GetFileName(own) == LocalPaths.StoreFolder && Db is not null && LocalPaths.IsWithin(Db, own));

    /// <summary>Where the control plane listens.</summary>
    public HostPort ControlBind => Bind(Cluster.ControlOf(Node));

    /// <summary>Where the data plane listens.</summary>
    public HostPort DataBind => Bind(Cluster.DataOf(Node));

    public TransportChoice Transport => OpensPeerPorts ? Of(NodeSetting.TransportKind) : TransportChoice.Tls;

    public int? PlainReadsPort => OpensPeerPorts ? Of(NodeSetting.PlainReadsPort) : null;

    public TlsEngine TlsEngine => Of(NodeSetting.Engine) ?? TlsEngines.Default;

    public TimeSpan StopGrace => TimeSpan.FromSeconds(Of(NodeSetting.StopGraceSeconds));

    /// <summary>True for a cluster on loopback, which checks its files and its members more often.</summary>
    public bool IsDevelopment => OpensPeerPorts && HostAddress.IsLoopback(Cluster.HostOf(Node));

    public TimingProfile Timing => !OpensPeerPorts ? TimingProfile.Alone
        : IsDevelopment && Cluster.Nodes.Count <= DevelopmentNodesMax ? TimingProfile.Development : TimingProfile.Production;

    /// <summary>Every port that the node opens. All checks of ports use this list.</summary>
    public IEnumerable<Listener> Listeners
    {
        get
        {
            foreach (Listener listener in Self.Ports.All)
                yield return listener;
            if (!OpensPeerPorts)
                yield break;
            yield return PeerListener("control", ControlBind, Self.Peers.ControlOption);
            if (Transport != TransportChoice.Quic)
                yield return PeerListener("data", DataBind, Self.Peers.DataOption);
            if (Transport != TransportChoice.Tls)
                yield return PeerListener("data (QUIC)", DataBind, Self.Peers.DataOption) with { IsUdp = true };
            if (PlainReadsPort is int port && !Self.SharesProcess)
                yield return PeerListener("plain reads", DataBind with { Port = port }, NodeSetting.PlainReadsPort.Name);
        }
    }

    /// <summary>Two writers of one file would overwrite each other's lines.</summary>
    /// <exception cref="StartupException">The settings of these nodes name one file for two logs.</exception>
    public static void RequireDistinctLogs(IEnumerable<SettingValues> nodes)
    {
        if (nodes.SelectMany(LogsOf).GroupBy(log => log).FirstOrDefault(same => same.Count() > 1) is { } twice)
        {
            throw new StartupException($"{twice.Count()} logs would be written to {twice.Key}; "
                + $"give each log of each node its own file, where {NodeSetting.NodePlaceholder} stands for the node number");
        }
    }

    /// <summary>The files of the logs in the settings of a node.</summary>
    public static IEnumerable<string> LogsOf(SettingValues node)
        => NodeSetting.S3.Rows.Where(row => row.Type.Path == PathKind.Log)
        .Select(node.ValueOf).OfType<string>().Where(log => log != AccessLog.StandardOutput);

    public T Of<T>(SettingRow<T> row) => Settings.Of(row);

    private HostPort Bind(HostPort dialled) => dialled with { Host = HostAddress.BindFor(dialled.Host, Self.Peers.Bind) };

    private Listener PeerListener(string name, HostPort address, string option)
        => new(name, address, option, Self.Peers.HostOption);
}
