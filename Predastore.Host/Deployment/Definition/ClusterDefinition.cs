using System.Text.Json;
using System.Text.Json.Serialization;
using Predastore.Actors.Metadata;
using Predastore.Actors.Reconciliation;
using Predastore.Host.Config;
using Predastore.Host.Deployment.Joining;

namespace Predastore.Host.Deployment.Definition;

/// <summary>A join token that was spent, and the enrollment that may repeat its request.</summary>
internal sealed record SpentToken(string Id, string Enrollment);

/// <summary>
/// What replaces the cluster file. The metadata holds it, and each host keeps a copy, because a node must know its peers before
/// it can read the metadata. Pure.
/// </summary>
/// <param name="Id">Definitions with different IDs are never merged.</param>
/// <param name="Region">The S3 region.</param>
/// <param name="Data">Data shards of new objects.</param>
/// <param name="Parity">Their parity shards.</param>
/// <param name="Settings">The shared settings.</param>
internal sealed record ClusterDefinition(string Id, string Region, int Data, int Parity, SharedSettings Settings)
{
    /// <summary>A metadata command has at most 256 KiB.</summary>
    public const int BytesMax = 200 << 10;

    /// <summary>Only the metadata raises it. It is 0 until the first formation has finished.</summary>
    public ulong Version { get; init; }

    public IReadOnlyList<ClusterMember> Members { get; init; } = [];

    /// <summary>Node numbers and disk IDs are never used again.</summary>
    public uint HighestNode { get; init; }

    public uint HighestDisk { get; init; }

    public IReadOnlyList<SpentToken> SpentTokens { get; init; } = [];

    /// <summary>The IDs of the master keys that the operator has saved elsewhere.</summary>
    public IReadOnlyList<string> SavedKeys { get; init; } = [];

    /// <summary>What the recovery passphrase gives, in Base64; null for none. From <see cref="Feature.RecoveryKey"/>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public string? RecoveryKey { get; init; }

    /// <summary>True for a single server: its peer ports are closed, and it has no certificate.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsAlone { get; init; }

    /// <summary>True once the operator has set the erasure coding scheme, so that new disks do not change it.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsSchemeChosen { get; init; }

    /// <summary>The CA of an imported cluster file, as PEM; null if the cluster never had such a file.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public string? ImportedCa { get; init; }

    /// <summary>Null if the cluster never had a cluster file.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public FileImport? Import { get; init; }

    /// <summary>True for a cluster that never had a cluster file. Only it has a stored definition at feature level 4.</summary>
    [JsonIgnore]
    public bool IsServerCluster => !IsAlone && Import is null;

    /// <summary>The feature level from which the metadata can hold it.</summary>
    [JsonIgnore]
    public uint StoredFromLevel => IsServerCluster ? Feature.ClusterDefinition : Feature.OneDefinition;

    /// <summary>True if more hosts may join, so that the members need certificates and listen for each other.</summary>
    [JsonIgnore]
    public bool OpensPeerPorts => !IsAlone;

    /// <summary>True if the cluster is of no use before all its hosts have met, and its first definition is stored.</summary>
    [JsonIgnore]
    public bool NeedsFormation => Import is null && Members.Count > 1;

    /// <summary>True if the operator has chosen the hosts of the replicas, so that the reconciler adds none.</summary>
    [JsonIgnore]
    public bool HasPlacedReplicas => Import is not null;

    /// <summary>
    /// True if every change of the shared settings needs access to a host. Only formed clusters let the root key change some.
    /// </summary>
    [JsonIgnore]
    public bool GuardsAllSettings => !IsServerCluster;

    /// <summary>True while a member runs from a cluster file.</summary>
    [JsonIgnore]
    public bool HasFileNodes => Members.Any(member => member.Location.IsFromFile);

    /// <summary>True until the hosts of a list have stored their first definition.</summary>
    [JsonIgnore]
    public bool IsForming => Version == 0 && Members.Count > 1;

    /// <summary>False for a single server, and for a cluster with cluster files until the operator asks for joins.</summary>
    [JsonIgnore]
    public bool HasMembershipPorts => !IsAlone && Import is not { Joins: null };

    /// <summary>The last recovery of the metadata; null if there was none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public RecoveryMark? Recovery { get; init; }

    public static ClusterDefinition Decode(ReadOnlySpan<byte> json)
        => JsonSerializer.Deserialize(json, FormationJson.Default.ClusterDefinition)!;

    public byte[] Encode() => JsonSerializer.SerializeToUtf8Bytes(this, FormationJson.Default.ClusterDefinition);

    public bool IsSameAs(ClusterDefinition? other) => other is not null && Encode().AsSpan().SequenceEqual(other.Encode());

    /// <summary>True if somebody could open a backup that needs this master key, after the loss of all hosts.</summary>
    public bool CanRestore(string key) => RecoveryKey is not null || SavedKeys.Contains(key);

    /// <summary>
    /// True if the status asks the operator to save a key. The key of a cluster file came from the operator, so only a schedule
    /// makes that necessary. A passphrase helps only if there are backups that hold the key.
    /// </summary>
    public bool AsksToSave(string key, bool hasSchedule)
        => hasSchedule ? !CanRestore(key) : Import is null && !SavedKeys.Contains(key);

    public ClusterMember? Find(uint node) => Members.FirstOrDefault(member => member.Node == node);

    /// <summary>While hosts swap addresses, two members may claim one. The later claim counts.</summary>
    public ClusterMember? At(string host)
        => Members.Where(member => member.Location.Host == host).MaxBy(member => member.Location.Revision);

    /// <summary>The host of a member, or a name that never resolves if another member has taken its address.</summary>
    public string HostOf(ClusterMember member)
    {
        // A cluster file may have several nodes on one host.
        MemberLocation own = member.Location;
        ClusterMember last = Members.Where(one => one.Location.Host == own.Host
            && (one.Location.Control == own.Control || !(own.IsFromFile || one.Location.IsFromFile)))
            .MaxBy(one => one.Location.Revision)!;
        return last.Node == member.Node ? own.Host : $"node-{member.Node}.invalid";
    }

    public ClusterDefinition WithChosenScheme(ClusterLayout layout)
        => this with { Data = layout.Data, Parity = layout.Parity, IsSchemeChosen = true };

    /// <summary>Of each member that has disks; a single one if none has.</summary>
    public int[] DiskCounts() => [.. Members.Select(one => one.Disks.Count).Where(count => count > 0).DefaultIfEmpty(1)];

    public ClusterLayout Recommended()
    {
        int[] disks = DiskCounts();
        return ClusterLayout.For(disks.Length, disks.Min());
    }

    /// <summary>The higher version, or this one of two equal versions, with the newest location of each member.</summary>
    public ClusterDefinition Merge(ClusterDefinition other)
    {
        if (other.Id != Id)
            return this;
        (ClusterDefinition newer, ClusterDefinition older) = other.Version > Version ? (other, this) : (this, other);
        newer = older.Recovery?.AddTo(newer) ?? newer;
        return newer with
        {
            Members =
            [
                .. newer.Members.Select(member => older.Find(member.Node)?.Location is { } known
                    && known.Revision > member.Location.Revision ? member with { Location = known } : member),
            ],
        };
    }

    public ClusterDefinition With(ClusterMember changed)
        => this with { Members = [.. Members.Select(member => member.Node == changed.Node ? changed : member)] };

    /// <summary>Records where a member runs, unless the definition already says so.</summary>
    public ClusterDefinition Relocate(uint node, MemberLocation now)
    {
        if (Find(node) is not { } member || (HostOf(member) == now.Host && member.Location.IsSameAs(now)))
            return this;
        long revision = Math.Max(now.Revision, Members.Max(other => other.Location.Revision) + 1);
        return With(member with { Location = now with { Revision = revision } });
    }

    /// <summary>A host without data directories is a witness, and so has a replica.</summary>
    public ClusterDefinition Add(Applicant host)
    {
        string home = host.MetadataDirectory ?? host.Directories[0];
        var location = new MemberLocation(host.Host, new Dictionary<uint, string>(), home, 0) { Ports = host.Ports };
        var member = new ClusterMember(HighestNode + 1, [], host.EnrollmentHash(), location, HasReplica: host.Directories is []);
        return host.Directories.Index().Aggregate(
            this with { Members = [.. Members, member], HighestNode = member.Node },
            (all, disk) => all.AddDisk(member.Node, disk.Item, host.Layouts?.ElementAtOrDefault(disk.Index))).WithReplicas();
    }

    /// <summary>Gives a directory of a member the next disk ID. The location keeps its revision.</summary>
    public ClusterDefinition AddDisk(uint node, string directory, DiskLayout? layout)
    {
        (ClusterMember member, uint id) = (Find(node)!, HighestDisk + 1);
        MemberLocation at = member.Location;
        at = at with
        {
            Directories = new Dictionary<uint, string>(at.Directories) { [id] = directory },
            Layouts = layout is null
                ? at.Layouts
                : new Dictionary<uint, DiskLayout>(at.Layouts?.AsEnumerable() ?? []) { [id] = layout },
        };
        return With(member with { Disks = [.. member.Disks, id], Location = at }) with { HighestDisk = id };
    }

    public ClusterDefinition Remove(uint node)
        => (this with
        {
            Members = [.. Members.Where(member => member.Node != node)],
            Import = Find(node) is { } removed ? Import?.Without(removed) : Import,
        }).WithReplicas();

    // The newest host is preferred, because a running one needs a restart to get a replica.
    private ClusterDefinition WithReplicas()
    {
        int present = Members.Count(member => member.HasReplica || member.IsReplicaRemoved);
        ClusterMember[] added = [.. Members
            .Where(one => one is { HasReplica: false, IsLeaving: false, IsReplicaRemoved: false, Location.IsFromFile: false })
            .Reverse().Take(ReplicaPlacement.CountFor(Members.Count(member => !member.IsLeaving)) - present)];

        // Cluster files may have fewer replicas than is usual, and an even number tolerates no more failures.
        return added.SkipLast(Import is not null && int.IsEvenInteger(present + added.Length) ? 1 : 0)
            .Aggregate(this, (definition, member) => definition.With(member with { HasReplica = true }));
    }
}
