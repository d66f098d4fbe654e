using System.Text.RegularExpressions;
using Predastore.Host.Config;
using Predastore.Http.Minio.Mc;
using Predastore.Shards;

namespace Predastore.Host.Deployment.Server;

/// <summary>
/// The variables of MinIO that <c>s3d server</c> does not read. Invariant: one that protects something in MinIO stops the start,
/// because the store would run with less protection than its operator believes. The others give a warning. Pure.
/// </summary>
internal static partial class MinioVariables
{
    public const string Prefix = "MINIO_";

    private const string KeyAdvice = "key servers are not supported. Objects are always encrypted under the master key, which "
        + "--encryption-key-file keeps off the drives, and [vault] keeps KMS keys in Vault. Only 's3d admin migrate' can copy "
        + "what MinIO has encrypted with a key server";

    // By the beginning of the name after the prefix. The first row that matches counts.
    private static readonly Row[] Rows =
    [
        new("NOTIFY_", $"a webhook, NATS, Kafka or AMQP target needs {NotifyVariables.Prefix}KIND_ENABLE_ID=on, "
            + "and the same ID on its other variables"),
        new("IDENTITY_OPENID_", "add the provider with 's3d admin provider add --console'"),
        new("IDENTITY_LDAP_", "'s3d admin ldap show' shows the LDAP configuration in force"),
        new("KMS_KES_ENDPOINT KMS_SERVER KMS_VAULT_ENDPOINT KMS_MASTER_KEY SSE_VAULT_ENDPOINT SSE_MASTER_KEY", KeyAdvice, Always),
        new("KMS_", "objects are always encrypted, and 's3d admin encryption-key add' adds keys for SSE-KMS"),
        new("AUDIT_WEBHOOK_ENABLE AUDIT_WEBHOOK_ENDPOINT AUDIT_KAFKA_ENABLE AUDIT_KAFKA_BROKERS AUDIT_LOGGER_HTTP_ENDPOINT",
            "write the audit log to a file or to standard output with --audit-log, and forward it from there", Always),
        new("POLICY_PLUGIN_URL POLICY_OPA_URL IAM_OPA_URL",
            "only the stored policies decide about requests, so express the rules with 's3d admin policy set'", Always),
        new("ROOTDRIVE_THRESHOLD_SIZE ROOTDISK_THRESHOLD_SIZE",
            "the server recognizes an unmounted drive by /etc/fstab, and by the file system on which it has been", Always),
        new("WORM", "create the buckets with Object Lock", given => given.Switch != false),
        new("API_STALE_UPLOADS_EXPIRY", "an upload is aborted 7 days after its last part, unless a lifecycle rule allows longer",
            given => !(DurationOf(given) <= TimeSpan.FromDays(7))),
        new("STS_DURATION BROWSER_SESSION_DURATION", "each request for a session chooses its duration",
            given => !(DurationOf(given) >= TimeSpan.FromHours(12))),
        new("COMPRESS", "compression applies to all content that shrinks, including SSE-S3 but never SSE-C or SSE-KMS, "
            + "and 's3d admin compression set' turns it off for a bucket"),
        new("PROMETHEUS_", "--metrics opens a port for Prometheus"),
        new("STORAGE_CLASS_", "all storage classes have the same parity"),
    ];

    /// <summary>What to do instead; null if there is nothing to say.</summary>
    public static string? AdviceFor(string name) => Find(name)?.Advice;

    /// <summary>True if MinIO protects something because of this variable.</summary>
    /// <param name="given">The variable.</param>
    /// <param name="find">Looks up the switch of its target.</param>
    public static bool Protects(Given given, Func<string, Given?> find)
        => Find(given.Source)?.Protects?.Invoke(given) == true
            && !(AuditKey().IsMatch(given.Source) && find(AuditKey().Replace(given.Source, "ENABLE")) is { Switch: false });

    private static Row? Find(string name) => Array.Find(
        Rows, row => row.Beginnings.Split(' ').Any(beginning => name.StartsWith(Prefix + beginning, StringComparison.Ordinal)));

    private static bool Always(Given _) => true;

    private static TimeSpan? DurationOf(Given given) => DurationText.TryParse(given.Text, out TimeSpan time) ? time : null;

    [GeneratedRegex("(?<=^MINIO_AUDIT_(WEBHOOK|KAFKA)_)(ENABLE|ENDPOINT|BROKERS)")]
    private static partial Regex AuditKey();

    private sealed record Row(string Beginnings, string Advice, Func<Given, bool>? Protects = null);
}
