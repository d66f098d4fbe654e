using Predastore.Host.Config;
using Predastore.Host.Files;
using Predastore.Host.Nodes;
using Predastore.Host.Standalone;
using Predastore.Host.Terminal;

namespace Predastore.Host.Formation;

/// <summary>Runs the node of a start until it fails, or until the token ends.</summary>
internal delegate Task<ExitCode> NodeRunner(CommandContext context, ServerStart start, CancellationToken stop);

/// <summary><c>s3d server</c> as a cluster member: it enrolls once, and then runs its node, again after each restart.</summary>
internal sealed class ClusterServer(ClusterFlags flags, CommandContext context, NodeRunner runNode)
{
    // The name of a new container may take a moment to resolve.
    private static readonly TimeSpan NamePatience = TimeSpan.FromSeconds(60), NamePause = TimeSpan.FromSeconds(1);

    private readonly HashSet<string> _warned = [];

    public async Task<ExitCode> RunAsync(ServerSettings settings, CancellationToken cancel)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancel, context.Stop);
        using var signals = new StopSignals(stop, reload: () => { });
        try
        {
            settings = await ConsolePort.ChooseAsync(settings, stop.Token);
            var address = new OwnAddress(flags, settings.Address.Host);
            if (flags.List is { } list)
                settings = settings with { Folders = await DirectoriesAsync(list, address, stop.Token) };
            foreach (string directory in settings.Folders)
            {
                StoreFolders.RequireUsable(directory, settings.Flags.AllowsOtherFiles);
                FolderLocks.RequireFree(MemberDirectories.DiskOf(directory));
            }

            Warn(settings.Warnings);
            new ServiceNotice(context).Started();
            if (new MemberDirectories(settings.Folders).Read() is null)
                await EnrollAsync(settings, address, stop.Token);
            return await ServeAsync(settings, stop.Token);
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            return ExitCode.Ok;
        }
    }

    private static StartupException Wrong(string message) => new(message, ExitCode.Usage);

    // A member whose address has changed is no longer in the list. It finds its directories by their member files.
    private async Task<IReadOnlyList<string>> DirectoriesAsync(HostList list, OwnAddress address, CancellationToken cancel)
    {
        string problem = $"none of the hosts {string.Join(' ', list.Hosts)} is this machine; correct the list, or name "
            + "this host with --advertise";
        for (long started = context.Time.GetTimestamp(); ; await Task.Delay(NamePause, context.Time, cancel))
        {
            if (await address.FindNamedAsync(cancel) is { } host && list.Directories.Contains(host))
                return ServerWords.Folders(list.Directories[host]);
            IReadOnlyList<string>[] used =
            [
                .. list.Directories.Select(ServerWords.Folders).DistinctBy(directories => string.Join('\n', directories))
                    .Where(directories => new MemberDirectories(directories).Read() is not null),
            ];
            if (used is [var own])
                return own;
            if (flags.Advertise is not null || list.Hosts.All(HostAddress.IsAddress)
                || context.Time.GetElapsedTime(started) > NamePatience)
                throw Wrong(problem);
            Warn([problem]);
        }
    }

    private async Task EnrollAsync(ServerSettings settings, OwnAddress address, CancellationToken cancel)
    {
        var directories = new MemberDirectories(settings.Folders);
        if (flags.Contacts is [] && directories.HasMemberFile)
            throw Wrong($"the file member in {MemberDirectories.OwnOf(settings.Folders[0])} is damaged; rejoin with --join HOST");
        SharedSettings shared = await CheckAsync(settings, cancel);
        PeerPorts? ports = flags.Ports.Apply(null, settings);
        if (flags.Contacts is [])
        {
            Enrollment.Convert(settings, shared, flags.Advertise!, ports);
            return;
        }

        if (!directories.HasMemberFile
            && settings.Folders.Any(one => File.Exists(Path.Combine(MemberDirectories.OwnOf(one), StoreNote.FileName))))
            throw Wrong("these directories hold a single server; run it with --advertise, and let the other hosts --join it");
        if (flags is { Join: not null, Token: null, Secret: null })
            throw Wrong(
                $"--join needs --token or {ClusterFlags.SecretVariable}; 's3d token DIR' on a member host creates a token");
        if (flags is { List: not null, Token: null } && settings.Root is null)
            throw Wrong($"a cluster needs the same root credentials on all hosts; set {RootKey.User} and {RootKey.Password}");
        string host = await address.FindNamedAsync(cancel) ?? await address.FindTowardsAsync(flags.Contacts, cancel)
            ?? throw Wrong($"{flags.Contacts[0].Host} does not resolve, or there is no route to it; correct --join");
        if (host == flags.Join?.Host)
            throw Wrong($"--join {host} is this host; name a member, or give this host its own --advertise");
        var self = new Applicant(
            host, settings.Folders, directories.Enroll(), flags.List?.Hosts ?? [], settings.Root, directories.DataOf)
        { Ports = ports };
        await new Enrollment(settings, shared, flags, self, context).RunAsync(address.BindFor(host), cancel);
    }

    // Settings that cannot work must not become those of a cluster, and must not cost a token.
    private async Task<SharedSettings> CheckAsync(ServerSettings settings, CancellationToken cancel)
    {
        var given = SharedSettings.OfFile(settings.Flags.SettingsFile);
        ClusterFile file = ServerStart.With(given.Parse(StoreNote.For(1, settings.Region).Region), settings, StoreNote.Account);
        string home = MemberDirectories.OwnOf(settings.Folders[0]);
        NodeFlags own = settings.Flags.Node with { BasePath = home, EncryptionKeyFiles = [home], NewDisks = [] };
        NodeOptions node = ServerStart.WithDoors(NodeOptionsResolver.Resolve(file, own, context.Environment)[0], settings);
        await ServerStart.CheckAsync(node, cancel);
        flags.RequireScheme(node);
        return SharedSettings.Of(given, node, own);
    }

    private async Task<ExitCode> ServeAsync(ServerSettings settings, CancellationToken stop)
    {
        for (RejectedSettings? rejected = null; ;)
        {
            using var restart = CancellationTokenSource.CreateLinkedTokenSource(stop);
            var start = new MemberStart(settings, flags, context);
            MemberLocation location = await start.AnnounceAsync(stop);
            SharedSettings shared = start.Member.Definition.Settings;
            try
            {
                ExitCode code = await RunOnceAsync(settings, start, start.Plan(location, rejected, restart));
                if (stop.IsCancellationRequested || !restart.IsCancellationRequested)
                    return code;
            }
            catch (StartupException error) when (
                rejected?.Revision != shared.Revision && start.Member.State.WorkingSettings is { } working && working != shared)
            {
                rejected = new RejectedSettings(shared.Revision, error.Message);
                Warn([$"the node keeps the previous settings, because it cannot start with the new ones: {error.Message}"]);
            }
        }
    }

    private async Task<ExitCode> RunOnceAsync(ServerSettings settings, MemberStart start, MemberRun run)
    {
        ClusterDefinition definition = start.Member.Definition;
        Warn(start.Warnings);
        if (settings.Flags.SettingsFile is not null)
            Warn(["--config counts only when this host founds a cluster; use 's3d admin settings' from now on"]);
        if (settings.Region is { } region && region != definition.Region)
            Warn([$"the cluster keeps its region {definition.Region}"]);
        if (definition.SavedKeys is [])
            Warn([MemberUpkeep.SaveKeyAdvice(start.Member.KeyFiles)]);

        CancellationToken stop = run.Restart.Token;
        var membership = new Membership(start.Member, run, flags, context.Time);
        await Preflight.CheckDoorsAsync(run.Options, ofServer: true, stop);
        HostPort bind = run.Location.Contact with { Host = run.Options.ControlBind };
        await using PeerListener listener = await PeerListener.StartAsync(bind, membership, stop);
        var node = new ServerStart([run.Options with { Membership = membership }], run.Root, IsRootGiven: true, settings.Folders);

        // systemd would kill a service that says it is stopping, and then restarts its node instead.
        return await runNode(context with { ServiceManager = null }, node, stop);
    }

    private void Warn(IEnumerable<string> warnings)
    {
        foreach (string warning in warnings.Where(_warned.Add))
            context.Error.WriteLine($"s3d: warning: {warning}");
    }
}
