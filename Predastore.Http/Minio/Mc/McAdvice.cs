using Predastore.Http.Protocol;

namespace Predastore.Http.Minio.Mc;

/// <summary>What to do instead of an admin call of MinIO that this store does not serve.</summary>
internal static class McAdvice
{
    // The first row counts whose words the name of the call has one of.
    private static readonly (string[] Words, string Advice)[] Rows =
    [
        (["prometheus"], "Metrics have other names and their own port. See docs/reference/metrics.md."),
        (["revoke-tokens", "temporary-account"], "Use 's3d admin session revoke'."),
        (["ldap"], "Set the MINIO_IDENTITY_LDAP_* variables, or use 's3d admin ldap set', 's3d admin ldap show' and "
            + "'s3d admin ldap remove'. See docs/guides/ldap.md."),
        (["idp", "openid"], "OpenID Connect users get roles, and no claim names their policies. Use 's3d admin provider'."),
        (["notify_"], "Events go to notify_webhook, notify_nats, notify_kafka and notify_amqp."),
        (["audit_", "logger_"], "Logs go to files or to standard output. See docs/reference/metrics.md."),
        (["compression"], "Use 's3d admin compression set --mode on', or off. Content decides what is compressed, not its type."),
        (["storage_class"], "Use 's3d admin erasure'."),
        (["kms/key/delete"], "Deleting a key would make its objects unreadable. Use 's3d admin encryption-key disable'."),
        (["-job"], "There are no batch jobs. Use lifecycle rules, replication or 's3d admin migrate'."),
        (["service-account", "access-key"], "Use 's3d admin key'."),
        (["config"], "Only notify_* targets can be set, read, reset and imported. See docs/reference/configuration.md."),
        (["kms"], "Use 's3d admin encryption-key'."),
        (["trace", "top/", "profil"], "Use 's3d admin trace'."),
        (["heal/", "background-heal"], "Healing needs no command. 's3d admin disk scrub' verifies the disks now."),
        (["pools", "rebalance"], "Use 's3d admin disk'."),
        (["import-"], "Use 's3d admin import minio'."),
        (["export-"], "Use 's3d admin backup'."),
        (["tier"], StorageClasses.NoTiering),
        (["site-replication"], "Use 's3d admin site'. It keeps one site as a read-only standby. See docs/guides/failover.md."),
        (["replication"], "Use 's3d admin replication'. See docs/guides/replication.md."),
        (["service", "update"], "Stop or upgrade the process itself. 's3d admin upgrade status' shows the versions."),
        (["info", "metrics"], "Use 's3d status' and 's3d admin usage'."),
        (["log"], "A node logs to its standard output, and 's3d admin audit' shows changes."),
    ];

    /// <summary>One sentence or two.</summary>
    public static string For(string call)
        => Array.Find(Rows, row => row.Words.Any(word => call.Contains(word, StringComparison.Ordinal))).Advice
            ?? "'s3d admin --help' lists what an administrator can do.";
}
