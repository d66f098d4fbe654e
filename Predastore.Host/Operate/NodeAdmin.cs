using Predastore.Actors.Nodes;
using Predastore.Host.Events;
using Predastore.Host.Files;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Compression;
using Predastore.Http.Admin.Events;
using Predastore.Http.Admin.Exposure;
using Predastore.Http.Admin.Ldap;
using Predastore.Http.Admin.Quotas;
using Predastore.Http.Admin.Rewind;
using Predastore.Http.Admin.Users;
using Predastore.Http.Console;
using Predastore.Http.Migration;
using Predastore.Http.Remotes;
using Predastore.Http.Replication;
using Predastore.Http.Requests;
using Predastore.Http.Sites;

namespace Predastore.Host.Operate;

/// <summary>Every action that a node serves to its operator: one line for each area.</summary>
internal static class NodeAdmin
{
    public static AdminActions Of(
        CurrentFile current, ClusterNode node, Gate gate, LiveTraffic traffic, SiteOptions site, bool allowsRewindOverride)
    {
        IEnumerable<AdminAction> actions = AdminAudit.Complete(
            [.. new RewindAdmin(gate, allowsRewindOverride).Actions(), .. Areas(current, node, gate, traffic, site)], node.Store);
        return new AdminActions(allowsRewindOverride ? actions : RewindLockGuard.Protect(actions, node.Store));
    }

    private static AdminAction[] Areas(
        CurrentFile current, ClusterNode node, Gate gate, LiveTraffic traffic, SiteOptions site) =>
    [
        .. new IdentityAdmin(gate, current.Now.Auths[0].AccountId).Actions(),
        .. new LdapAdmin(gate, current.Now.Auths[0].AccountId).Actions(),
        .. new PublicAccessAdmin(gate, new MinioOrigins(gate)).Actions(),
        .. new CompressionAdmin(gate, node.Maintenance).Actions(),
        .. new QuotaAdmin(gate).Actions(),
        .. Events(gate, node).Actions(),
        .. new RemoteAdmin(gate, new ReplicationPeers(gate.Masters, gate.Time).TestKeyAsync).Actions(),
        .. new ReplicationAdmin(gate).Actions(),
        .. new SiteAdmin(gate, site).Actions(),
        .. new MigrationAdmin(gate, current.Now.Auths[0].AccountId).Actions(),
        .. new MemberAdmin(current, node).Actions(),
        .. current.Membership.Actions,
        .. new ReplicaAdmin(current, node).Actions(),
        .. new RingAdmin(current, node).Actions(),
        .. new RedundancyAdmin(node, new ClusterSteps(current, node)).Actions(),
        .. new UpgradeAdmin(node).Actions(),
        .. new MasterKeyAdmin(node).Actions(),
        .. new BackupAdmin(() => current.Membership.Backup, node).Actions(),
        .. new RecoveryAdmin(
            node.Store, gate.Time, Events(gate, node).ResumeAllAsync, new ReplicationAdmin(gate).ResumeAllAsync).Actions(),
        .. new ReportAdmin(current, node, traffic).Actions(),
    ];

    private static EventAdmin Events(Gate gate, ClusterNode node) => new(gate, TargetAccess.Opener(node.Masters.Keys));
}
