using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Predastore.Actors.Lifecycle;
using Predastore.Actors.Metadata;
using Predastore.Http.Protocol;
using static Predastore.Http.Protocol.XmlShape;

namespace Predastore.Http.Settings;

/// <summary>One rule of a <see cref="ReplicationDocument"/>.</summary>
/// <param name="Node">As the client wrote it.</param>
/// <param name="Destination">Where its copies go.</param>
/// <param name="Link">As the nodes carry it out.</param>
internal sealed record ReplicationRule(XmlNode Node, ReplicationDestination Destination, ReplicationFilter Link)
{
    private const int IdCharsMax = 255;

    public static readonly XmlShape Shape = Many(
        "Rule", "ID", "Priority", "Status", "Prefix",
        One("Filter", "Prefix", One("Tag", "Key", "Value"), One("And", "Prefix", Many("Tag", "Key", "Value"))),
        One("SourceSelectionCriteria", One("SseKmsEncryptedObjects", "Status"), One("ReplicaModifications", "Status")),
        One("ExistingObjectReplication", "Status"), One("DeleteMarkerReplication", "Status"),
        One("DeleteReplication", "Status"), ReplicationDestination.Shape);

    public required string Id { get; init; }

    public required int Priority { get; init; }

    public required bool Enabled { get; init; }

    /// <summary>True if it says in so many words that deletions for ever must go.</summary>
    public required bool DemandsDeletes { get; init; }

    /// <exception cref="S3Exception">The rule is refused.</exception>
    public static ReplicationRule Read(XmlNode node)
    {
        bool enabled = IsEnabled(node) ?? throw S3Error.MalformedXml.Because("It needs a Status: Enabled or Disabled.");
        var link = new ReplicationFilter { Existing = IsEnabled(node["ExistingObjectReplication"]) == true };
        ReplicationDestination destination = ReplicationDestination.Read(node["Destination"], link);
        ReadFilter(node, link);
        bool isOfMinio = ReplicationDestination.HasMinioArn(node);
        RefuseCriteria(node["SourceSelectionCriteria"], isOfMinio);
        link.Markers = IsEnabled(node["DeleteMarkerReplication"]) ?? (node["Filter"] is null ? true
            : throw S3Error.InvalidRequest.Because(
                "A rule with a Filter needs DeleteMarkerReplication, with the Status Enabled or Disabled."));
        if (link is { Markers: true, Tags.Count: > 0 })
        {
            throw S3Error.InvalidRequest.Because(
                "A delete marker has no tags, so a rule with tags cannot send it. Set DeleteMarkerReplication to Disabled.");
        }

        bool? deletes = IsEnabled(node["DeleteReplication"]);

        // MinIO replicates permanent deletions only on request.
        link.Deletes = deletes ?? (link.Markers && !isOfMinio);
        int priority = PriorityOf(node);
        return new ReplicationRule(node, destination, link)
        {
            Id = IdOf(node, $"{destination} {priority} {enabled} {link}"),
            Priority = priority,
            Enabled = enabled,
            DemandsDeletes = deletes == true,
        };
    }

    /// <summary>The Status in an element; null if there is none. MinIO's clients send an empty one for what is not set.</summary>
    /// <exception cref="S3Exception">MalformedXML.</exception>
    public static bool? IsEnabled(XmlNode? node) => node?.TextOf("Status")?.Trim() switch
    {
        null or "" => null,
        "Enabled" => true,
        "Disabled" => false,
        _ => throw S3Error.MalformedXml.Because($"The Status of {node.Name} must be Enabled or Disabled."),
    };

    /// <summary>True if an object can fit both rules, and nothing says which of them counts.</summary>
    public bool Rivals(ReplicationRule other)
        => Enabled && other.Enabled && Priority == other.Priority && Destination == other.Destination
            && StoredRules.NarrowestOf([Link.Prefix, other.Link.Prefix]) is not null
            && !Link.Tags.Any(tag => other.Link.Tags.Any(twin => twin.Name == tag.Name && twin.Value != tag.Value));

    // The same rule gets the same id, so tools that compare documents see no change.
    private static string IdOf(XmlNode node, string content) => node.TextOf("ID") switch
    {
        null or "" => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(content)), 0, 16),
        { Length: <= IdCharsMax } id => id,
        _ => throw S3Error.InvalidArgument.Because($"An ID has at most {IdCharsMax} characters."),
    };

    private static int PriorityOf(XmlNode node)
        => int.TryParse(node.TextOf("Priority")?.Trim() ?? "0", NumberStyles.None, CultureInfo.InvariantCulture, out int number)
            ? number
            : throw S3Error.InvalidArgument.Because($"Priority must be a whole number from 0 to {int.MaxValue}.");

    // MinIO's clients send Prefix, Tag and And side by side, and leave empty what they do not use.
    private static void ReadFilter(XmlNode node, ReplicationFilter link)
    {
        XmlNode? filter = node["Filter"];
        if (filter is not null && node["Prefix"] is not null)
            throw S3Error.MalformedXml.Because("It has Prefix and Filter. Move the Prefix into the Filter.");
        XmlNode[] places = [.. new[] { node, filter, filter?["And"] }.OfType<XmlNode>()];
        link.Prefix = places.Select(place => place.TextOf("Prefix") ?? "").Where(text => text.Length > 0).ToArray() switch
        {
            [] => "",
            [string one] => one,
            _ => throw S3Error.MalformedXml.Because(
                "Its Filter has a Prefix outside And and one inside it. Keep the one in And."),
        };
        if (Encoding.UTF8.GetByteCount(link.Prefix) > ResourceName.KeyBytesMax)
            throw S3Error.InvalidArgument.Because($"A Prefix has at most {ResourceName.KeyBytesMax} bytes, as a key has.");
        link.Tags.AddRange(places.SelectMany(place => place.All("Tag")).Where(tag => tag.Children.Count > 0)
            .Select(tag => new Pair { Name = tag.TextOf("Key") ?? "", Value = tag.TextOf("Value") ?? "" })
            .OrderBy(tag => tag.Name, StringComparer.Ordinal));
        Tagging.Check(link.Tags, Tagging.ObjectTagsMax, S3Error.InvalidArgument);
    }

    private static void RefuseCriteria(XmlNode? criteria, bool isOfMinio)
    {
        // 'mc replicate add' enables it in every rule, even if --replicate leaves it out.
        if (IsEnabled(criteria?["ReplicaModifications"]) == true && !isOfMinio)
        {
            throw S3Error.NotImplemented.Because(
                "Replication is one-way, so changes to replicas are not replicated back. Set ReplicaModifications to Disabled.");
        }

        if (IsEnabled(criteria?["SseKmsEncryptedObjects"]) == false)
        {
            throw S3Error.NotImplemented.Because(
                "Objects with SSE-KMS are always replicated. Set SseKmsEncryptedObjects to Enabled, or leave it out. "
                + "To exclude objects, give the rule a prefix or tags that they do not have.");
        }
    }
}
