using Predastore.Actors.Metadata;
using Predastore.Http.Protocol;
using static Predastore.Http.Protocol.XmlShape;

namespace Predastore.Http.Settings;

/// <summary>A bucket of a remote. Only an administrator says where a remote is.</summary>
internal sealed record ReplicationDestination(string Remote, string Bucket)
{
    private const string ArnPrefix = "arn:aws:s3:::", MinioPrefix = "arn:minio:replication::";

    public static readonly XmlShape Shape = One(
        "Destination", "Bucket", "Account", "StorageClass", One("AccessControlTranslation", "Owner"),
        One("EncryptionConfiguration", "ReplicaKmsKeyID"), One("ReplicationTime", "Status", One("Time", "Minutes")),
        One("Metrics", "Status", One("EventThreshold", "Minutes")));

    /// <summary>Its ARN in MinIO's admin API.</summary>
    public string MinioArn => $"{MinioPrefix}{Remote}:{Bucket}";

    /// <summary>True if a rule names its destination by a <see cref="MinioArn"/>.</summary>
    public static bool HasMinioArn(XmlNode rule)
        => rule["Destination"]?.TextOf("Bucket")?.Trim().StartsWith(MinioPrefix, StringComparison.Ordinal) == true;

    /// <summary>Reads the element, and puts into the rule what it says of the copies.</summary>
    /// <exception cref="S3Exception">It asks for something that is not carried out.</exception>
    public static ReplicationDestination Read(XmlNode? node, ReplicationFilter rule)
    {
        if (node?.TextOf("Bucket") is not { } arn)
            throw S3Error.MalformedXml.Because($"It needs a Destination with a Bucket: {ArnPrefix}REMOTE/BUCKET.");
        ReplicationDestination destination = OfArn(arn.Trim());
        RefuseOthers(node);
        rule.StorageClass = node.TextOf("StorageClass")?.Trim() ?? "";
        if (rule.StorageClass.Length > 0 && !StorageClasses.All.Contains(rule.StorageClass))
            throw S3Error.InvalidStorageClass.Because($"StorageClass must be one of {string.Join(", ", StorageClasses.All)}.");
        if (node["EncryptionConfiguration"]?.TextOf("ReplicaKmsKeyID")?.Trim() is { Length: > 0 } key)
            rule.KmsKey = KeyName.Checked(key);
        return destination;
    }

    /// <summary>True if the link of a bucket goes there.</summary>
    public bool IsOf(BucketLink link) => !link.Site && link.Remote == Remote && link.Target == Bucket;

    public override string ToString() => $"{Remote}/{Bucket}";

    private static string[] PartsOf(string arn) => arn.Split(':', 7) switch
    {
        ["arn", "aws", "s3", "", "", string path] => path.Split('/'),
        ["arn", "minio", "replication", "", string remote, string bucket] => [remote, bucket],
        _ => [],
    };

    private static ReplicationDestination OfArn(string arn)
        => PartsOf(arn) is [string remote, string bucket]
            && TargetNames.IsValid(remote) && ResourceName.IsValidBucket(bucket)
            ? new ReplicationDestination(remote, bucket)
            : throw S3Error.InvalidArgument.Because(
                $"Write the Bucket of its Destination as {ArnPrefix}REMOTE/BUCKET. REMOTE is the name that an administrator "
                + "gave the other store with 's3d admin remote set'. See docs/guides/replication.md.");

    // Copies always belong to the owner of the destination, and there are always metrics. So those two wishes hold.
    private static void RefuseOthers(XmlNode node)
    {
        if (!string.IsNullOrWhiteSpace(node.TextOf("Account")))
        {
            throw S3Error.NotImplemented.Because(
                "The Account of a Destination cannot be checked. Leave it out: "
                + "the key of the remote decides which buckets accept replicas.");
        }

        if (node["AccessControlTranslation"] is { } translation && translation.TextOf("Owner")?.Trim() != "Destination")
            throw S3Error.MalformedXml.Because("The Owner of AccessControlTranslation must be Destination.");
        bool hasThreshold = ReplicationRule.IsEnabled(node["Metrics"]) == true && node["Metrics"]!["EventThreshold"] is not null;
        if (ReplicationRule.IsEnabled(node["ReplicationTime"]) == true || hasThreshold)
        {
            throw S3Error.NotImplemented.Because(
                "Replication Time Control is not supported. Leave out ReplicationTime, and the EventThreshold of Metrics. "
                + "'s3d admin replication status' and the metrics show the replication lag.");
        }
    }
}
