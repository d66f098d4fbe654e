using Predastore.Host.Config;
using Predastore.Host.Deployment.Definition;
using Predastore.Host.Deployment.Directories;
using Predastore.Host.Deployment.Joining;
using Predastore.Host.Deployment.Members;
using Predastore.Host.Plans;
using Predastore.Host.Status;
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

    /// <summary>
    /// The variables that count for a node of a cluster file. Those of MinIO may be meant for a MinIO on the same host, and would
    /// then open buckets or replace the LDAP configuration. Only the one for compression is harmless.
    /// </summary>
    public static Func<string, string?> VariablesIn(Func<string, string?> environment) => name
        => name.StartsWith("MINIO_", StringComparison.Ordinal) && !NodeSetting.Compression.Variables.Contains(name)
            ? null
            : environment(name);

    /// <summary>Replaces the names in the flags with the numbers that the file gives them.</summary>
    /// <exception cref="StartupException">A name is unknown or ambiguous.</exception>
    public static SettingValues WithNumbers(ClusterFile file, SettingValues given)
    {
        var names = ClusterNames.Of(file);
        given = NamedSettings.WithNode(given, names);
        return NamedSettings.WithNewDisks(
            given, () => names.DisksOf(given.Of(FileSetting.Node) is uint one ? [one] : file.Nodes));
    }

    /// <param name="file">The cluster file.</param>
    /// <param name="given">The flags and variables.</param>
    /// <param name="attempt">The round of the loop.</param>
    /// <param name="context">The world.</param>
    /// <param name="adjust">Changes the plan of a node. It also gets the index of the node.</param>
    /// <exception cref="StartupException">The flags do not fit the file, or the node was removed.</exception>
    public static Membership[] Plan(
        ClusterFile file, SettingValues given, StartAttempt attempt, CommandContext context,
        Func<NodePlan, int, NodePlan>? adjust = null)
    {
        LocalMember[] listed = [.. NodesToRun(file, given).Select(node => Open(file, node, given))];
        LocalMember[] members = [.. listed.Where(member => !member.IsRemoved)];
        if (members is [])
            throw new StartupException(Removal(listed[0]));
        attempt.Warn(listed.Except(members).Select(Removal));
        AuthEntry admin = file.Auths.First(auth => auth.IsAdmin);
        var root = new RootKey(admin.AccessKeyId, admin.SecretAccessKey, file.Source);
        var own = new OwnSettings(file.Source, file.Settings);
        var contacts = new PeerContacts([], PeerContacts.ReadSecret(context.Environment, root));
        Membership[] nodes = [.. members.Select((member, at) =>
        {
            (SharedSettings shared, RejectedSettings? rejected) = attempt.SettingsOf(member);
            NodePlan plan = FileNode.PlanOf(
                file, member.Input.MapOf(member), member.Node, given.Over(own.Over(shared).Checked()));
            var run = new MemberRun(
                adjust?.Invoke(plan, at) ?? plan, ((FileInput)member.Input).Proposal.Own.Location, root, OwnsRoot: true, shared,
                rejected, attempt.Restart)
            { Own = own };
            return new Membership(member, run, contacts, context.Time);
        })];
        RequireOwnFilesAndPorts([.. nodes.Select(node => node.Run.Plan)]);
        return nodes;
    }

    /// <summary>The member that a node of a cluster file is. This writes nothing, so the node may be running.</summary>
    /// <exception cref="StartupException">The flags lack a file of the node.</exception>
    public static LocalMember Open(ClusterFile file, uint node, SettingValues given)
    {
        NodePlan written = FileNode.PlanOf(file, file, node, given.Over(file.Settings));
        var input = new FileInput(file, written);

        // A copy at other addresses would dial the nodes that its file omits, and take the place of the original.
        MemberState? saved = FileMemberState.Read(written.Self.Folder) is { } found && found.Node == node
            && (found.Definition.HasMembershipPorts || input.Describes(found.Definition))
            && HasDataOf(written, found.Definition.Import!.Store)
            ? found with { Definition = input.Announce(found.Definition) }
            : null;
        MemberState state = saved ?? new MemberState(node, FileMembers.DefinitionOf(file, Guid.NewGuid().ToString("N")));
        return new(input, state, input.SecretsOf(state.Definition), written.Self.MasterKeyFiles)
        { IsProvisional = saved is null };
    }

    private static IReadOnlyList<uint> NodesToRun(ClusterFile file, SettingValues given)
    {
        const string Together = "without --node all nodes run in this process";
        IReadOnlyList<uint> nodes = given.Of(FileSetting.Node) is uint only ? [only] : file.Nodes;
        if (!file.Nodes.Contains(nodes[0]))
        {
            throw new StartupException(
                $"{file.Source} does not list node {nodes[0]}; --node must be one of {string.Join(", ", file.Nodes)}");
        }

        file.RequireNewDisks(nodes, given);
        if (given.Has(FileSetting.Node))
            return nodes;
        if (given.Has(NodeSetting.Bind) && nodes.Count > 1)
        {
            throw new StartupException(
                $"--host applies to one node, but {file.Source} has {nodes.Count}; add --node N or remove --host");
        }

        if (nodes.FirstOrDefault(node => !HostAddress.IsLoopback(file.HostOf(node))) is not 0 and var remote)
        {
            throw new StartupException($"{Together}, which works only on loopback, but {file.Source} has node {remote} on "
                + $"{file.HostOf(remote)}; add --node N");
        }

        return file.Of(NodeSetting.Bind) is { } bind && nodes.Count > 1
            ? throw new StartupException($"{Together}, but {file.Source} binds S3 of all of them to "
                + $"{bind}:{file.Of(NodeSetting.HttpsPort)}; remove [s3] bind or add --node N")
            : nodes;
    }

    private static void RequireOwnFilesAndPorts(NodePlan[] nodes)
    {
        if (nodes.Select(node => node.Self.Ports.Metrics?.Address).OfType<HostPort>().GroupBy(address => address)
            .FirstOrDefault(same => same.Count() > 1) is { } shared)
        {
            throw new StartupException($"all nodes run in this process, and {shared.Count()} of them would serve their metrics "
                + $"on {shared.Key}; specify only a port, or add --node N");
        }

        NodePlan.RequireDistinctLogs(nodes.Select(node => node.Settings));
    }

    private static string Removal(LocalMember member) => member.Definition.Find(member.Node) is { } other
        ? $"node {member.Node} is the host {other.Location.Host}, which joined with --join; give this node an unused number"
        : $"node {member.Node} was removed from its cluster; to use this host again, empty its directories, and give it a new "
            + "node number and new disk IDs in the cluster file";

    // The node directory may outlive the disks, and a new cluster must not inherit the members of the old one.
    private static bool HasDataOf(NodePlan node, Guid store)
        => node.Disks.Select(disk => disk.Folder).Prepend(node.Db).OfType<string>().Any(folder =>
        {
            Task<Guid?> read = Task.Run(() => IdentityFile.TryRead(new FileDisk(), folder)?.ClusterId);
            return Task.WaitAny([read], DiskTimeout) == 0 && read.Exception is null && read.Result == store;
        });
}
