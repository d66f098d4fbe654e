using Predastore.Host.Config;
using Predastore.Host.Deployment.Definition;
using Predastore.Host.Deployment.Directories;
using Predastore.Host.Deployment.Keys;
using Predastore.Host.Deployment.Members;
using Predastore.Host.Deployment.Server;
using Predastore.Host.Terminal;
using Predastore.Shards.Disk;

namespace Predastore.Host.Deployment.ClusterFiles;

/// <summary>Plans the start of the nodes of a cluster file: the file, laid over the definition that each node last saw.</summary>
internal static class FileStart
{
    private static readonly TimeSpan DiskTimeout = TimeSpan.FromSeconds(2);

    /// <summary>Reads a cluster file. A node that restarts by itself must not end because somebody is editing it.</summary>
    public static ClusterFile Load(string path, ClusterFile? previous, uint? node, StartAttempt attempt)
    {
        try
        {
            ClusterFile file = ClusterFile.Load(path);
            return previous is null || node is null || file.Nodes.Contains(node.Value)
                ? file
                : throw new StartupException($"{path} no longer lists node {node}");
        }
        catch (Exception error) when (error is ClusterFileException or StartupException && previous is not null)
        {
            attempt.Warn([$"the node restarts with the cluster file of its last start: {error.Message}"]);
            return previous;
        }
    }

    /// <param name="file">The cluster file.</param>
    /// <param name="flags">The command line.</param>
    /// <param name="attempt">The round of the loop.</param>
    /// <param name="context">The world.</param>
    /// <param name="adjust">Changes the options of the nodes.</param>
    /// <exception cref="StartupException">The flags do not fit the file, or the node was removed.</exception>
    public static Membership[] Plan(
        ClusterFile file, NodeFlags flags, StartAttempt attempt, CommandContext context,
        Func<IReadOnlyList<NodeOptions>, IReadOnlyList<NodeOptions>>? adjust = null)
    {
        LocalMember[] listed = [.. NodeOptionsResolver.Resolve(file, flags, context.Environment).Select(Open)];
        LocalMember[] members = [.. listed.Where(member => !member.IsRemoved)];
        if (members is [])
            throw new StartupException(Removal(listed[0]));
        attempt.Warn(listed.Except(members).Select(Removal));
        MemberRun[] runs = [.. members.Select(member =>
        {
            (SharedSettings settings, RejectedSettings? rejected) = attempt.SettingsOf(member);
            AuthEntry admin = file.Auths.First(auth => auth.IsAdmin);
            return new MemberRun(
                Resolve(member, HostSettings.Over(settings, file), flags, context), member.File!.Proposal.Own.Location,
                new RootKey(admin.AccessKeyId, admin.SecretAccessKey, file.Source), OwnsRoot: true, settings, rejected,
                attempt.Restart)
            { Own = OwnSettings.Of(file.Text, file.Source) };
        })];
        IReadOnlyList<NodeOptions> nodes = [.. runs.Select(run => run.Options)];
        var cluster = ClusterFlags.OfFileNode(runs[0].Root, context.Environment);
        return [.. (adjust?.Invoke(nodes) ?? nodes).Select(
            (node, at) => new Membership(members[at], runs[at] with { Options = node }, cluster, context.Time))];
    }

    /// <summary>The member that a node of a cluster file is. This writes nothing, so the node may be running.</summary>
    /// <param name="written">The node as the file alone describes it.</param>
    public static LocalMember Open(NodeOptions written)
    {
        var input = new FileInput(written);

        // A copy at other addresses would dial the nodes that its file omits, and take the place of the original.
        MemberState? saved = FileMemberState.Read(written.NodeFolder) is { } found && found.Node == written.Node
            && (found.Definition.HasMembershipPorts || DefinitionImport.Describes(found.Definition, input.Proposal.Listed))
            && HasDataOf(written, found.Definition.Import!.Store)
            ? found with { Definition = input.Proposal.Announce(found.Definition) }
            : null;
        MemberState state = saved
            ?? new MemberState(written.Node, FileMembers.DefinitionOf(written.Cluster, Guid.NewGuid().ToString("N")));
        return new LocalMember(new MemberDirectories([]), state, ClusterSecrets.Of(state.Definition), written.MasterKeyFiles)
        {
            IsProvisional = saved is null,
            File = input,
        };
    }

    /// <summary>The options of a member, with the hosts and disks that its file does not list.</summary>
    public static NodeOptions Resolve(LocalMember member, ClusterFile file, NodeFlags flags, CommandContext context)
    {
        NodeOptions written = member.File!.Written;
        flags = flags with { Node = member.Node, BasePath = Path.GetDirectoryName(written.NodeFolder), NewDisks = [] };
        return NodeOptionsResolver.Resolve(member.WithMembers(file), flags, context.Environment)[0] with
        {
            AllInProcess = written.AllInProcess,
            NewDisks = written.NewDisks,
        };
    }

    private static string Removal(LocalMember member) => member.Definition.Find(member.Node) is { } other
        ? $"node {member.Node} is the host {other.Location.Host}, which joined with --join; give this node an unused number"
        : $"node {member.Node} was removed from its cluster; to use this host again, empty its directories, and give it a new "
            + "node number and new disk IDs in the cluster file";

    // The node directory may outlive the disks, and a new cluster must not inherit the members of the old one.
    private static bool HasDataOf(NodeOptions node, Guid store)
        => node.Storages.Select(disk => disk.Folder).Prepend(node.Db?.Folder).OfType<string>().Any(folder =>
        {
            Task<Guid?> read = Task.Run(() => IdentityFile.TryRead(new FileDisk(), folder)?.ClusterId);
            return Task.WaitAny([read], DiskTimeout) == 0 && read.Exception is null && read.Result == store;
        });
}
