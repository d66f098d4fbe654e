using Predastore.Host.Config;
using Predastore.Host.Deployment.Definition;
using Predastore.Host.Deployment.Directories;
using Predastore.Host.Deployment.Keys;
using Predastore.Host.Deployment.Server;
using Predastore.Host.Files;

namespace Predastore.Host.Setup;

/// <summary>Describes a store of <c>s3d server</c> as the first host of a cluster. It only reads, so the store may run.</summary>
internal static class StoreHandover
{
    /// <param name="host">The name of this machine in the cluster.</param>
    /// <param name="settings">The folders and keys of the store.</param>
    /// <param name="plainPort">Where clients go on with plain HTTP; null for nowhere.</param>
    /// <exception cref="StartupException">The folders have no store, or a key is missing.</exception>
    public static ClusterPlan PlanOf(string host, ServerSettings settings, int? plainPort)
    {
        if (settings.Folders is [var only] && LocalCluster.IsIn(only))
            throw Wrong($"{only} has the built-in cluster, which runs on one machine only; copy its objects to a new cluster");
        var found = SingleStore.Look(settings.Folders);
        if (found is not { Note: { } note, LacksMetadata: false } || !found.Disks.Values.Any(Directory.Exists))
            throw Wrong(
                $"{string.Join(' ', settings.Folders)} contains no store; specify the directories that 's3d server' runs on");
        if (found.Disks.Keys.Max() != found.Disks.Count || found.Layouts?.Values.Any(one => one != new DiskLayout()) == true)
            throw Wrong("this server has removed disks, a zone, weights or an index directory; restart it with --advertise, "
                + "and let the other hosts --join it");

        var keys = new StoreKeys(found.Home);
        string[] masters = keys.Existing(settings.MasterKeyFiles);
        NodeFiles.CheckMasterKeys(masters);
        RootKey root = settings.Root ?? (keys.HasRoot
            ? keys.Root()
            : throw Wrong($"the root key is not known; set {RootKey.User} and {RootKey.Password} as for 's3d server'"));
        byte[] bytes = MemberKeys.Read(masters);
        var plan = new ClusterPlan
        {
            Hosts = [host],
            Layout = new ClusterLayout(note.Data, note.Parity, Replicas: 1),
            Region = note.Region,
            AccountId = StoreNote.Account,
            Domains = settings.Values.Of(NodeSetting.Domains),
            Server = new FormerServer(found.Db, [.. found.Disks.Values], root, bytes, plainPort),
        };
        return SettingsHandover.Apply(plan, new LastStart(found.Home).Read(), settings);
    }

    /// <summary>The port on which the server has served plain HTTP; null if it has served HTTPS.</summary>
    public static int? PlainPortOf(ServerSettings settings)
        => !settings.Folders.Any(LocalCluster.IsIn) && new LastStart(SingleStore.Look(settings.Folders).Home).Read() is { } last
            ? last[NodeSetting.PlainPort] as int?
            : settings.Address.Port;

    private static StartupException Wrong(string message) => new(message, ExitCode.Usage);
}
