using Predastore.Host.Config;
using Predastore.Host.Terminal;
using Predastore.Http.Minio.Mc;

namespace Predastore.Host.Deployment.Server;

/// <summary>
/// The environment of <c>s3d server</c>. It notes what was asked for, so that no variable of MinIO is ignored in silence.
/// </summary>
internal sealed class ServerVariables(Func<string, string?> environment, IEnumerable<string> names)
{
    private const string OfMinio = "MINIO_";

    // What to do instead, by the beginning of the name.
    private static readonly (string Prefix, string Advice)[] Advices =
    [
        (NotifyVariables.Prefix, "a webhook, NATS, Kafka or AMQP target needs MINIO_NOTIFY_KIND_ENABLE_ID=on, "
            + "and the same ID on its other variables"),
        ("MINIO_IDENTITY_OPENID_", "add the provider with 's3d admin provider add --console'"),
        (LdapVariables.Prefix, "'s3d admin ldap show' shows the LDAP configuration in force"),
        ("MINIO_KMS_", "objects are always encrypted, and 's3d admin encryption-key add' adds keys for SSE-KMS"),
        ("MINIO_COMPRESS", "compression applies to all content that shrinks, including SSE-S3 but never SSE-C or SSE-KMS, "
            + "and 's3d admin compression set' turns it off for a bucket"),
        ("MINIO_PROMETHEUS_", "--metrics opens a port for Prometheus"),
        ("MINIO_STORAGE_CLASS_", "the number of directories determines the parity"),
    ];

    // The store never looks for updates. Kubernetes sets the others for a service that is called minio.
    private static readonly string[] Harmless = ["MINIO_UPDATE", "MINIO_SERVICE_", "MINIO_PORT"];

    private readonly HashSet<string> _asked =
        [.. RootKey.Names, .. ServerSetting.All.SelectMany(row => row.Variables), EnvironmentFile.Variable];

    /// <summary>Adds the variables of the <see cref="EnvironmentFile"/> to a context, and prints its warnings.</summary>
    public static CommandContext WithFile(CommandContext context)
    {
        var file = EnvironmentFile.Load(context.Environment);
        foreach (string warning in file.Warnings)
            context.Error.WriteLine($"s3d: warning: {warning}");
        return context with { Environment = file.Find, Variables = () => context.Variables().Union(file.Names) };
    }

    /// <inheritdoc cref="Given.Find"/>
    public Given? Find(params string[] wanted)
    {
        _asked.UnionWith(wanted);
        return Given.Find(environment, wanted);
    }

    /// <summary>The event targets. A refused one only gives a warning, because earlier releases started with it.</summary>
    public List<TargetVariables> EventTargets(List<string> warnings)
    {
        List<TargetVariables> targets = NotifyVariables.Read(names, name => Find(name)?.Text);
        warnings.AddRange(targets.Select(target => target.Refusal).OfType<string>());
        return targets;
    }

    /// <summary>Lines about the variables of MinIO that nobody has asked for.</summary>
    public IEnumerable<string> Unused() => names
        .Where(name => name.StartsWith(OfMinio, StringComparison.Ordinal) && !_asked.Contains(name))
        .Where(name => !Harmless.Any(prefix => name.StartsWith(prefix, StringComparison.Ordinal)))
        .Order(StringComparer.Ordinal)
        .GroupBy(name => Array.Find(Advices, known => name.StartsWith(known.Prefix, StringComparison.Ordinal)).Advice)
        .Select(group => $"{string.Join(", ", group)} {(group.Count() > 1 ? "have" : "has")} no effect in Predastore"
            + (group.Key is null ? "" : $"; {group.Key}"));
}
