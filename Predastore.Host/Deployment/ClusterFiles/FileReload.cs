using Microsoft.Extensions.Logging;
using Predastore.Host.Config;
using Predastore.Host.Deployment.Members;
using Predastore.Host.Files;

namespace Predastore.Host.Deployment.ClusterFiles;

/// <summary>Reads a cluster file again when it changes. The node's own settings stay as they were when it started.</summary>
internal sealed partial class FileReload(LocalMember member, FileInput input, ILogger log)
    : FileWatch("the cluster file", [input.File.Source], input.Written.IsDevelopment)
{
    protected override void Renew()
    {
        try
        {
            (ClusterFile before, ClusterFile file) = (input.File, ClusterFile.Load(input.File.Source));
            if (!file.Nodes.Contains(member.Node))
                throw new StartupException($"{file.Source} no longer lists node {member.Node}");
            input.Take(file);
            member.Redefine(input.Proposal.Announce);
            member.Publish();
            if (HasSeenChange || !file.SharedDigest().AsSpan().SequenceEqual(before.SharedDigest()))
                LogRead(log, string.Join(", ", file.Nodes));
            if (NeedsStart(before, file))
                LogNeedsStart(log, member.Node);
        }
        catch (Exception error) when (error is ClusterFileException or StartupException or IOException)
        {
            if (Refuse(error.Message))
                LogRefused(log, error.Message);
        }
    }

    // Where this node, its replica and its disks are, and who may use it.
    private bool NeedsStart(ClusterFile before, ClusterFile now)
    {
        uint node = member.Node;
        return before.ControlOf(node) != now.ControlOf(node) || before.DataOf(node) != now.DataOf(node)
            || before.DbOf(node)?.Path != now.DbOf(node)?.Path
            || (before.StoragesOf(node) is [] && now.StoragesOf(node) is not [])
            || before.DisksOf(node, input.Written.Self.Folder).Except(now.DisksOf(node, input.Written.Self.Folder)).Any()
            || !ClusterFileKeys.Accounts(before.Auths).AsSpan().SequenceEqual(ClusterFileKeys.Accounts(now.Auths));
    }

    [LoggerMessage(Level = LogLevel.Information, Message =
        "The node reloaded the cluster file, which now lists these nodes: {Nodes}. Its own settings change only at a restart")]
    private static partial void LogRead(ILogger log, string nodes);

    [LoggerMessage(Level = LogLevel.Warning, Message = "The cluster file has different accounts, "
        + "or a different address or disks for node {Node}: restart the node to apply them")]
    private static partial void LogNeedsStart(ILogger log, uint node);

    [LoggerMessage(Level = LogLevel.Warning, Message = "The cluster file changed, but the node cannot use it: {Reason}. "
        + "The node keeps its current configuration, but would fail to restart: correct the file")]
    private static partial void LogRefused(ILogger log, string reason);
}
