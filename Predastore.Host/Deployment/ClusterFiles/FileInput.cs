using System.Collections.Concurrent;
using System.Collections.Immutable;
using Predastore.Actors.Client;
using Predastore.Actors.Hosting;
using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;
using Predastore.Host.Config;
using Predastore.Host.Deployment.Definition;
using Predastore.Host.Deployment.Directories;
using Predastore.Host.Deployment.Keys;
using Predastore.Host.Deployment.Members;
using Predastore.Host.Plans;
using Predastore.Shards.Disk;
using Predastore.Shards.Transport;

namespace Predastore.Host.Deployment.ClusterFiles;

/// <summary>The cluster file of one run of a node, as it was last read. Thread-safe.</summary>
internal sealed class FileInput : MemberInput
{
    private const int CaCharsMax = 32 << 10;

    private readonly ConcurrentDictionary<(string Path, uint? Disk), bool> _holds = [];
    private readonly ClusterFile _started;
    private volatile Viewed? _viewed;
    private volatile ClusterFile _file;
    private volatile FileProposal _proposal;
    private ImmutableHashSet<uint> _heard = [];

    /// <param name="file">The file at the start.</param>
    /// <param name="written">The node as that file and the flags alone describe it.</param>
    public FileInput(ClusterFile file, NodePlan written)
    {
        (Written, _started, _file) = (written, file, file);
        ClusterMember[] listed = FileMembers.Of(file);
        _proposal = new FileProposal(
            listed, listed.First(member => member.Node == written.Node), (path, disk) => _holds.GetOrAdd((path, disk), Holds));
    }

    public NodePlan Written { get; }

    public ClusterFile File => _file;

    public FileProposal Proposal => _proposal;

    /// <summary>The access keys with which the node has started. The first administrator stands for the root key.</summary>
    public override IReadOnlyList<AuthEntry> Accounts => [.. _started.Auths.Select(auth => auth with { Line = 1 })];

    public override object Revision => _proposal;

    /// <summary>What hosts without a file take from this one.</summary>
    public JoinTerms Terms()
    {
        SettingTables tables = _started.Settings.Without(table => table == NodeSetting.Transport).ToTables();
        foreach (SettingRow<string?> log in new[] { NodeSetting.AccessLog, NodeSetting.AuditLog })
            tables[log] = _started.Of(log) is { } named and not "off" ? named : Written.Of(log);
        if (_started.Of(NodeSetting.MetricsBind) is { } bind && !HostAddress.IsWildcard(bind))
            tables[NodeSetting.MetricsBind] = null;
        return new(Written.Node, _started.Name, tables.ToToml(), Written.Transport, Written.PlainReadsPort);
    }

    public override ClusterMap MapOf(LocalMember member)
        => _file is var file && member.IsProvisional ? file : DefinitionMap.Of(member.View, file.Source, file);

    public override void Save(LocalMember member, MemberState state)
        => StoreFiles.Try(() => FileMemberState.Write(Written.Self.Folder, state));

    // No node has the key of the file's CA, so nodes with and without a file trust each other's CAs.
    public override string? OtherCas(LocalMember member, TimeProvider time) => member.Definition.Import?.Joins is null
        ? null
        : string.Join('\n', member.Authorities.Select(authority => authority.CertificatePem(time)));

    public override IEnumerable<Job> Attach(Membership membership, MemberNode node)
    {
        membership.Port.Gossip.ServeDataPort(membership.Port);
        return [new JoinOffer(membership, this, node).Job, new FileReload(membership.Member, this, node.Log).Job];
    }

    public override ClusterDefinition Announce(ClusterDefinition definition) => _proposal.Announce(definition);

    public override ClusterDefinition Propose(ClusterDefinition definition, ClusterView cluster)
        => _proposal.Apply(definition, disk => cluster.Storages.GetValueOrDefault(disk)?.Node == Written.Node);

    public override bool Describes(ClusterDefinition definition) => DefinitionImport.Describes(definition, _proposal.Listed);

    public override ClusterSecrets SecretsOf(ClusterDefinition adopted) => ClusterSecrets.Of(adopted);

    // The file may have been edited since the start.
    public override async Task<ClusterDefinition> ImportAsync(
        ClusterDefinition provisional, IObjectStore store, CancellationToken cancel)
    {
        QueryResult rows = await store.QueryAsync(new Query { GetCluster = new GetCluster { RingHistory = 1 } }, cancel);
        return FileMembers.DefinitionOf(_file, provisional.Id) with
        {
            ImportedCa = ReadCa() ?? "",
            Import = new FileImport(ClusterView.From(rows)!.ClusterId, [], []),
        };
    }

    public override bool Owns(ClusterMember entry) => entry.Location.IsFromFile;

    // Nodes with a file keep their membership ports closed until the operator asks for joins.
    public override bool UsesDataPortFor(ClusterMember other) => other.Location.IsFromFile;

    public override IEnumerable<string> Warnings(LocalMember member)
        => member.IsProvisional ? [] : _proposal.Warnings(member.View);

    /// <summary>Takes an edited file that lists this node.</summary>
    public void Take(ClusterFile edited) => (_proposal, _file) = (_proposal.After(FileMembers.Of(edited)), edited);

    public override bool Hear(uint node, bool isHeard)
        => ImmutableInterlocked.Update(ref _heard, heard => isHeard ? heard.Add(node) : heard.Remove(node));

    public override ClusterDefinition View(ClusterDefinition definition)
    {
        (FileProposal proposal, IReadOnlySet<uint> heard) = (_proposal, _heard);
        if (_viewed is { } last && ReferenceEquals(last.Definition, definition) && ReferenceEquals(last.Proposal, proposal)
            && last.Heard == heard)
            return last.View;
        return (_viewed = new Viewed(definition, proposal, heard, proposal.View(definition, heard))).View;
    }

    /// <summary>The CA certificates as PEM; null if they cannot be read now, or are too many for the definition.</summary>
    public string? ReadCa()
    {
        string path = Written.Self.Tls!.CaFile;
        try
        {
            return PemText.Certificates(PemText.Read(path), path).ExportCertificatePems() is { Length: <= CaCharsMax } pem
                ? pem
                : null;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or InvalidDataException)
        {
            return null;
        }
    }

    private bool Holds((string Path, uint? Disk) entry)
    {
        string folder = Path.GetFullPath(entry.Path, Written.Self.Folder);
        return Path.Exists(Path.Combine(folder, IdentityFile.Name))
            && (entry.Disk is null || (StoreFolders.IdentityOf(folder)?.Number ?? entry.Disk) == entry.Disk);
    }

    // Several jobs ask for the view in each round.
    private sealed record Viewed(
        ClusterDefinition Definition, FileProposal Proposal, IReadOnlySet<uint> Heard, ClusterDefinition View);
}
