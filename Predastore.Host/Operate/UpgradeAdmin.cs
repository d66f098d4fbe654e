using Predastore.Actors.Metadata;
using Predastore.Actors.Nodes;
using Predastore.Host.Client;
using Predastore.Host.Plans;
using Predastore.Host.Status;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Upgrades;

namespace Predastore.Host.Operate;

/// <summary>Feature levels for the operator, who decides when an upgrade is final.</summary>
internal sealed class UpgradeAdmin(CurrentCluster current, ClusterNode node)
{
    private const string RepairAdvice = " Now run 's3d admin public-access repair'. "
        + "It finds unintended public access left by migrations, imports and replication in older versions.";

    private const string RewindAdvice = " Rewind is off, so deletions are still final. "
        + $"To keep deleted and overwritten objects for a day, run '{RewindSummaryText.TurnOn}'.";

    private const string CompressionAdvice = " To compress new objects, run 's3d admin compression set --mode on'.";

    public IEnumerable<AdminAction> Actions() =>
    [
        UpgradeActions.Status.By(async cancel => WithNames(await StatusAsync(cancel))),
        UpgradeActions.Finish.By(async cancel => WithNames(await FinishAsync(cancel))),
    ];

    public async Task<UpgradeStatus> StatusAsync(CancellationToken cancel) => Show(await node.Levels.CheckUpgradeAsync(cancel));

    private UpgradeStatus WithNames(UpgradeStatus status) => status with
    {
        Nodes = [.. status.Nodes.Select(one => one with { Name = ClusterNames.Of(current, node).OfNode(one.Node) })],
    };

    private async Task<UpgradeStatus> FinishAsync(CancellationToken cancel)
    {
        UpgradeCheck before = await node.Levels.CheckUpgradeAsync(cancel);
        if (before.IsDone)
            return Show(before);
        if (!before.IsReady)
            throw new AdminException(AdminFault.Refused, $"The upgrade cannot be finished yet: {Hindrances(before)}.");
        bool lacksRewind = before.Level < Feature.Rewind && !node.Levels.IsRaising;
        bool lacksCompression = before.Level < Feature.Compression && !node.Levels.IsRaising;
        await node.Levels.RaiseLevelAsync(before, cancel);
        UpgradeCheck after = await node.Levels.CheckUpgradeAsync(cancel);
        return Show(after) with
        {
            Message = $"The upgrade is finished: the cluster is now at feature level {after.Level}. "
                + "No node can be downgraded to a version that does not support this level."
                + (before.Level < Feature.StoreAcls ? RepairAdvice : "")
                + (lacksCompression && after.Level >= Feature.Compression ? CompressionAdvice : "")
                + (lacksRewind && after.Level >= Feature.Rewind ? RewindAdvice : ""),
        };
    }

    /// <summary>What the operator sees.</summary>
    internal static UpgradeStatus Show(UpgradeCheck check) => new()
    {
        Level = check.Level,
        NextLevel = check.Goal,
        CanFinish = check.IsReady,
        Message = check.IsDone ? $"The cluster is at feature level {check.Level}, and no node supports a higher one: "
            + "there is nothing to finish."
            : check.IsReady ? $"All nodes support feature level {check.Goal}: run 's3d admin upgrade finish' to activate it. "
                + "Until then any node can be rolled back to its previous version; afterwards none can."
            : $"Feature level {check.Goal} cannot be activated yet: {Hindrances(check)}. "
                + "Until then any node can be rolled back to its previous version.",
        Nodes = [.. check.Nodes.Select(Show)],
    };

    private static UpgradeNodeStatus Show(UpgradeNode node) => new(
        node.Node, node.Version.Length == 0 ? null : node.Version, node.Answers ? node.LevelMin : null, node.Answers ? node.LevelMax : null,
        node.Hindrance);

    private static string Hindrances(UpgradeCheck check)
        => string.Join("; ", check.Nodes.Where(node => node.Hindrance.Length > 0).Select(node => $"node {node.Node} {node.Hindrance}"));
}
