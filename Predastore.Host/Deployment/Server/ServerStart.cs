using Predastore.Actors.Metadata;
using Predastore.Host.Config;
using Predastore.Host.Deployment.Definition;
using Predastore.Host.Deployment.Directories;
using Predastore.Host.Deployment.Joining;
using Predastore.Host.Deployment.Keys;
using Predastore.Host.Deployment.Members;
using Predastore.Host.Files;
using Predastore.Host.Nodes;
using Predastore.Host.Plans;
using Predastore.Host.Status;
using Predastore.Host.Terminal;
using Predastore.Http.Migration.Volume;

namespace Predastore.Host.Deployment.Server;

/// <summary>Plans each start of <c>s3d server</c>, for a single server and for a cluster member alike.</summary>
internal sealed class ServerStart(
    ServerSettings given, ClusterFlags flags, CommandContext context, Action<TextWriter, ServerGuide> guide)
{
    private readonly HostState _host = new(context.Environment);
    private ServerSettings? _settings;

    // The previous run in this process. A full disk may have kept it from saving what it has learned.
    private (LocalMember Member, DirectorySetup Setup)? _last;

    /// <summary>Plans the nodes of a directory that holds something else than a store; null if it does not.</summary>
    public required Func<ServerSettings, StartAttempt, Task<Membership[]>?> TryOther { get; init; }

    /// <exception cref="StartupException">The node cannot start; one line. A new store has then written nothing.</exception>
    public async Task<StartPlan> PlanAsync(StartAttempt attempt)
    {
        ServerSettings settings = _settings ??= await CompleteSettingsAsync(attempt);
        settings = settings with { Values = attempt.Adjust(settings.Values) };
        try
        {
            Membership[] nodes = await (TryOther(settings, attempt) ?? PlanNodeAsync(settings, attempt));
            NodePlan first = nodes[0].Run.Plan;
            attempt.Warn(settings.WarningsOf(first.Self.Ports));
            RootKey root = settings.Root ?? nodes[0].Run.Root;
            bool isRootGiven = settings.Root is not null || first.Self.Facts == ServerInput.OfMember;
            return new(nodes, (output, rewind) => guide(output, new(first, root, isRootGiven, settings.AllDirectories, rewind)));
        }
        catch (UnauthorizedAccessException)
        {
            throw StoreFolders.NoRights(string.Join(' ', settings.AllDirectories));
        }
    }

    private async Task<Membership[]> PlanNodeAsync(ServerSettings settings, StartAttempt attempt)
    {
        // 1. Read the directories. A host that is no member yet joins its cluster, or is a single server.
        await MinioAdvice.RefuseUnimportableAsync(settings, attempt.Cancel);
        HostDirectories found = await FindAsync(settings, attempt.Cancel);
        if (_last is not null && found.IsNew && flags.Contacts is [])
            throw new StartupException("the directories of this node are empty or unreadable now; mount its disks");
        if (found.IsNew && _host.WhyUnmounted(found) is { } unmounted)
            throw new StartupException(unmounted);
        bool isAlone = !flags.NamesCluster && (found.State?.Definition.IsAlone ?? true);
        PeerContacts contacts = flags.ContactsOf(isAlone, settings.Root, context.Environment);
        var host = new HostSettings(settings, flags, attempt.Ports);
        var application = new Application(settings, flags, contacts, host, context);
        if (!isAlone)
            new ServiceNotice(context).Started();
        if (await application.TryJoinAsync(found, attempt))
            found = await FindAsync(settings, attempt.Cancel);
        MemberState? saved = _last is ({ IsProvisional: false } last, _) ? last.State : found.State;
        MemberState state = saved ?? StoreInput.StateOf(found, settings.Region);
        VolumeImportOptions? import = MinioImportStart.OptionsOf(settings);

        // A restart within the process must not stop the store after an administrator has chosen another scheme.
        if (found.IsNew && isAlone)
            state = state with { Definition = settings.Parity.ApplyTo(state.Definition) };
        else if (_last is null)
            settings.Parity.Require(state.Definition.Parity);

        // For an existing store, only its metadata knows whether an import has begun.
        if (found.IsNew && isAlone && await MinioImportStart.CheckAsync(settings, attempt.Cancel) is { } adopted)
        {
            state = state with { Definition = state.Definition.WithChosenScheme(adopted) };
            await context.Error.WriteLineAsync($"s3d: {TakeoverLayout.Explain(adopted)}", attempt.Cancel);
        }

        settings = settings with { Values = NamedSettings.WithNewDisks(settings.Values, () => DisksOf(state)) };

        // 2. Decide how to use each directory, and check what can refuse a new store.
        string? deferred = DeferredFlag(found, state, isProvisional: saved is null, settings);
        var storage = new HostStorage(found, state, settings, deferred is null ? settings.Disks : DiskFlags.None);
        var lastStart = new LastStart(StorePaths.OwnOf(storage.Home));
        if (found.IsNew)
            await host.CheckAsync(SharedSettings.None, FeatureLevels.Max, attempt.Cancel);
        if (state.Definition.IsAlone && !isAlone)
            state = await application.OpenPortsAsync(state, attempt.Cancel);

        // 3. Put the metadata and the keys in place.
        if (storage.NeedsMove)
            new ServiceNotice(context).Started();
        if (storage.Arrange(context.Out))
            state = state with { ConfirmedHome = storage.Home };
        StoreNote? note = isAlone ? (saved is null ? found.Note : null) ?? StoreInput.NoteOf(state.Definition) : null;
        var splitter = new KeySplitter(_host.Directory);
        var keyFiles = new RedundantKeys([.. storage.Own.Select(StorePaths.OwnOf)], settings.MasterKeyFiles, note)
        {
            Splitter = splitter,
            FormerHome = storage.FormerHome,
        };
        if (found.IsNew && keyFiles.HoldsKey)
            splitter.Begin(storage.Own, settings.Folders, new(state.Definition.Parity, Hosts: 1));
        PreparedKeys keys = keyFiles.Prepare(found.IsNew, settings.Root);

        // 4. Become the member, and tell the other hosts where it runs.
        var input = new ServerInput(storage, keyFiles, new OwnAddress(flags, settings.Address.Host));
        var opening = new MemberOpening(
            settings, deferred is null ? flags : flags with { Ports = PortFlags.None }, keys, context.Time);
        LocalMember member = opening.Open(state, input, isProvisional: isAlone && saved is null);
        MemberLocation location = await opening.AnnounceAsync(member, storage, attempt.Cancel);

        // 5. Make the plan of the node from the definition, this host and the settings.
        RootKey root = keys.Root ?? (member.Secrets.Root is { } common ? common with { Source = "the other hosts" } : null)
            ?? throw new StartupException($"the root credentials are missing; set {RootKey.User} and {RootKey.Password}");
        (SharedSettings shared, RejectedSettings? rejected) = attempt.SettingsOf(member);
        ClusterMap map = input.MapOf(member);
        SettingValues values = host.Resolve(member.Definition, shared)
            .ForNode(member.Node, StorePaths.NodeOf(storage.Home, member.Node));
        if (settings.Values.SourceOf(NodeSetting.NewDisks) is { } named)
            values = values.With(NodeSetting.NewDisks, settings.Values.Of(NodeSetting.NewDisks), named.Source);
        DirectorySetup setup = storage.SetupOf(member, deferred);
        LocalNode self = input.Describe(member, location, setup, settings.PortsOf(values, map.HostOf(member.Node)), values, root);
        self = settings.AddTo(self) with { MinioImport = import };
        var plan = new NodePlan(map, self, WithFindings(values, member, storage, self));
        var run = new MemberRun(plan, location, root, keys.Root is not null, shared, rejected, attempt.Restart)
        {
            Own = host.OwnOf(member.Definition, shared),
            IsNewStore = member.IsProvisional && !input.HasData,
        };
        RequireUsable(plan, member);
        await host.ConfirmAsync(plan, attempt.Cancel);
        if (!plan.OpensPeerPorts)
            host.Record(run, lastStart, EnvironmentFile.Load(context.Environment));
        attempt.Warn([.. keys.Warnings, .. storage.Problems, .. ServerWarnings.Of(settings, member, plan, keys.Root)]);
        _host.Remember(found.All.Where(one => found.IsNew || one.IsClaimed));
        _last = (member, setup);
        return [new Membership(member, run, contacts, context.Time)];
    }

    private static IEnumerable<Named> DisksOf(MemberState state) => new ClusterNames(
        DefinitionMap.Of(state.Definition, "The cluster"),
        state.Definition.IsAlone ? ServerInput.OfSingleServer : ServerInput.OfMember, []).DisksOf([state.Node]);

    // The directories and the address of a host imply some settings.
    private static SettingValues WithFindings(SettingValues values, LocalMember member, HostStorage storage, LocalNode self)
    {
        const string Source = "the directories and the address of this host";
        if (storage.NeedsNewReplica(member.State))
            values = values.With(NodeSetting.NewReplica, true, Source);
        if (member.State.ReplacesDisks)
            values = values.With(NodeSetting.NewDisks, [.. values.Of(NodeSetting.NewDisks).Union(member.Self.Disks)], Source);

        return self.Peers.Bind == member.Self.Location.Host
            && TransportChange.IsTlsOnOneAddress(values.Of(NodeSetting.TransportKind), member.State.WorkingSettings)
            ? values.With(NodeSetting.TransportKind, TransportChoice.Tls, Source)
            : values;
    }

    // The keys of a cluster file must not be more exposed on a joined host than on the nodes of that file.
    private static void RequireUsable(NodePlan plan, LocalMember member)
    {
        plan.Cluster.RequireNewDisks([plan.Node], plan.Settings);
        if (member.Definition.Import?.Joins is not null && ClusterFileRules.KnownCredentials(plan.Self.Accounts) is not null
            && plan.Self.Ports.Main.Address.Host is var host && !HostAddress.IsLoopback(host))
            throw new StartupException($"the cluster files: {ClusterFileRules.KnownCredentialsProblem(host)}");
    }

    private async Task<ServerSettings> CompleteSettingsAsync(StartAttempt attempt)
    {
        ServerSettings settings = await ConsolePort.ChooseAsync(given, attempt.Cancel);
        if (flags.List is { } list)
        {
            var listed = new ListedHost(flags, context, attempt);
            var address = new OwnAddress(flags, settings.Address.Host);
            settings = settings with { Folders = await listed.DirectoriesAsync(list, address, attempt.Cancel) };
        }

        settings.Disks.Require(settings.Folders);
        return settings;
    }

    private async Task<HostDirectories> FindAsync(ServerSettings settings, CancellationToken cancel)
    {
        var found = HostDirectories.Read(
            settings.Folders, settings.Disks.MetadataDirectory, settings.MinioDrives,
            settings.Values.Of(ServerSetting.AllowsOtherFiles), probes: settings.AllDirectories.Count > 1);
        if (found.IsNew && settings.Values.Has(NodeSetting.NewDisks))
            found = found with { Data = [.. found.Data.Select(one => one with { AllowsUnmounted = true })] };

        // If drives were exchanged between hosts, the address tells which are this host's own.
        MemberState[] owners = [.. found.All.Select(one => one.State).OfType<MemberState>()
            .DistinctBy(state => (state.Node, state.Definition.Id))];
        var address = new OwnAddress(flags, settings.Address.Host);
        found = found.WithoutForeign(owners.Length < 2
            ? null
            : await address.FindNamedAsync(cancel) ?? await address.FindTowardsAsync(flags.Contacts, cancel));

        // A drive that has become read-only still has its share.
        KeyFiles.Open(
            [.. found.All.Where(one => one is { Hangs: false, Refusal: null }).Select(one => StorePaths.OwnOf(one.Path))]);
        return found;
    }

    // True if a member file has something that is only written at the level of these flags.
    private static bool ShowsLevel(MemberState state, FoundDirectory? metadataDrive) => !state.Definition.IsServerCluster
        || state.Definition.Members.Any(one => one is not { Mounts: null, Location: { Layouts: null, Ports: null } })
        || state.Self.Location.Home == metadataDrive?.Path;

    // Only the metadata has the feature level. Unless the directories show it, the node first runs without the flag to read it.
    private string? DeferredFlag(HostDirectories found, MemberState state, bool isProvisional, ServerSettings settings)
    {
        string? flag = settings.Disks.UsedFlag ?? (flags.Ports.Apply(null, settings) is null ? null : "a peer port");
        FoundDirectory? drive = found.Metadata is { } named && !found.Data.Contains(named) ? named : null;
        bool hasLevel = found.IsNew || drive is { HasReplica: true } || (!isProvisional && ShowsLevel(state, drive));
        if (flag is null || hasLevel || _last?.Setup.Level >= Feature.OneDefinition)
            return null;
        return _last?.Setup.Level is null ? flag : throw new StartupException(
            $"{flag} needs feature level {Feature.OneDefinition}; start without it, and run 's3d admin upgrade finish'",
            ExitCode.Usage);
    }
}
