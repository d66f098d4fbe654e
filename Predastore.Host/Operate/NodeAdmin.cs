using Predastore.Actors.Nodes;
using Predastore.Host.Events;
using Predastore.Host.Files;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Backups;
using Predastore.Http.Admin.Census;
using Predastore.Http.Admin.Events;
using Predastore.Http.Admin.MasterKeys;
using Predastore.Http.Admin.Nodes;
using Predastore.Http.Admin.Quotas;
using Predastore.Http.Admin.Replicas;
using Predastore.Http.Admin.Storages;
using Predastore.Http.Admin.Traces;
using Predastore.Http.Admin.Upgrades;
using Predastore.Http.Admin.Users;
using Predastore.Http.Console;
using Predastore.Http.Requests;

namespace Predastore.Host.Operate;

/// <summary>Every action that a node serves to its operator: one line for each area.</summary>
internal static class NodeAdmin
{
    public static AdminActions Of(CurrentFile current, ClusterNode node, Gate gate, LiveTraffic traffic) => new(
    [
        .. new IdentityAdmin(gate, current.Now.Auths[0].AccountId).Actions(),
        .. new QuotaAdmin(gate).Actions(),
        .. new EventAdmin(gate, TargetAccess.Opener(node.Masters.Keys)).Actions(),
        .. TrafficActions.Of(() => current.Now.Nodes, async (number, cancel) => number == node.Node ? traffic.Report() : await node.Reports.TrafficOfAsync(number, cancel)),
        .. NodeActions.Of(new MemberAdmin(current, node)),
        .. ReplicaActions.Of(new ReplicaAdmin(current, node)),
        .. StorageActions.Of(new RingAdmin(current, node)),
        .. UpgradeActions.Of(new UpgradeAdmin(node)),
        .. MasterKeyActions.Of(new MasterKeyAdmin(node)),
        .. BackupActions.Of(node),
        .. TraceActions.Of(node.Traces.WatchAsync),
        .. CensusActions.Of(node.Maintenance.CensusAsync),
    ]);
}
