using Predastore.Actors.Metadata;
using Predastore.Host.Config;
using Predastore.Host.Deployment.Definition;
using Predastore.Host.Deployment.Directories;
using Predastore.Host.Deployment.Joining;
using Predastore.Host.Deployment.Members;
using Predastore.Host.Files;
using Predastore.Host.Plans;
using Predastore.Host.Terminal;

namespace Predastore.Host.Deployment.Server;

/// <summary>The two ways into a cluster: an empty host applies to other hosts, and a single server opens its ports.</summary>
internal sealed class Application(
    ServerSettings settings, ClusterFlags flags, PeerContacts contacts, HostSettings own, CommandContext context)
{
    /// <summary>What a host that has lost its directories can always do.</summary>
    public static string RejoinAdvice(ServerSettings settings)
    {
        string directories = DirectoryArguments.Of(settings.Folders, settings.Disks.MetadataDirectory, []);
        return $"run 's3d server {directories} --join HOST' with a current member";
    }

    /// <summary>Returns true once the host is admitted, and false if it is a member already, or a single server.</summary>
    /// <exception cref="StartupException">The command line does not fit the directories, or the cluster refuses it.</exception>
    public async Task<bool> TryJoinAsync(HostDirectories found, StartAttempt attempt)
    {
        if (found.State is { Definition.IsAlone: false })
            return false;
        FoundDirectory? damaged = found.State is null ? found.FindWith(StorePaths.MemberFileName) : null;
        if (flags.Contacts is [])
        {
            if (damaged is not null && (flags.Advertise is not null || found.Note is null))
                throw Wrong($"the file member in {StorePaths.OwnOf(damaged.Path)} is damaged; rejoin with --join HOST");
            if (flags.Advertise is not null && (found.Disks.Count == 0 || found is { State: null, Note: null }))
                throw Wrong("these directories hold no complete store; mount the disks. If this host is new or was wiped, "
                    + $"{RejoinAdvice(settings)}. To create a single server, start once without --advertise");
            return false;
        }

        if (damaged is null && (found.State is not null || found.FindWith(StoreNote.FileName) is not null))
            throw Wrong("these directories hold a single server; run it with --advertise, and let the other hosts --join it");
        if (found.WhyUnusable(null) is { } problem)
            throw new StartupException(problem);
        if (flags is { Join: not null, Token: null } && contacts.Secret is null)
            throw Wrong(
                $"--join needs --token or {PeerContacts.SecretVariable}; 's3d token DIR' on a member host creates a token");
        if (flags is { List: not null, Token: null } && settings.Root is null)
            throw Wrong($"a cluster needs the same root credentials on all hosts; set {RootKey.User} and {RootKey.Password}");
        await EnrollAsync(found, attempt);
        return true;
    }

    /// <summary>Turns a single server into a cluster of one host. Its settings become the shared ones.</summary>
    public async Task<MemberState> OpenPortsAsync(MemberState state, CancellationToken cancel)
    {
        ClusterDefinition alone = state.Definition;

        // The only member may raise the version itself, and so replaces what the metadata has.
        ClusterDefinition opened = alone with
        {
            IsAlone = false,
            Version = alone.Version == 0 ? 0 : alone.Version + 1,
            // Only the metadata knows whether the upgrade of the store is finished.
            Settings = (await own.CheckAsync(alone.Settings, Feature.OneDefinition, cancel)).Shared,
        };
        return state with
        {
            Definition = opened.Relocate(state.Node, state.Self.Location with { Host = flags.Advertise! }),
            Serial = state.Serial + 1,
            WorkingSettings = null,
            IsJoining = true,
        };
    }

    private static StartupException Wrong(string message) => new(message, ExitCode.Usage);

    private async Task EnrollAsync(HostDirectories found, StartAttempt attempt)
    {
        // Settings that cannot work must not become those of a cluster, and must not cost a token.
        (ClientPorts clients, SharedSettings shared) = await own.CheckAsync(
            SharedSettings.None, FeatureLevels.Max, attempt.Cancel);
        if (flags is { List: { } list, Token: null })
            _ = settings.Parity.LayoutFor(list.DiskCounts);
        PeerPorts? ports = flags.Ports.Apply(null, settings);
        var address = new OwnAddress(flags, settings.Address.Host);
        string host = await address.FindNamedAsync(attempt.Cancel)
            ?? await address.FindTowardsAsync(flags.Contacts, attempt.Cancel)
            ?? throw Wrong($"{flags.Contacts[0].Host} does not resolve, or there is no route to it; correct --join");
        if (host == flags.Join?.Host)
            throw Wrong($"--join {host} is this host; name a member, or give this host its own --advertise");
        foreach (string directory in settings.Folders)
            FolderLocks.RequireFree(StorePaths.DiskOf(directory));
        attempt.Warn(settings.WarningsOf(clients));
        var directories = new MemberDirectories(settings.AllDirectories);
        DiskFlags disks = settings.Disks;
        var self = new Applicant(
            host, settings.Folders, directories.Enroll(), flags.List?.Hosts ?? [], settings.Root, directories.DataOf)
        {
            Ports = ports,
            MetadataDirectory = disks.MetadataDirectory,
            Layouts = disks.LayoutFlag is null ? null : [.. settings.Folders.Select(one => HostStorage.LayoutOf(disks, one)!)],
            Places = found.All.Where(one => one is { Disk: null, AllowsUnmounted: false, Place: not null })
                .ToDictionary(one => one.Path, one => one.Place!),
        };
        try
        {
            await new Enrollment(settings, shared, flags, contacts, self, context)
                .RunAsync(address.BindFor(host), attempt.Cancel);
        }
        catch (StartupException) when (settings.TakesOver)
        {
            directories.Unenroll();
            throw;
        }
    }
}
