using Predastore.Actors.Metadata;
using Predastore.Actors.Nodes;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Upgrades;

namespace Predastore.Host.Operate;

/// <summary>Feature levels for the operator, who decides when an upgrade is final.</summary>
internal sealed class UpgradeAdmin(ClusterNode node)
{
    private const string RepairAdvice = " Now run 's3d admin public-access repair'. It finds access that migrations, imports and "
        + "replication of older versions left open.";

    public IEnumerable<AdminAction> Actions() =>
    [
        UpgradeActions.Status.By(StatusAsync),
        UpgradeActions.Finish.By(FinishAsync),
    ];

    public async Task<UpgradeStatus> StatusAsync(CancellationToken cancel) => Show(await node.Levels.CheckUpgradeAsync(cancel));

    private async Task<UpgradeStatus> FinishAsync(CancellationToken cancel)
    {
        UpgradeCheck before = await node.Levels.CheckUpgradeAsync(cancel);
        if (before.IsDone)
            return Show(before);
        if (!before.IsReady)
            throw new AdminException(AdminFault.Refused, $"The upgrade cannot be finished yet: {Hindrances(before)}.");
        await node.Levels.RaiseLevelAsync(before, cancel);
        UpgradeCheck after = await node.Levels.CheckUpgradeAsync(cancel);
        return Show(after) with
        {
            Message = $"The upgrade is finished: the cluster has feature level {after.Level} now. "
                + "No node can go back to a version that does not serve it."
                + (before.Level < Feature.StoreAcls ? RepairAdvice : ""),
        };
    }

    /// <summary>What the operator sees.</summary>
    internal static UpgradeStatus Show(UpgradeCheck check) => new()
    {
        Level = check.Level,
        NextLevel = check.Goal,
        CanFinish = check.IsReady,
        Message = check.IsDone ? $"The cluster has feature level {check.Level}, and no node serves a higher one: there is nothing to finish."
            : check.IsReady ? $"All nodes serve feature level {check.Goal}: run 's3d admin upgrade finish' to put it in force. Until then any node can go "
                + "back to its version before; afterwards none can."
            : $"Feature level {check.Goal} cannot be put in force yet: {Hindrances(check)}. Until it is, any node can go back to its version before.",
        Nodes = [.. check.Nodes.Select(Show)],
    };

    private static UpgradeNodeStatus Show(UpgradeNode node) => new(
        node.Node, node.Version.Length == 0 ? null : node.Version, node.Answers ? node.LevelMin : null, node.Answers ? node.LevelMax : null,
        node.Hindrance);

    private static string Hindrances(UpgradeCheck check)
        => string.Join("; ", check.Nodes.Where(node => node.Hindrance.Length > 0).Select(node => $"node {node.Node} {node.Hindrance}"));
}
