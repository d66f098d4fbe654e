using Predastore.Actors.Reconciliation;

namespace Predastore.Host.Config;

/// <summary>How a cluster spreads its data: shards of each object, and hosts with a metadata replica.</summary>
internal sealed record ClusterLayout(int Data, int Parity, int Replicas)
{
    // More data shards save little space, and every read needs that many disks.
    public const int DataMax = 8;

    /// <summary>
    /// The recommended layout. Each shard is on a host of its own, so the parity shards are what the cluster survives: two hosts
    /// of four and more. Fewer hosts have too few places to survive two failed disks that way, so their disks count.
    /// </summary>
    public static ClusterLayout For(int hosts, int disksPerHost)
    {
        int places = hosts switch { 1 => disksPerHost, 2 or 3 => hosts * Math.Min(disksPerHost, 2), _ => hosts };
        (int data, int parity) = places switch
        {
            1 => (1, 0),
            2 => (1, 1),
            3 => (2, 1),
            <= DataMax + 2 => (places - 2, 2),
            _ => (DataMax, 3),
        };
        return new ClusterLayout(data, parity, ReplicaPlacement.CountFor(hosts));
    }

    /// <summary>How many hosts may be down at once while the cluster reads and writes.</summary>
    public int HostsSpared(int hosts, int disksPerHost)
    {
        int shardsPerHost = (Data + Parity + hosts - 1) / hosts;
        // A write needs one disk more than there are parity shards, and two hosts.
        int hostsToWrite = Math.Max(2, (Parity + disksPerHost) / disksPerHost);
        return Math.Max(0, Math.Min(Math.Min(Parity / shardsPerHost, (Replicas - 1) / 2), hosts - hostsToWrite));
    }

    /// <summary>What the layout means for whoever runs the cluster, in a few sentences.</summary>
    public string Explain(int hosts, int disksPerHost)
    {
        string size = Parity == 0 ? "" : FormattableString.Invariant($" Objects take {(double)(Data + Parity) / Data:0.##} times their size.");
        int spared = HostsSpared(hosts, disksPerHost);
        if (spared > 0)
            return $"The cluster serves all requests while {(spared == 1 ? "one host is" : $"{spared} hosts are")} down, whichever {(spared == 1 ? "it is" : "they are")}.{size}";
        if (Parity == 0)
            return "There is one copy of all data and metadata, so the loss of a disk loses objects. Use this only to try Predastore.";
        string disks = Parity == 1 ? "one disk" : $"{Parity} disks";
        if (hosts == 2 && Replicas > 2 && Parity >= (Data + Parity + 1) / 2)
            return $"Objects can be read while one host is down. Uploads above 4 KiB then need a third host with disks.{size}";
        return hosts == 1
            ? $"Objects and metadata survive the loss of {disks} or of the system disk, but not of the host.{size} "
                + "Run 's3d admin backup' regularly."
            : $"Objects survive the loss of {disks}, but requests fail while a host is down. "
                + $"With three hosts or more the cluster stays available.{size}"
                + (Replicas == 2 ? " A small third machine without disks is enough for reads: add it with --witness." : "");
    }
}
