using System.Security.Cryptography;
using System.Text;
using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Http.Protocol;
using static Predastore.Http.Protocol.XmlShape;

namespace Predastore.Http.Settings;

/// <summary>Reads and writes S3's NotificationConfiguration. Queues, topics and functions are all the same here: each names a target.</summary>
internal static class NotificationDocument
{
    private const string Root = "NotificationConfiguration";
    private const string EventPrefix = "s3:";
    private const int RulesMax = 100;
    private const int IdCharsMax = 255;
    private const int FilterBytesMax = 1024;

    // Every request to the bucket reads its rules.
    private const int StoredBytesMax = 64 << 10;

    private static readonly XmlShape[] RuleParts =
        ["Id", Texts("Event"), One("Filter", One("S3Key", Many("FilterRule", "Name", "Value")))];

    public static readonly XmlShape Shape = One(Root,
        Many("QueueConfiguration", ["Queue", .. RuleParts]), Many("TopicConfiguration", ["Topic", .. RuleParts]),
        Many("CloudFunctionConfiguration", ["CloudFunction", "InvocationRole", .. RuleParts]),
        One("EventBridgeConfiguration"));

    /// <exception cref="S3Exception">Always.</exception>
    public static void RefuseImport(SettingChange change) => throw S3Error.NotImplemented.Because(
        "The export does not say where the targets are. Add them with 's3d admin events set', and set the notifications of the "
        + "bucket again.");

    /// <summary>The rules of a document. Whether their targets exist is for the metadata to say.</summary>
    /// <param name="document">The XML.</param>
    /// <param name="wantsMinioForm">Says for an ARN of MinIO whether its rules get MinIO's form. Without it none does.</param>
    /// <param name="targets">The targets that exist, for those that share a name.</param>
    /// <exception cref="S3Exception">MalformedXML, InvalidArgument, or NotImplemented for EventBridge.</exception>
    public static Notifications Read(
        ReadOnlyMemory<byte> document, Func<string, bool>? wantsMinioForm = null, IReadOnlyCollection<TargetRow>? targets = null)
    {
        XmlNode root = XmlNode.Parse(document, Shape);
        if (root.Children.Count > RulesMax)
            throw S3Error.InvalidArgument.Because($"A bucket has at most {RulesMax} notification configurations.");
        var read = new Notifications();
        foreach (NotificationRule rule in root.Children.Select(node => ReadRule(node, wantsMinioForm, targets ?? [])))
        {
            if (read.Rules.Contains(rule))
                throw new S3Exception(MinioClients.RepeatedRule);
            if (read.Rules.FirstOrDefault(other => Overlap(other, rule)) is { } twin)
            {
                throw S3Error.InvalidArgument.Because(
                    $"Configurations {read.Rules.IndexOf(twin) + 1} and {read.Rules.Count + 1} overlap: the target {rule.Target} would get an event twice. "
                    + "Give them different events, prefixes or suffixes.");
            }

            if (read.Rules.Any(other => other.Id == rule.Id))
                throw S3Error.InvalidArgument.Because($"Two configurations have the id {rule.Id}.");
            read.Rules.Add(rule);
        }

        return read.CalculateSize() <= StoredBytesMax ? read : throw S3Error.InvalidArgument.Because($"The configurations have more than {StoredBytesMax} bytes of text together.");
    }

    public static void Write(S3XmlWriter xml, Notifications? notifications)
    {
        xml.Declaration().Root(Root);
        foreach (NotificationRule rule in notifications?.Rules ?? [])
        {
            xml.Open(rule.Element + "Configuration").Element("Id", rule.Id).Element(rule.Element, rule.Arn);
            foreach (string name in rule.Events)
                xml.Element("Event", EventPrefix + name);
            if (rule.HasPrefix || rule.HasSuffix)
            {
                xml.Open("Filter").Open("S3Key");
                if (rule.HasPrefix)
                    xml.Open("FilterRule").Element("Name", "prefix").Element("Value", rule.Prefix).Close();
                if (rule.HasSuffix)
                    xml.Open("FilterRule").Element("Name", "suffix").Element("Value", rule.Suffix).Close();
                xml.Close().Close();
            }

            xml.Close();
        }

        xml.Close();
    }

    private static NotificationRule ReadRule(
        XmlNode node, Func<string, bool>? wantsMinioForm, IReadOnlyCollection<TargetRow> targets)
    {
        string element = node.Name switch
        {
            "QueueConfiguration" => "Queue",
            "TopicConfiguration" => "Topic",
            "CloudFunctionConfiguration" => "CloudFunction",
            _ => throw S3Error.NotImplemented.Because("EventBridge is not supported. Specify a target in a QueueConfiguration."),
        };
        string arn = node.TextOf(element)?.Trim() ?? throw S3Error.MalformedXml.Because($"{node.Name} needs {element}, the ARN of a target.");
        bool minioForm = arn.StartsWith(TargetNames.MinioPrefix, StringComparison.Ordinal) && wantsMinioForm?.Invoke(arn) == true;
        var rule = new NotificationRule
        {
            Element = element,
            Arn = arn,
            Target = TargetNames.OfArn(arn, targets)
                ?? throw S3Error.InvalidArgument.Because(
                    $"{element} is not the ARN of a target. Write {TargetNames.Arn("REGION", "NAME")}."),
            Events = { node.All("Event").Select(name => ReadEvent(name, minioForm)).Distinct() },
        };
        if (rule.Events.Count == 0)
            throw S3Error.MalformedXml.Because($"{node.Name} needs an Event, such as s3:ObjectCreated:*.");
        foreach (XmlNode filter in node["Filter"]?["S3Key"]?.Children ?? [])
            ReadFilter(rule, filter);

        // The same document gets the same ids, so tools that compare it see no change.
        rule.Id = node.TextOf("Id") is { Length: > 0 } id ? id : Convert.ToHexStringLower(SHA256.HashData(rule.ToByteArray()), 0, 16);
        rule.MinioForm = minioForm;
        return rule.Id.Length <= IdCharsMax ? rule : throw S3Error.InvalidArgument.Because($"An Id has at most {IdCharsMax} characters.");
    }

    private static string ReadEvent(XmlNode node, bool minioForm)
    {
        string text = node.Text.Trim(), pattern = text.StartsWith(EventPrefix, StringComparison.Ordinal) ? text[EventPrefix.Length..] : "";
        if (EventNames.Covers(pattern, EventNames.Get) || EventNames.Covers(pattern, EventNames.Head))
        {
            return minioForm ? pattern : throw S3Error.InvalidArgument.Because(
                $"The event {text} needs a rule in MinIO's form, with the ARN arn:minio:sqs::NAME:KIND. Or leave it out: "
                + "for 'mc event add', use --event put,delete.");
        }

        return EventNames.All.Any(name => EventNames.Covers(pattern, name)
            || (minioForm && EventNames.Covers(pattern, EventNames.OfMinio(name))))
            ? pattern
            : throw S3Error.InvalidArgument.Because(
                $"The event {text} is not supported for notifications. Supported events, which may also have * after the last "
                    + $"colon: {string.Join(", ", EventNames.All.Select(name => EventPrefix + name))}.");
    }

    private static void ReadFilter(NotificationRule rule, XmlNode filter)
    {
        string value = filter.TextOf("Value") ?? "";
        if (Encoding.UTF8.GetByteCount(value) > FilterBytesMax)
            throw S3Error.InvalidArgument.Because($"The value of a FilterRule has at most {FilterBytesMax} bytes.");
        switch (filter.TextOf("Name")?.Trim().ToLowerInvariant())
        {
            case "prefix" when !rule.HasPrefix:
                rule.Prefix = value;
                break;
            case "suffix" when !rule.HasSuffix:
                rule.Suffix = value;
                break;
            default:
                throw S3Error.InvalidArgument.Because("A filter has at most one FilterRule with the name prefix, one with the name suffix, and no other.");
        }
    }

    // MinIO allows that. The target gets such an event once, in the form of the first rule.
    private static bool Overlap(NotificationRule one, NotificationRule other) => one.Target == other.Target
        && !(one.MinioForm && other.MinioForm)
        && (one.Prefix.StartsWith(other.Prefix, StringComparison.Ordinal) || other.Prefix.StartsWith(one.Prefix, StringComparison.Ordinal))
        && (one.Suffix.EndsWith(other.Suffix, StringComparison.Ordinal) || other.Suffix.EndsWith(one.Suffix, StringComparison.Ordinal))
        && EventNames.All.Any(name => EventNames.Covers(one, name) && EventNames.Covers(other, name));
}
