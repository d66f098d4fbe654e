using Predastore.Host.Features.Access;
using Predastore.Host.Features.Alerts;
using Predastore.Host.Features.Backups;
using Predastore.Host.Features.Buckets;
using Predastore.Host.Features.Certificates;
using Predastore.Host.Features.Cluster;
using Predastore.Host.Features.Compression;
using Predastore.Host.Features.Damage;
using Predastore.Host.Features.Events;
using Predastore.Host.Features.Figures;
using Predastore.Host.Features.Keys;
using Predastore.Host.Features.Ldap;
using Predastore.Host.Features.Migration;
using Predastore.Host.Features.Monitoring;
using Predastore.Host.Features.Nats;
using Predastore.Host.Features.Replication;
using Predastore.Host.Features.Rewind;
using Predastore.Host.Features.Sites;
using Predastore.Host.Features.Support;

namespace Predastore.Host.Features;

/// <summary>The features of a node. Each has its own directory beside this file.</summary>
internal static class NodeFeatures
{
    public static NodeFeature[] Of(NodeContext node)
    {
        // These store what must apply to the very first requests, and so also to imported objects and to new buckets.
        NodeFeature[] defaults = [new RewindFeature(node), new CompressionFeature(node), new LdapFeature(node)];
        var migration = new MigrationFeature(node, after: defaults);
        var (history, alerts) = (new HistoryFeature(node), new AlertFeature(node));
        return
        [
            new ClusterFeature(node),
            new KeyFeature(node),
            new CertificateFeature(node),
            new AccessFeature(node),
            .. defaults,
            migration,
            new BucketFeature(node, after: [migration]),
            new EventFeature(node, alerts),
            new ReplicationFeature(node),
            new SiteFeature(node),
            new BackupFeature(node),
            new DamageFeature(node),
            history,
            new SupportFeature(node, history, alerts.Admin),
            new NatsFeature(node),
            alerts,
            new MonitoringFeature(node),
        ];
    }
}
