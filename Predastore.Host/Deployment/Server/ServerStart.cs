using Predastore.Actors.Metadata;
using Predastore.Host.Config;
using Predastore.Host.Deployment.ClusterFiles;
using Predastore.Host.Deployment.Definition;
using Predastore.Host.Deployment.Directories;
using Predastore.Host.Deployment.Joining;
using Predastore.Host.Deployment.Keys;
using Predastore.Host.Deployment.Members;
using Predastore.Host.Nodes;
using Predastore.Host.Setup;
using Predastore.Host.Terminal;
using Predastore.Http.Migration.Volume;

namespace Predastore.Host.Deployment.Server;

/// <summary>Plans each start of <c>s3d server</c>, for a single server and for a cluster member alike.</summary>
internal sealed class ServerStart(
    ServerSettings given, ClusterFlags givenFlags, CommandContext context, Action<TextWriter, ServerGuide> guide)
{
    private ServerSettings? _settings;

    // The previous run in this process. A full disk may have kept it from saving what it has learned.
    private (LocalMember Member, DirectorySetup Setup)? _last;

    /// <exception cref="StartupException">The node cannot start; one line. A new store has then written nothing.</exception>
    public async Task<StartPlan> PlanAsync(StartAttempt attempt)
    {
        ServerSettings settings = _settings ??= await CompleteSettingsAsync(attempt);
        settings = settings with { Flags = settings.Flags with { Node = attempt.Adjust(settings.Flags.Node) } };
        try
        {
            (Membership[] nodes, RootKey root)
                = settings.Folders is [var only] && !givenFlags.NamesCluster && LocalCluster.IsIn(only)
                ? await BuiltInStart.PlanAsync(settings, only, attempt, context)
                : await PlanNodeAsync(settings, attempt);
            NodeOptions first = nodes[0].Options;
            attempt.Warn(settings.WarningsOf(first));
            bool isRootGiven = settings.Root is not null || first.Cluster.IsGenerated;
            return new(nodes, (output, rewind) => guide(output, new(first, root, isRootGiven, settings.AllDirectories, rewind)));
        }
        catch (UnauthorizedAccessException)
        {
            throw StoreFolders.NoRights(string.Join(' ', settings.AllDirectories));
        }
    }

    private async Task<(Membership[] Nodes, RootKey Root)> PlanNodeAsync(ServerSettings settings, StartAttempt attempt)
    {
        // 1. Read the directories. A host that is no member yet joins its cluster, or is a single server.
        HostDirectories found = await FindAsync(settings, attempt.Cancel);
        if (_last is not null && found.IsNew && givenFlags.Contacts is [])
            throw new StartupException("the directories of this node are empty or unreadable now; mount its disks");
        bool isAlone = !givenFlags.NamesCluster && (found.State?.Definition.IsAlone ?? true);
        ClusterFlags flags = isAlone ? givenFlags.ForSingleServer() : givenFlags.WithCredentials(settings, context.Environment);
        var node = new ServerNode(settings, flags, context);
        var application = new Application(settings, flags, node, context);
        if (!isAlone)
            new ServiceNotice(context).Started();
        if (await application.TryJoinAsync(found, attempt))
            found = await FindAsync(settings, attempt.Cancel);
        MemberState? saved = _last is ({ IsProvisional: false } last, _) ? last.State : found.State;
        MemberState state = saved ?? StoreInput.StateOf(found, settings.Region);

        // 2. Decide how to use each directory, and check what can refuse a new store.
        string? deferred = DeferredFlag(found, state, isProvisional: saved is null, settings);
        var storage = new HostStorage(found, state, settings, deferred is null ? settings.Disks : DiskFlags.None);
        var lastStart = new LastStart(StorePaths.OwnOf(storage.Home));
        if (found.IsNew)
            await node.CheckAsync(SharedSettings.None, attempt.Cancel);
        if (state.Definition.IsAlone && !isAlone)
            state = await application.OpenPortsAsync(state, attempt.Cancel);
        VolumeImportOptions? import = node.ImportOf(state.Definition, found.IsNew, attempt.Cancel);

        // 3. Put the metadata and the keys in place.
        if (storage.NeedsMove)
            new ServiceNotice(context).Started();
        if (storage.Arrange(context.Out))
            state = state with { ConfirmedHome = storage.Home };
        StoreNote? note = isAlone ? (saved is null ? found.Note : null) ?? StoreInput.NoteOf(state.Definition) : null;
        var copies = new RedundantKeys([.. storage.Own.Select(StorePaths.OwnOf)], settings.MasterKeyFiles, note);
        PreparedKeys keys = copies.Prepare(found.IsNew, settings.Root);

        // 4. Become the member, and tell the other hosts where it runs.
        var opening = new MemberOpening(
            settings, deferred is null ? flags : flags with { Ports = PortFlags.None }, keys, context.Time);
        LocalMember member = opening.Open(state, storage, isProvisional: isAlone && saved is null);
        MemberLocation location = await opening.AnnounceAsync(member, storage, attempt.Cancel);

        // 5. Derive the options of the node from the definition.
        MemberRun run = node.Plan(member, storage, location, keys.Root, attempt);
        run = run with
        {
            Options = run.Options with { StoreJob = copies.JobOf, MinioImport = import },
            Setup = storage.SetupOf(member, deferred),
        };
        await node.ConfirmAsync(run, lastStart, attempt.Cancel);
        attempt.Warn([.. keys.Warnings, .. storage.Problems, .. node.WarningsOf(member)]);
        _last = (member, run.Setup);
        return ([new Membership(member, run, flags, context.Time)], run.Root);
    }

    private async Task<ServerSettings> CompleteSettingsAsync(StartAttempt attempt)
    {
        ServerSettings settings = await ConsolePort.ChooseAsync(given, attempt.Cancel);
        if (givenFlags.List is { } list)
        {
            var listed = new ListedHost(givenFlags, context, attempt);
            var address = new OwnAddress(givenFlags, settings.Address.Host);
            settings = settings with { Folders = await listed.DirectoriesAsync(list, address, attempt.Cancel) };
        }

        settings.Disks.Require(settings.Folders);
        return settings;
    }

    private async Task<HostDirectories> FindAsync(ServerSettings settings, CancellationToken cancel)
    {
        var found = HostDirectories.Read(
            settings.Folders, settings.Disks.MetadataDirectory, settings.MinioDirectory, settings.Flags.AllowsOtherFiles,
            probes: settings.AllDirectories.Count > 1);
        if (found.IsNew && settings.Flags.Node.NewDisks.Count > 0)
            found = found with { Data = [.. found.Data.Select(one => one with { AllowsUnmounted = true })] };

        // If drives were exchanged between hosts, the address tells which are this host's own.
        MemberState[] owners = [.. found.All.Select(one => one.State).OfType<MemberState>()
            .DistinctBy(state => (state.Node, state.Definition.Id))];
        var address = new OwnAddress(givenFlags, settings.Address.Host);
        return found.WithoutForeign(owners.Length < 2
            ? null
            : await address.FindNamedAsync(cancel) ?? await address.FindTowardsAsync(givenFlags.Contacts, cancel));
    }

    // True if a member file has something that is only written at the level of these flags.
    private static bool ShowsLevel(MemberState state, FoundDirectory? metadataDrive) => !state.Definition.IsServerCluster
        || state.Definition.Members.Any(one => one is not { Mounts: null, Location: { Layouts: null, Ports: null } })
        || state.Self.Location.Home == metadataDrive?.Path;

    // Only the metadata has the feature level. Unless the directories show it, the node first runs without the flag to read it.
    private string? DeferredFlag(HostDirectories found, MemberState state, bool isProvisional, ServerSettings settings)
    {
        string? flag = settings.Disks.UsedFlag ?? (givenFlags.Ports.Apply(null, settings) is null ? null : "a peer port");
        FoundDirectory? drive = found.Metadata is { } named && !found.Data.Contains(named) ? named : null;
        bool hasLevel = found.IsNew || drive is { HasReplica: true } || (!isProvisional && ShowsLevel(state, drive));
        if (flag is null || hasLevel || _last?.Setup.Level >= Feature.OneDefinition)
            return null;
        return _last?.Setup.Level is null ? flag : throw new StartupException(
            $"{flag} needs feature level {Feature.OneDefinition}; start without it, and run 's3d admin upgrade finish'",
            ExitCode.Usage);
    }
}
