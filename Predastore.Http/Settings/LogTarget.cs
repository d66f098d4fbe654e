using System.Text;
using Predastore.Http.Protocol;
using static Predastore.Http.Protocol.XmlShape;

namespace Predastore.Http.Settings;

/// <summary>What stands between the prefix and the time in the key of a log object.</summary>
internal enum LogKeys
{
    /// <summary>Nothing.</summary>
    Simple,

    /// <summary>Account, region, bucket, and the day on which the object was written.</summary>
    ByDeliveryTime,

    /// <summary>Account, region, bucket, and the day on which the requests came.</summary>
    ByEventTime,
}

/// <summary>Where a bucket's access log goes, as its logging settings say.</summary>
/// <param name="Bucket">Name of the bucket that gets the log objects.</param>
/// <param name="Prefix">Begins each of their keys.</param>
/// <param name="Keys">How the keys go on.</param>
/// <param name="Grants">Who may read them besides the owner of the bucket: nodes of the document.</param>
internal sealed record LogTarget(string Bucket, string Prefix, LogKeys Keys, IReadOnlyList<XmlNode> Grants)
{
    /// <summary>Leaves room in a key for the longest names of a region and a bucket, and two times.</summary>
    public const int PrefixBytesMax = 800;

    private const int GrantsMax = 100;

    public static readonly XmlShape Shape = One("BucketLoggingStatus", One(
        "LoggingEnabled", "TargetBucket", "TargetPrefix", One("TargetGrants", DocumentShapes.Grants),
        One("TargetObjectKeyFormat", One("SimplePrefix"), One("PartitionedPrefix", "PartitionDateSource"))));

    /// <summary>Reads a stored BucketLoggingStatus document.</summary>
    /// <exception cref="S3Exception">MalformedXML, InvalidArgument.</exception>
    public static LogTarget? Read(byte[] document) => Of(XmlNode.ParseLoose(document, Shape.Name));

    /// <summary>What a BucketLoggingStatus element says.</summary>
    /// <returns>Null if it switches the log off.</returns>
    /// <exception cref="S3Exception">MalformedXML, InvalidArgument.</exception>
    public static LogTarget? Of(XmlNode root)
    {
        if (root["LoggingEnabled"] is not { } enabled)
            return root.Children.Count == 0 ? null : throw S3Error.MalformedXml.Because("BucketLoggingStatus can only have LoggingEnabled.");
        string bucket = enabled.TextOf("TargetBucket") is { Length: > 0 } name ? name : throw S3Error.MalformedXml.Because("LoggingEnabled needs a TargetBucket.");
        string prefix = enabled.TextOf("TargetPrefix") ?? throw S3Error.MalformedXml.Because("LoggingEnabled needs a TargetPrefix, which may be empty.");
        if (Encoding.UTF8.GetByteCount(prefix) > PrefixBytesMax)
            throw S3Error.InvalidArgument.With("ArgumentName", "TargetPrefix", $"The TargetPrefix has more than {PrefixBytesMax} bytes.");
        if (prefix.Length > 0)
            ResourceName.CheckKey(prefix);
        XmlNode[] grants = [.. enabled["TargetGrants"]?.All("Grant") ?? []];
        if (grants.Length > GrantsMax || grants.Any(grant => grant["Grantee"] is null || grant.TextOf("Permission") is not ("FULL_CONTROL" or "READ" or "WRITE")))
            throw S3Error.MalformedXml.Because($"TargetGrants has at most {GrantsMax} grants. Each has a Grantee, and the Permission FULL_CONTROL, READ or WRITE.");
        return new LogTarget(bucket, prefix, KeysOf(enabled["TargetObjectKeyFormat"]), grants);
    }

    private static LogKeys KeysOf(XmlNode? format) => format?.Children switch
    {
        null => LogKeys.Simple,
        [{ Name: "SimplePrefix" }] => LogKeys.Simple,
        [{ Name: "PartitionedPrefix" } partitioned] => partitioned.TextOf("PartitionDateSource") switch
        {
            null or "DeliveryTime" => LogKeys.ByDeliveryTime,
            "EventTime" => LogKeys.ByEventTime,
            _ => throw S3Error.MalformedXml.Because("PartitionDateSource must be DeliveryTime or EventTime."),
        },
        _ => throw S3Error.MalformedXml.Because("TargetObjectKeyFormat must have either SimplePrefix or PartitionedPrefix."),
    };
}
