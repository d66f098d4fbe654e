using Predastore.Actors.Raft.Mirror;
using Predastore.Host.Config;
using Predastore.Host.Files;
using Predastore.Host.Setup;
using Predastore.Host.Standalone;
using Predastore.Host.Terminal;
using Predastore.Http.Migration.Volume;
using Predastore.Shards.Disk;

namespace Predastore.Host.Formation;

/// <summary>Prepares one run of a member's node: its keys, its address, the newest definition, and its options.</summary>
internal sealed class MemberStart
{
    private readonly ServerSettings _settings;
    private readonly ClusterFlags _flags;
    private readonly CommandContext _context;
    private readonly OwnAddress _address;
    private readonly RedundantKeys _keys;
    private readonly RootKey? _ownRoot;
    private readonly string _home;

    /// <exception cref="StartupException">The master key is missing or wrong.</exception>
    public MemberStart(ServerSettings settings, ClusterFlags flags, CommandContext context)
    {
        (_settings, _flags, _context, _address) = (settings, flags, context, new OwnAddress(flags, settings.Address.Host));
        var directories = new MemberDirectories(settings.Folders);
        MemberState state = directories.Read()
            ?? throw new StartupException("the member files have disappeared; mount the disks");
        _home = directories.HomeOf(state);
        _keys = new RedundantKeys(
            [.. settings.Folders.Prepend(_home).Distinct().Select(MemberDirectories.OwnOf)], settings.MasterKeyFiles);
        (string[] files, _ownRoot, IReadOnlyList<string> warnings) = _keys.Prepare(isNew: false, settings.Root);
        Warnings.AddRange(warnings);
        NodeFiles.CheckMasterKeys(files);

        // A single server that was converted with a wrong key file has not used its secrets yet.
        ClusterSecrets secrets = ClusterSecrets.Decrypt(state.Secrets, MemberKeys.Read(files))
            ?? (state.Definition is { Version: 0, Members.Count: 1 } ? ClusterSecrets.Create() : null)
            ?? throw new StartupException($"{files[0]} is not the master key of this cluster; copy the key file of another host");
        Member = new LocalMember(directories, state, secrets, files);
    }

    public LocalMember Member { get; }

    public List<string> Warnings { get; } = [];

    /// <summary>Learns what has changed from the other hosts, and tells them where this one runs.</summary>
    /// <exception cref="StartupException">This node was removed, or already runs elsewhere.</exception>
    public async Task<MemberLocation> AnnounceAsync(CancellationToken cancel)
    {
        HostPort before = Member.Self.Location.Contact;
        MemberReport[] reports = await Member.GossipAsync([before, .. _flags.Contacts], cancel);
        if (Member.Self.Location.Contact != before)
            reports = await Member.GossipAsync([before = Member.Self.Location.Contact], cancel);
        if (reports.Any(report => report.Node == Member.Node))
            throw new StartupException(
                $"node {Member.Node} is already running at {before.Host}; a new host needs empty directories");
        if (_ownRoot is null && MemberReport.CommonRoot(reports) is { } root)
            Member.Reencrypt(root, MemberKeys.Read(Member.KeyFiles));

        string host = await _address.FindNamedAsync(cancel) ?? await _address.FollowAsync(before.Host, Member.Peers, cancel);
        if (Member.Definition.At(host) is { } other && reports.Any(report => report.Node == other.Node))
            throw new StartupException($"{host} is the address of node {other.Node}; give this host its own --advertise");
        var location = new MemberLocation(
            host, Member.Directories.Assign(Member.Self), _home, _context.Time.GetUtcNow().ToUnixTimeMilliseconds())
        { Ports = _flags.Ports.Apply(Member.Self.Location.Ports, _settings) };
        bool hasMoved = host != before.Host || location.Ports != Member.Self.Location.Ports;
        Warnings.AddRange(_settings.Folders.Except([.. location.Directories.Values, _home])
            .Select(unused => $"{unused} is not a disk of this node, and is not used; remove it from the command line"));
        Member.Change(state => state with
        {
            Definition = state.Definition.Relocate(state.Node, location),
            IsJoining = state.IsJoining || host != before.Host || NeedsNewReplica,
        });
        Member.Save();
        if (hasMoved)
            await Member.GossipAsync(_flags.Contacts, cancel);
        return location;
    }

    /// <exception cref="StartupException">The root credentials are missing, or the settings do not fit this host.</exception>
    public MemberRun Plan(MemberLocation location, RejectedSettings? rejected, CancellationTokenSource restart)
    {
        ClusterDefinition definition = Member.Definition;
        RootKey root = _ownRoot ?? (Member.Secrets.Root is { } shared ? shared with { Source = "the other hosts" } : null)
            ?? throw new StartupException($"the root credentials are missing; set {RootKey.User} and {RootKey.Password}");
        rejected = rejected?.Revision == definition.Settings.Revision ? rejected : null;
        SharedSettings settings = rejected is null ? definition.Settings : Member.State.WorkingSettings!;
        ClusterFile file = GeneratedClusterFile.WithMembers(
            ServerStart.With(settings.Parse(definition.Region), _settings, StoreNote.Account), definition);
        file = file with
        {
            // QUIC takes its port on all addresses, which the nodes of one machine cannot share.
            Transport = _address.BindFor(location.Host) == location.Host ? TransportChoice.Tls : TransportChoice.Auto,
            Cluster = file.Cluster with { Bind = _address.BindFor(location.Host) },
        };
        NodeFlags flags = _settings.Flags.Node with
        {
            Node = Member.Node,
            BasePath = MemberDirectories.OwnOf(_home),
            EncryptionKeyFiles = Member.KeyFiles,
            NewReplica = NeedsNewReplica,
            NewDisks = [.. _settings.Flags.Node.NewDisks.Union(Member.State.ReplacesDisks ? Member.Self.Disks : [])],
        };
        NodeOptions resolved = NodeOptionsResolver.Resolve(file, flags, _context.Environment)[0];
        NodeOptions options = ServerStart.WithDoors(resolved, _settings) with
        {
            Cluster = file with { Auths = [StoreNote.AuthOf(root)], Source = MemberDirectories.ClusterFileOf(_home) },
            StopGrace = resolved.StopGrace,
            StoreJob = _keys.JobOf,
            MinioImport = ImportOf(definition, restart.Token),
        };
        _flags.RequireScheme(options);
        return new MemberRun(options, location, root, _ownRoot is not null, settings, rejected, restart);
    }

    // Other hosts cannot read the volume, so none is admitted before its import has ended.
    private VolumeImportOptions? ImportOf(ClusterDefinition definition, CancellationToken cancel)
    {
        var layout = new StoreNote(_settings.Folders.Count, definition.Data, definition.Parity, definition.Region);
        if (definition.Members.Count == 1)
            return MinioImportStart.Prepare(_settings, isNewStore: false, layout, _context.Out, cancel);
        if (_settings.MinioDirectory is not null)
            Warnings.Add($"a cluster imports no MinIO volume; remove {MinioImportStart.Flag} or {MinioImportStart.Variable}");
        return null;
    }

    // The other replicas fill an empty one. A sole replica has mirrors instead.
    private bool NeedsNewReplica => Member.Self.HasReplica && Member.Definition.Members.Count > 1
        && !File.Exists(Path.Combine(MemberDirectories.NodeOf(_home, Member.Node), ClusterText.DbPath, IdentityFile.Name))
        && !MirrorSettings.IsOn(_settings.Folders.Select(MemberDirectories.DiskOf));
}
