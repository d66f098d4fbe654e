using System.Text;
using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Http.Protocol;

namespace Predastore.Http.Settings;

/// <summary>S3's ReplicationConfiguration. A bucket stores it twice: as the client wrote it, and as its links.</summary>
/// <param name="Role">Kept and shown. The key of the remote takes its place.</param>
/// <param name="Rules">In the order of the document.</param>
internal sealed record ReplicationDocument(string? Role, IReadOnlyList<ReplicationRule> Rules)
{
    /// <summary>Its name in the row of the bucket.</summary>
    public const string Name = "replication";

    /// <summary>Marks the response to a GET of it, so that a source can tell that its replicas could come back.</summary>
    public const string Header = "x-predastore-replication";

    /// <summary>What to do about the rules of another store.</summary>
    public const string StaysBehind = "The replication configuration refers to servers and keys of the source, "
        + "so it does not carry over. Register the target with 's3d admin remote set', and set the rules of the bucket again. "
        + "See docs/guides/replication.md.";

    private const int RulesMax = 1000;
    private const int DestinationsMax = 28;

    // Every request to the bucket reads its row.
    private const int StoredBytesMax = 128 << 10;

    public static readonly XmlShape Shape = XmlShape.One("ReplicationConfiguration", "Role", ReplicationRule.Shape);

    /// <exception cref="S3Exception">The document is refused.</exception>
    public static ReplicationDocument Read(ReadOnlyMemory<byte> document)
    {
        XmlNode root = XmlNode.Parse(document, Shape);
        RequireUnicode(root);
        XmlNode[] nodes = [.. root.All("Rule")];
        if (nodes.Length is 0 or > RulesMax)
        {
            throw S3Error.MalformedXml.Because(
                $"The document needs 1 to {RulesMax} rules. To stop all replication, send DeleteBucketReplication.");
        }

        List<ReplicationRule> rules = [];
        foreach (XmlNode node in nodes)
            rules.Add(ReadRule(node, rules));
        return rules.DistinctBy(rule => rule.Destination).Count() <= DestinationsMax
            ? new ReplicationDocument(root.TextOf("Role"), rules)
            : throw S3Error.InvalidArgument.Because($"A bucket has at most {DestinationsMax} targets.");
    }

    /// <exception cref="S3Exception">Always.</exception>
    public static void RefuseImport(SettingChange change) => throw S3Error.NotImplemented.Because(StaysBehind);

    /// <summary>The answer to GET. It leaves out the rules whose link an administrator has removed.</summary>
    public static Action<S3XmlWriter>? Show(BucketRow bucket)
    {
        if (!bucket.Documents.TryGetValue(Name, out ByteString? stored))
            return null;
        ReplicationDocument all = Read(stored.Memory);
        ReplicationRule[] rules = [.. all.Rules.Where(rule => bucket.Links.Any(rule.Destination.IsOf))];
        return rules.Length > 0 ? (all with { Rules = rules }).Write : null;
    }

    /// <summary>A destination whose rules are all disabled keeps its link, and so what is known of its copies.</summary>
    /// <exception cref="S3Exception">EntityTooLarge.</exception>
    public UpdateBucket ToUpdate()
    {
        IEnumerable<BucketLink> links = Rules.GroupBy(rule => rule.Destination).Select(group => new BucketLink
        {
            Remote = group.Key.Remote,
            Target = group.Key.Bucket,
            Rules = { group.Where(rule => rule.Enabled).OrderByDescending(rule => rule.Priority).Select(rule => rule.Link) },
        });
        var update = new UpdateBucket
        {
            PutDocuments = { [Name] = ByteString.CopyFrom(S3XmlWriter.BytesOf(Write)) },
            Links = new BucketLinks { Items = { links } },
        };
        return update.CalculateSize() is > StoredBytesMax and int bytes
            ? throw S3Error.EntityTooLarge.Because(
                $"The replication rules of a bucket may take {StoredBytesMax} bytes, and these take {bytes}. Use fewer rules.")
            : update;
    }

    // Half of a surrogate pair would be stored as another character, so the rule would differ from the one that was checked.
    private static void RequireUnicode(XmlNode node)
    {
        if (Encoding.UTF8.GetString(Encoding.UTF8.GetBytes(node.Text)) != node.Text)
            throw S3Error.MalformedXml.Because($"Line {node.Line}, column {node.Column}: the text is not Unicode.");
        foreach (XmlNode child in node.Children)
            RequireUnicode(child);
    }

    // Terraform tells an empty element from a missing one, so each comes back as it was sent.
    private static void WriteAll(S3XmlWriter xml, IEnumerable<XmlNode> nodes)
    {
        foreach (XmlNode node in nodes)
        {
            if (node.Children.Count == 0)
            {
                xml.Element(node.Name, node.Text);
                continue;
            }

            WriteAll(xml.Open(node.Name), node.Children);
            xml.Close();
        }
    }

    private static ReplicationRule ReadRule(XmlNode node, List<ReplicationRule> earlier)
    {
        try
        {
            ReplicationRule rule = ReplicationRule.Read(node);
            if (earlier.FindIndex(rule.Rivals) is >= 0 and int rival)
            {
                throw S3Error.InvalidRequest.Because(
                    $"An object can match both this rule and rule {rival + 1}, and both replicate to {rule.Destination}. "
                    + "Give each a Priority of its own.");
            }

            return earlier.FindIndex(other => other.Id == rule.Id) is >= 0 and int twin
                ? throw S3Error.InvalidArgument.Because($"It has the ID of rule {twin + 1}. Give each rule an ID of its own.")
                : rule;
        }
        catch (S3Exception error)
        {
            throw error.Error.Because($"Rule {earlier.Count + 1}: {error.Error.Message}");
        }
    }

    private void Write(S3XmlWriter xml)
    {
        xml.Declaration().Root(Shape.Name).Element("Role", Role ?? "");
        foreach (ReplicationRule rule in Rules)
        {
            WriteAll(xml.Open("Rule").Element("ID", rule.Id), rule.Node.Children.Where(child => child.Name != "ID"));
            xml.Close();
        }

        xml.Close();
    }
}
