using System.Text;
using Predastore.Actors.Backups;
using Predastore.Actors.Client;
using Predastore.Actors.Metadata.Recovery;
using Predastore.Actors.Raft.Core;
using Predastore.Host.Config;
using Predastore.Host.Deployment.Definition;
using Predastore.Host.Deployment.Directories;
using Predastore.Host.Deployment.Server;
using Predastore.Host.Files;
using Predastore.Host.Setup;
using Predastore.Host.Terminal;

namespace Predastore.Host.Restores;

/// <summary><c>s3d recover</c>: compares the sources of metadata on a stopped host, and gives one to the restorer.</summary>
/// <param name="Request">The host.</param>
/// <param name="From">At most one backup, and metadata directories from other hosts.</param>
/// <param name="At">The snapshot of a repository.</param>
internal sealed record HostRecovery(RestoreRequest Request, string[] From, string? At)
{
    /// <summary>The absolute path of <c>--metadata-dir</c>.</summary>
    public string? MetadataHome { get; init; }

    /// <summary>New addresses for the nodes of a backup.</summary>
    public IReadOnlyList<string> Hosts { get; init; } = [];

    /// <summary>The name of the source; null for the recommended one.</summary>
    public string? Source { get; init; }

    public bool IsDryRun { get; init; }

    private CommandContext Context => Request.Context;

    private IReadOnlyList<string> Directories
        => Request.ServerDirectories is [] ? [] : ServerWords.Folders(Request.ServerDirectories);

    public async Task<ExitCode> RunAsync(CancellationToken cancel)
    {
        string[] backups = [.. From.Where(RestoreSource.IsAt)], brought = [.. From.Except(backups)];
        if (backups.Length > 1 || (At is not null && backups is []))
            throw Usage(backups is [] ? "--at needs a backup repository after --from" : "--from takes only one backup");
        using RestoreTarget? known = OpenKnown();
        using RestoreSource? backup = backups is [var location]
            ? await RestoreSource.OpenAsync(location, At, known?.Masters, Request.Paths, Context, cancel)
            : null;
        using RestoreTarget? empty = known is null ? await OpenEmptyAsync(backup, cancel) : null;
        RestoreTarget target = known ?? empty!;
        target.AllowNewReplica();
        NodeReport[] others = await target.AskOthersAsync(Context.Time, cancel);
        PrintOthers(target, others);

        await using FileStream file = PrivateFile.CreateTemporary();
        using SnapshotFile? snapshot = backup is null ? null : await backup.FetchAsync(file, cancel);
        uint? founder = snapshot is null ? null : RecoveredLeader(target, others, snapshot);
        if (founder is null)
            RequireNoQuorum(others, ReplicaId.None);
        var local = new LocalSources(target, Context.Out);
        List<RecoverySource> sources = founder is null ? local.Find(brought, cancel) : [];
        if (sources.Find(one => one.Name == RecoverySource.Replica) is { } replica)
            RequireNoQuorum(others, new ReplicaId(target.Node, replica.SoundIncarnation));
        if (backup is not null)
            sources.Insert(0, Examine(target, backup, snapshot!, backups[0], founder));

        RecoverySource? chosen = await ChooseAsync(
            RecoveryChoice.Rank(sources), founder is null ? others : [], local.Unread, cancel);
        return chosen is null ? ExitCode.Ok : await chosen.RestoreAsync(Request.CreateRestorer(), cancel);
    }

    private static StartupException Usage(string message) => new(message, ExitCode.Usage);

    private static void RequireNoQuorum(NodeReport[] others, ReplicaId own)
    {
        if (RecoveryChoice.Quorum(others, own) is { } quorum)
            throw Restorer.Unneeded(quorum);
    }

    // Once another host has recovered the metadata, an empty one takes only its shards from the backup.
    private static uint? RecoveredLeader(RestoreTarget target, NodeReport[] others, SnapshotFile backup)
        => target.IsEmpty && RecoveryChoice.LeaderOf(others) is { } leader
            && ReplicaSeed.RestoresBefore(leader.Replica.LastIndex) > ReplicaSeed.RestoresBefore(backup.Position.Index)
            ? leader.Node
            : null;

    private static RecoverySource Examine(
        RestoreTarget target, RestoreSource backup, SnapshotFile snapshot, string location, uint? leader)
    {
        if (target.IsEmpty && target.Disks.Count > 0 && backup.Manifest.Data is null)
            throw Usage("this backup has only metadata, so it cannot fill empty disks; use it on a host that has its disks");

        // Empty hosts all run this command, and agree on the first voter. If the disks have survived, one host is enough.
        uint? founder = !target.IsEmpty && target.OthersFollow(new BackupRows(snapshot), isCurrent: false) ? target.Node : null;
        return new RecoverySource(
            RecoverySource.Backup, location + (backup.Snapshot is { } number ? $", snapshot {number}" : ""), snapshot.Position,
            backup.Manifest.Began.ToUnixTimeMilliseconds(),
            (restorer, cancel) => leader is { } recovered
                ? restorer.FillAsync(target, backup, snapshot, recovered, cancel)
                : restorer.RunAsync(target, backup, snapshot, founder, cancel))
        {
            OnlyFills = leader is not null,
            Losses = backup.Manifest.Data is null ? ["It has no object data."] : [],
        };
    }

    // Null if the directories do not say whose they are.
    private RestoreTarget? OpenKnown()
    {
        if (Request.ClusterFilePath is { } file)
            return Request.OpenNode(file, replace: true);
        HostDirectories found = HostDirectories.Read(Directories, MetadataHome).WithoutForeign(null);
        if (found is { State: null, Note: null } && (found.IsNew || Request.Node is not null))
            return null;
        if (found.State is not { Definition.IsAlone: false } state)
            return OpenSingle();
        IEnumerable<string> hosts = state.Definition.Members.OrderBy(one => one.Node).Select(one => one.Location.Host);
        uint node = Request.NodeIn(DefinitionMap.Of(state.Definition, "The cluster"));
        if ((node != 0 && node != state.Node) || (Hosts.Count > 0 && !Hosts.SequenceEqual(hosts)))
            throw Usage($"these directories belong to node {state.Node} of {string.Join(',', hosts)}; remove --node and --hosts");
        return RestoreTargets.OfHost(found, Request.Paths, Context);
    }

    private async Task<RestoreTarget> OpenEmptyAsync(RestoreSource? backup, CancellationToken cancel)
    {
        if (backup is null)
        {
            throw Usage((From is [var other, ..] ? $"{other} is not a backup, and " : "") + "these directories hold no store; "
                + "mount the disks, run this command on a host that has survived, or specify a backup with --from");
        }

        string text = Encoding.UTF8.GetString(await backup.ClusterFileAsync(cancel));
        if (SavedMembers.Read(text, "the cluster file of the backup") is not { Definition.IsAlone: false } saved)
            return OpenSingle();
        uint node = Request.NodeIn(DefinitionMap.Of(saved.Definition, "The backup"));
        MemberState state = SavedMembers.OnHost(saved, node, Directories, MetadataHome, Hosts);
        return RestoreTargets.OfEmptyHost(state, Request.Paths);
    }

    private RestoreTarget OpenSingle() => Request.Node is { Number: not 1 } || Hosts.Count > 0
        ? throw Usage("a single server takes neither --node nor --hosts; for a node of a cluster file, specify --config")
        : RestoreTargets.OfServer(Request.ServerDirectories, Request.Paths, replace: true, MetadataHome);

    private void PrintOthers(RestoreTarget target, NodeReport[] others)
    {
        foreach (uint node in target.Cluster!.Nodes.Where(node => node != target.Node))
        {
            Context.Out.WriteLine($"Node {node} ({target.Cluster.HostOf(node)}) " + Array.Find(others, Is) switch
            {
                null => "does not respond.",
                { Replica: { LastIndex: > 0 } replica } => $"has a replica up to entry {replica.LastIndex} ({replica.Role}).",
                _ => "runs without a usable replica.",
            });

            bool Is(NodeReport report) => report.Node == node;
        }
    }

    // Null for a dry run.
    private async Task<RecoverySource?> ChooseAsync(
        RecoverySource[] ranked, NodeReport[] others, string? unread, CancellationToken cancel)
    {
        if (ranked is [])
        {
            throw new StartupException("this host has no usable metadata, and nothing was changed; mount and specify all its "
                + "directories, run this command on another host, or specify a backup with --from");
        }

        Context.Out.WriteLine(ranked[0].OnlyFills ? "Source of the shards:" : "Sources of the metadata:");
        foreach (string line in ranked.SelectMany(source => source.Describe()))
            Context.Out.WriteLine(line);
        string? doubt = RecoveryChoice.Doubt(ranked, others, unread);
        Context.Out.WriteLine($"Recommended: {ranked[0].Name}." + (doubt is null ? "" : $" However, {doubt}."));
        RecoverySource chosen = Source is null ? ranked[0] : Find(Source);
        if (IsDryRun)
            return null;
        if (Source is not null || doubt is null)
            return chosen;
        return Request.AcceptsLoss
            ? throw Usage($"{doubt}. Nothing was changed; to continue on this host, choose with --source NAME")
            : await new Questions(Context.In, Context.Out).AskAsync("Source to recover from", "--source NAME", Find, cancel);

        RecoverySource Find(string name) => Array.Find(ranked, source => source.Name == name.Trim())
            ?? throw Usage($"there is no source '{name}'; choose {string.Join(" or ", ranked.Select(source => source.Name))}");
    }
}
