using Predastore.Http.Protocol;

namespace Predastore.Http.Minio.Mc;

/// <summary>What to do instead of an admin call of MinIO that this store does not serve.</summary>
internal static class McAdvice
{
    // The first row counts whose words the name of the call has one of.
    private static readonly (string[] Words, string Advice)[] Rows =
    [
        (["prometheus"], "Metrics have other names and their own port. See docs/reference/metrics.md."),
        (["ldap"], "Predastore does not support LDAP. Add users with 's3d admin user add'."),
        (["idp"], "Use 's3d admin provider'."),
        (["service-account", "access-key"], "Use 's3d admin key'."),
        (["revoke-tokens", "temporary-account"], "Use 's3d admin session revoke'."),
        (["config"], "Settings are flags, variables and keys of the cluster file. For notify_*, use 's3d admin events set'."),
        (["kms"], "Use 's3d admin encryption-key'."),
        (["trace", "top/", "profil"], "Use 's3d admin trace'."),
        (["heal/", "background-heal"], "Healing needs no command. 's3d admin disk scrub' verifies the disks now."),
        (["pools", "rebalance"], "Use 's3d admin disk'."),
        (["import-"], "Use 's3d admin import minio'."),
        (["export-"], "Use 's3d admin backup'."),
        (["tier"], StorageClasses.NoTiering),
        (["site-replication"], "Use 's3d admin site'. It keeps one site as a read-only standby. See docs/guides/failover.md."),
        (["replication", "remote-target"], "Use 's3d admin remote set' and 's3d admin replication'. Set the rules of a bucket "
            + "with PutBucketReplication. See docs/guides/replication.md."),
        (["service", "update"], "Restart or upgrade the process itself. 's3d admin upgrade status' shows the versions."),
        (["info", "metrics"], "Use 's3d status' and 's3d admin usage'."),
        (["log"], "A node logs to its standard output, and 's3d admin audit' shows changes."),
    ];

    /// <summary>One sentence or two.</summary>
    public static string For(string call)
        => Array.Find(Rows, row => row.Words.Any(word => call.Contains(word, StringComparison.Ordinal))).Advice
            ?? "'s3d admin --help' lists what an administrator can do.";
}
