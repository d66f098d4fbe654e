using System.Net;
using System.Net.Sockets;
using Akka.Actor;
using Akka.Configuration;
using Predastore.Actors.Serialization;
using Predastore.Shards.Transport;

namespace Predastore.Actors.Hosting;

/// <summary>Which timings a node uses: those of the file in <c>hocon/</c> with this name.</summary>
public enum TimingProfile
{
    /// <summary>Calm: for machines on a network.</summary>
    Production,

    /// <summary>Quick: for a cluster on one machine.</summary>
    Development,

    /// <summary>For a node without peers: it starts at once, and looks after the membership seldom.</summary>
    Alone,
}

/// <summary>Where a node's control plane listens: host as peers dial it, and TCP port.</summary>
public sealed record ControlAddress(string Host, int Port)
{
    /// <summary>The host as a URI has it. Akka cannot parse an IPv6 address without brackets.</summary>
    public string UriHost => Host.Contains(':') ? $"[{Host}]" : Host;

    /// <inheritdoc/>
    public override string ToString() => $"{UriHost}:{Port}";
}

/// <summary>All that the actor system of one node needs to know; the same tables on every node.</summary>
public sealed record NodeSettings
{
    /// <summary>This node's number.</summary>
    public required uint Node { get; init; }

    /// <summary>Control addresses of every node of the cluster file, this one included.</summary>
    public required IReadOnlyDictionary<uint, ControlAddress> Nodes { get; init; }

    /// <summary>Nodes that hold a metadata replica. The seed nodes of the Akka cluster are among them.</summary>
    public required IReadOnlyCollection<uint> DbNodes { get; init; }

    /// <summary>True if its replica began the Raft group alone, as after a recovery. It may be a quorum by itself.</summary>
    public bool BeganAlone { get; init; }

    /// <summary>Storage id to node number, as the cluster file has it at start.</summary>
    public required IReadOnlyDictionary<uint, uint> StorageNodes { get; init; }

    /// <summary>Whether this node serves S3.</summary>
    public bool Gate { get; init; } = true;

    /// <summary>The cluster CA and this node's certificate. Not owned. Null for a node that is alone: it opens no port for others.</summary>
    public required ClusterTrust? Trust { get; init; }

    /// <summary>Every protocol whose messages cross nodes; those of this namespace and of the topology are added by themselves.</summary>
    public IReadOnlyCollection<WireProtocol> Protocols { get; init; } = [];

    /// <summary>
    /// Asks another node what <c>DescribeTopology</c> says there, by a way that a quarantine between two actor
    /// systems does not close; null for none. It fails with any exception.
    /// </summary>
    public Func<uint, CancellationToken, Task<byte[]>>? ProbeAside { get; init; }

    /// <summary>Address to bind to where it is not the one peers dial.</summary>
    public string? BindHost { get; init; }

    /// <summary>Timings.</summary>
    public TimingProfile Timing { get; init; } = TimingProfile.Production;

    /// <summary>Laid over the files in <c>hocon/</c>, for tests.</summary>
    public Config? Overrides { get; init; }

    /// <summary>The node at the host and port of an Akka address; null for any other address.</summary>
    public uint? NodeAt(string? host, int? port)
    {
        foreach ((uint node, ControlAddress address) in Nodes)
            if (address.Port == port && address.UriHost == host) return node;
        return null;
    }

    /// <summary>Where this node's control plane listens.</summary>
    public ControlAddress Address => Nodes[Node];

    /// <summary>Where it binds: <see cref="BindHost"/>, or else the host that peers dial.</summary>
    /// <exception cref="SocketException">The host name is not known.</exception>
    public async Task<IPEndPoint> ListenAtAsync(CancellationToken cancellation) =>
        new(await ListenAddress.ResolveAsync(BindHost ?? Address.Host, cancellation), Address.Port);

    /// <summary>Roles of this node in the Akka cluster, its number included.</summary>
    public IReadOnlyList<string> Roles
    {
        get
        {
            var roles = new List<string> { NodeRoles.OfNumber(Node) };
            if (DbNodes.Contains(Node)) roles.Add(NodeRoles.Db);
            if (StorageNodes.Values.Contains(Node)) roles.Add(NodeRoles.Storage);
            if (Gate) roles.Add(NodeRoles.Gate);
            return roles;
        }
    }

    /// <summary>Throws where the tables contradict each other or the certificate.</summary>
    /// <exception cref="ArgumentException">With one line that says what is wrong.</exception>
    public void Validate()
    {
        if (!Nodes.ContainsKey(Node)) throw new ArgumentException($"node {Node} has no control address");
        if (Trust is null && Nodes.Count > 1) throw new ArgumentException($"node {Node} needs a certificate to reach the others");
        if (Trust is not null && Trust.Node != Node) throw new ArgumentException($"the certificate belongs to node {Trust.Node}, not to node {Node}");
        if (DbNodes.Count == 0) throw new ArgumentException("no node has a metadata replica; add at least one [[db]] entry");
        foreach (uint node in DbNodes.Concat(StorageNodes.Values))
            if (!Nodes.ContainsKey(node)) throw new ArgumentException($"node {node} has no control address");
        if (Nodes.Values.GroupBy(a => a).FirstOrDefault(g => g.Count() > 1) is { } twice)
            throw new ArgumentException($"two nodes have the control address {twice.Key}");
    }

    /// <summary>Address of a node's actor system.</summary>
    public Address AkkaAddress(uint node)
        => new($"akka.{NodeConfiguration.Scheme}", NodeConfiguration.SystemName, Nodes[node].UriHost, Nodes[node].Port);
}
