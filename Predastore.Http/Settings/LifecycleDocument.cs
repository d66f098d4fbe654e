using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using System.Xml.Linq;
using Predastore.Actors.Lifecycle;
using Predastore.Http.Protocol;
using static Predastore.Http.Protocol.XmlShape;

namespace Predastore.Http.Settings;

/// <summary>Reads the document of PutBucketLifecycleConfiguration.</summary>
internal static class LifecycleDocument
{
    private const int RulesMax = 1000;
    private const int IdMax = 255;
    private static readonly string[] Classes = ["STANDARD_IA", "ONEZONE_IA", "INTELLIGENT_TIERING", "GLACIER", "GLACIER_IR", "DEEP_ARCHIVE", "STANDARD"];

    private static readonly XmlShape[] Conditions =
        ["Prefix", DocumentShapes.Tags, "ObjectSizeGreaterThan", "ObjectSizeLessThan"];

    private static readonly XmlShape RuleShape = Many(
        "Rule", "ID", "Status", "Prefix", One("Filter", [.. Conditions, One("And", Conditions)]),
        One("Expiration", "Days", "Date", "ExpiredObjectDeleteMarker",
            Foreign("ExpiredObjectAllVersions", "Leave it out, and add NoncurrentVersionExpiration to delete older versions.")),
        Many("Transition", "Days", "Date", "StorageClass"),
        One("NoncurrentVersionExpiration", "NoncurrentDays", "NewerNoncurrentVersions"),
        Many("NoncurrentVersionTransition", "NoncurrentDays", "NewerNoncurrentVersions", "StorageClass"),
        One("AbortIncompleteMultipartUpload", "DaysAfterInitiation"),
        Foreign("DelMarkerExpiration", "Use NoncurrentVersionExpiration and ExpiredObjectDeleteMarker."),
        Foreign("AllVersionsExpiration", "Use Expiration and NoncurrentVersionExpiration."));

    public static readonly XmlShape Shape = One("LifecycleConfiguration", RuleShape);

    /// <summary>The rules.</summary>
    /// <exception cref="S3Exception">MalformedXML, InvalidArgument, InvalidRequest, NotImplemented.</exception>
    public static LifecycleRules Read(byte[] document)
    {
        XmlNode root = XmlNode.Parse(document, Shape);
        var rules = new LifecycleRules();
        rules.Rules.AddRange(root.All("Rule").Select((rule, index) => ReadRule(rule, index)));
        if (rules.Rules.Count is 0 or > RulesMax)
            throw S3Error.MalformedXml.Because($"LifecycleConfiguration must have 1 to {RulesMax} Rule elements.");
        string[] ids = [.. rules.Rules.Select(rule => rule.Id).Where(id => id.Length > 0)];
        if (ids.Distinct().Count() != ids.Length)
            throw S3Error.InvalidArgument.Because("Rule ID must be unique. Found same ID for more than one rule");
        return rules;
    }

    /// <summary>The document with an id for each rule that had none, as it is kept and shown.</summary>
    public static byte[] WithIds(byte[] document, LifecycleRules rules)
    {
        if (rules.Rules.All(rule => rule.Id.Length > 0))
            return document;
        XDocument parsed = StoredRules.Load(document);
        foreach ((XElement element, LifecycleRule rule) in parsed.Root!.Elements().Where(element => element.Name.LocalName == "Rule").Zip(rules.Rules))
        {
            if (rule.Id.Length > 0)
                continue;
            rule.Id = Convert.ToHexStringLower(RandomNumberGenerator.GetBytes(16));
            element.Elements().Where(child => child.Name.LocalName == "ID").Remove();
            element.AddFirst(new XElement(element.Name.Namespace + "ID", rule.Id));
        }

        // A prefix may have control characters, as a key may. They must stay what they are.
        var text = new StringBuilder();
        var settings = new System.Xml.XmlWriterSettings
        {
            OmitXmlDeclaration = true, CheckCharacters = false, NewLineHandling = System.Xml.NewLineHandling.Entitize,
        };
        using (var writer = System.Xml.XmlWriter.Create(text, settings))
            parsed.Root.Save(writer);
        return Encoding.UTF8.GetBytes(text.ToString());
    }

    // Among a thousand rules the client has to find the one that is wrong.
    private static LifecycleRule ReadRule(XmlNode node, int index)
    {
        try
        {
            return ReadRule(node);
        }
        catch (S3Exception error)
        {
            throw new S3Exception(error.Error with { Message = $"Rule {index + 1}: {error.Message}" }, error.Details);
        }
    }

    private static LifecycleRule ReadRule(XmlNode node)
    {
        var rule = new LifecycleRule
        {
            Id = node.TextOf("ID") ?? "",
            Enabled = node.TextOf("Status") switch
            {
                "Enabled" => true,
                "Disabled" => false,
                _ => throw S3Error.MalformedXml.Because("Status must be Enabled or Disabled."),
            },
        };
        if (rule.Id.Length > IdMax)
            throw S3Error.InvalidArgument.Because($"ID length should not exceed allowed limit of {IdMax}");
        LifecycleFilter.Read(node, rule);
        ReadActions(node, rule);
        return rule;
    }

    private static void ReadActions(XmlNode node, LifecycleRule rule)
    {
        if (node["Expiration"] is { } expiration)
        {
            rule.ExpireDays = Days(expiration, "Days", isNeeded: false);
            rule.ExpireDateMs = Date(expiration);
            rule.ExpireMarker = expiration.TextOf("ExpiredObjectDeleteMarker") switch
            {
                null or "false" => false,
                "true" => true,
                _ => throw S3Error.MalformedXml.Because("ExpiredObjectDeleteMarker must be true or false."),
            };
            if (rule is { ExpireMarker: true, Tags.Count: > 0 })
                throw S3Error.InvalidRequest.Because(
                    "ExpiredObjectDeleteMarker cannot be specified with Tags: a delete marker has none.");
            if ((rule.ExpireDays > 0 ? 1 : 0) + (rule.ExpireDateMs > 0 ? 1 : 0) + (expiration["ExpiredObjectDeleteMarker"] is not null ? 1 : 0) != 1)
                throw S3Error.MalformedXml.Because("Expiration must have one of Days, Date and ExpiredObjectDeleteMarker.");
        }

        if (node["NoncurrentVersionExpiration"] is { } noncurrent)
        {
            rule.NoncurrentDays = Days(noncurrent, "NoncurrentDays", isNeeded: true);
            rule.NewerNoncurrent = Days(noncurrent, "NewerNoncurrentVersions", isNeeded: false);
        }

        if (node["AbortIncompleteMultipartUpload"] is { } abort)
        {
            rule.AbortDays = Days(abort, "DaysAfterInitiation", isNeeded: true);
            if (rule.Tags.Count > 0)
                throw S3Error.InvalidRequest.Because("AbortIncompleteMultipartUpload cannot be specified with Tags.");
            if (rule.HasSizeAbove || rule.HasSizeBelow)
                throw S3Error.InvalidRequest.Because("AbortIncompleteMultipartUpload cannot be specified with an object size.");
        }

        rule.Transitions.AddRange(node.All("Transition").Select(transition => ReadTransition(transition, "Days")));
        rule.NoncurrentTransitions.AddRange(node.All("NoncurrentVersionTransition").Select(transition => ReadTransition(transition, "NoncurrentDays")));
        if (node["Expiration"] is null && rule is { NoncurrentDays: 0, AbortDays: 0, Transitions.Count: 0, NoncurrentTransitions.Count: 0 })
            throw S3Error.InvalidRequest.Because("At least one action needs to be specified in a rule.");
    }

    private static Transition ReadTransition(XmlNode node, string days)
    {
        string storageClass = node.TextOf("StorageClass") ?? "";
        if (!Classes.Contains(storageClass))
            throw S3Error.MalformedXml.Because(
                $"StorageClass must be one of {string.Join(", ", Classes)}. {StorageClasses.NoTiering}");
        var transition = new Transition
        {
            StorageClass = storageClass, DateMs = Date(node), NewerNoncurrent = Days(node, "NewerNoncurrentVersions", isNeeded: false),
            Days = node.TextOf(days) is { } text ? Number(text, days, 0) : 0,
        };
        return transition is { Days: > 0, DateMs: > 0 }
            ? throw S3Error.MalformedXml.Because("Transition may have Days or Date, not both.")
            : transition;
    }

    private static uint Days(XmlNode node, string name, bool isNeeded) => node.TextOf(name) is { } text ? Number(text, name, 1)
        : isNeeded ? throw S3Error.MalformedXml.Because($"{node.Name} needs the element {name}, with 1 or more.") : 0u;

    private static uint Number(string text, string name, uint min)
        => uint.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out uint number) && number >= min && number <= int.MaxValue
            ? number
            : throw S3Error.InvalidArgument.With("ArgumentName", name, $"'{name}' must be a whole number of at least {min}");

    private static long Date(XmlNode node)
    {
        if (node.TextOf("Date") is not { } text)
            return 0;
        if (!HttpDate.TryParseIso(text, out long at))
            throw S3Error.MalformedXml.Because("Date must be a time such as 2027-01-31T00:00:00Z.");
        return at % TimeSpan.MillisecondsPerDay == 0 ? Math.Max(at, 1) : throw S3Error.InvalidArgument.Because("'Date' must be at midnight GMT");
    }
}
