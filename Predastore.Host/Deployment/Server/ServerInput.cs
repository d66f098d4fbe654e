using Predastore.Actors.Hosting;
using Predastore.Host.Config;
using Predastore.Host.Deployment.Definition;
using Predastore.Host.Deployment.Directories;
using Predastore.Host.Deployment.Keys;
using Predastore.Host.Deployment.Members;
using Predastore.Host.Plans;

namespace Predastore.Host.Deployment.Server;

/// <summary>The directories and flags of one run of <c>s3d server</c>, as the input of its member.</summary>
/// <param name="storage">How the start uses the directories.</param>
/// <param name="keys">Keeps the key files in each of them.</param>
/// <param name="address">Finds the address of this host.</param>
internal sealed class ServerInput(HostStorage storage, RedundantKeys keys, OwnAddress address) : MemberInput
{
    public static readonly InputFacts OfMember = new("server-cluster") { AwaitsBuckets = true };
    public static readonly InputFacts OfSingleServer
        = OfMember with { StartedAs = "server", OpensPeerPorts = false, MachineName = Environment.MachineName };

    private readonly MemberDirectories _directories = new(storage.Own);

    // These are known once the member has told the other hosts where it runs.
    private MemberLocation _location = null!;
    private DirectorySetup _setup = null!;
    private JoinTerms? _terms;

    public override bool IsSettingUp => _setup.IsPending;

    public override bool HasData => _directories.DataOf is not null;

    // A fenced directory may hold the disk of another store.
    public override IEnumerable<string> KeyDirectories => storage.Disks.InUse.Append(_location.Home);

    /// <summary>No node has the key of a cluster file's CA, so nodes with and without a file trust each other's CAs.</summary>
    public static string? ImportedCaOf(ClusterDefinition definition)
        => definition is { Import.Joins: not null, HasFileNodes: true } ? definition.ImportedCa : null;

    /// <summary>Takes what the start has decided, and describes the node for its plan.</summary>
    /// <param name="member">This host.</param>
    /// <param name="location">Where it runs.</param>
    /// <param name="setup">What is left to do once the metadata can be read.</param>
    /// <param name="ports">What it opens for clients.</param>
    /// <param name="values">Its settings.</param>
    /// <param name="root">Its root key.</param>
    public LocalNode Describe(
        LocalMember member, MemberLocation location, DirectorySetup setup, ClientPorts ports, SettingValues values, RootKey root)
    {
        ClusterDefinition definition = member.Definition;
        (_location, _setup, _terms) = (location, setup, definition.Import?.Joins);
        IReadOnlyList<AuthEntry> accounts = OfferedAccounts.InForce(member.Secrets.Accounts, definition, root);
        string[] directories = [.. member.Self.Disks.Order().Select(location.Directories.GetValueOrDefault).OfType<string>()];
        BucketFolders[] watched = [.. storage.Disks.InUse.Select(folder => new BucketFolders(folder))];
        var peers = definition.IsAlone
            ? new PeerBinding(null, "", "", "")
            : new PeerBinding(address.BindFor(location.Host), "--peer-port", "--data-port", "--advertise", location.Contact.Port);
        InputFacts facts = definition.IsAlone ? OfSingleServer : OfMember;
        return new(member.Node, StorePaths.NodeOf(storage.Home, member.Node), facts, ports, peers)
        {
            Accounts = accounts,
            Buckets = [.. NamedBucket.EntriesOf(values, definition.Region, accounts[0].AccountId)],
            FindBuckets = definition.IsAlone ? FindBuckets : null,
            MasterKeyFiles = member.KeyFiles,
            RecoverArguments = DirectoryArguments.Of(
                directories, directories.Contains(storage.Home) ? null : storage.Home,
                member.KeyFiles.Where(file => Path.GetDirectoryName(file) != StorePaths.OwnOf(storage.Home))),
            MirrorsReplica = !storage.HasMetadataDrive,
            FencedDisks = storage.Disks.Fenced,
        };

        IEnumerable<BucketEntry> FindBuckets() => watched.SelectMany(folder => folder.Find())
            .Select(name => new BucketEntry(name, definition.Region, StoreNote.Account, Public: false, 1));
    }

    public override ClusterMap MapOf(LocalMember member)
        => DefinitionMap.Of(member.Definition, StorePaths.ClusterFileOf(storage.Home));

    public override void Save(LocalMember member, MemberState state) => _directories.Update(state, member.Authority);

    public override MemberState? ReadSaved(LocalMember member) => MemberDirectories.StateIn(_location.Home);

    public override string? OtherCas(LocalMember member, TimeProvider time) => ImportedCaOf(member.Definition);

    public override IEnumerable<Job> Attach(Membership membership, MemberNode node)
    {
        List<Job> jobs =
            [keys.JobOf(node.Node, membership.Member.Node, () => membership.SavedKeys), _setup.Attach(node, membership)];
        if (node.Trust is { } trust)
        {
            jobs.Add(new MissedRotation(membership.Member, node, membership.RestartAsync).Job);
            jobs.Add(new CertificateRenewal(membership.Member, trust, membership.Run.Pause, membership.Time).Job);
        }

        return jobs;
    }

    public override ClusterDefinition Confirm(ClusterDefinition definition, uint node) => definition.Relocate(node, _location);

    public override async Task<string?> FindNewAddressAsync(LocalMember member, CancellationToken cancel)
        => !member.Definition.IsAlone && await address.FollowAsync(_location.Host, member.Peers, cancel) is var host
            && host != _location.Host ? host : null;

    public override string? RestartReason(LocalMember member, MemberRun run)
        => _terms is not null && member.Definition is { Import.Joins: { } terms } newest
            && (terms with { Node = _terms.Node } != _terms || !OfferedAccounts.AreSame(
                run.Plan.Self.Accounts, OfferedAccounts.InForce(member.Secrets.Accounts, newest, run.Root)))
            ? "the settings and access keys of the cluster files"
            : null;
}
