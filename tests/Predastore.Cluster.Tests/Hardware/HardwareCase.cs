namespace Predastore.Cluster.Tests.Hardware;

/// <summary>What a disk holds beside its shards.</summary>
internal enum DiskRole
{
    /// <summary>No metadata replica and no mirror.</summary>
    Data,

    /// <summary>The metadata that a single server uses, or the replica of the Raft leader.</summary>
    Metadata,

    /// <summary>Another mirror, or the replica of a follower.</summary>
    Follower,
}

internal sealed record HardwareLayout(string Name, int Hosts, int DisksPerHost, int Data, int Parity)
{
    public static readonly HardwareLayout[] All =
    [
        new("three-hosts", 3, 2, 4, 2), new("spare-disks", 3, 2, 2, 1) { SetsScheme = true }, new("six-disks", 1, 6, 4, 2),
        new("one-disk", 1, 1, 1, 0),
    ];

    /// <summary>True for the scheme of an upgraded store, which a new one would not choose.</summary>
    public bool SetsScheme { get; init; }

    public int[] Disks => [.. Enumerable.Range(1, Hosts * DisksPerHost)];

    /// <summary>Further disks that may fail while one has failed. A rebuild needs a disk without a shard of the object.</summary>
    public int SparedAfterFailure => Disks.Length > Data + Parity ? Parity : Parity - 1;

    public int HostOf(int disk) => ((disk - 1) / DisksPerHost) + 1;
}

internal sealed record HardwareCase(HardwareLayout Layout, DiskRole Role, DriveFault Fault, string FileSystem)
{
    /// <summary>True if the drive works, and only has no room.</summary>
    public bool IsFull => Fault is DriveFault.NoSpace or DriveFault.NoInodes;

    /// <summary>True if the cluster must have all its voters again while the drive still fails.</summary>
    public bool RepairsReplica => Layout.Hosts > 1 && Role != DiskRole.Data && !IsFull && Fault != DriveFault.Hang;

    /// <summary>To save time, followers are tested on the first file system only.</summary>
    public static IEnumerable<HardwareCase> On(IReadOnlyList<string> fileSystems) =>
        from layout in HardwareLayout.All
        from role in Enum.GetValues<DiskRole>()
        where layout.Parity > 0 || role == DiskRole.Metadata
        from fault in Enum.GetValues<DriveFault>()
        from fileSystem in role == DiskRole.Follower ? fileSystems.Take(1) : fileSystems
        select new HardwareCase(layout, role, fault, fileSystem);

    public override string ToString() => $"{Layout.Name} {Role} {Fault} {FileSystem}";
}
