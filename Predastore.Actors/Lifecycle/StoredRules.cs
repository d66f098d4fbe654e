using System.Xml;
using System.Xml.Linq;

namespace Predastore.Actors.Lifecycle;

/// <summary>
/// Version 0.2.0 passed over parts of a client's document, so the rules that it stored can be wider than the client meant. This
/// narrows them by the document, which is stored beside them. It changes no rule that a later version has stored.
/// </summary>
public static class StoredRules
{
    private static readonly string[] Conditions = ["Prefix", "Tag", "ObjectSizeGreaterThan", "ObjectSizeLessThan"];

    // These delete nothing here.
    private static readonly string[] Harmless =
        ["ID", "Transition", "NoncurrentVersionTransition", "DelMarkerExpiration", "AllVersionsExpiration"];

    // Elements that have others. Without MinIO's ExpiredObjectAllVersions a rule only deletes less.
    private static readonly Dictionary<string, string[]> Children = new()
    {
        ["Filter"] = [.. Conditions, "And"],
        ["And"] = Conditions,
        ["Tag"] = ["Key", "Value"],
        ["Expiration"] = ["Days", "Date", "ExpiredObjectDeleteMarker", "ExpiredObjectAllVersions"],
        ["NoncurrentVersionExpiration"] = ["NoncurrentDays", "NewerNoncurrentVersions"],
        ["AbortIncompleteMultipartUpload"] = ["DaysAfterInitiation"],
    };

    /// <summary>The prefix of the keys that have all these prefixes; null if no key can.</summary>
    public static string? NarrowestOf(IReadOnlyCollection<string> prefixes)
    {
        string longest = prefixes.MaxBy(prefix => prefix.Length) ?? "";
        return prefixes.All(prefix => longest.StartsWith(prefix, StringComparison.Ordinal)) ? longest : null;
    }

    /// <summary>Reads a document that the server has accepted.</summary>
    public static XDocument Load(byte[] document)
    {
        using var bytes = new MemoryStream(document, writable: false);
        using var reader = XmlReader.Create(bytes, new XmlReaderSettings { CheckCharacters = false });
        return XDocument.Load(reader);
    }

    /// <summary>Lets each rule delete no more than every reading of its document allows.</summary>
    /// <returns>Numbers of the enabled rules, from 1, that do not do all that they say.</returns>
    internal static List<int> Narrow(LifecycleRules rules, byte[] document)
    {
        List<int> unclear = [];
        foreach ((int index, (XElement element, LifecycleRule rule)) in Load(document).Root!.Elements().Zip(rules.Rules).Index())
        {
            if (rule.Enabled && !TryNarrow(rule, element))
                unclear.Add(index + 1);
        }

        return unclear;
    }

    private static bool TryNarrow(LifecycleRule rule, XElement element)
    {
        XElement[] parts =
            [.. element.Elements().Where(part => !Harmless.Contains(part.Name.LocalName))
                .SelectMany(part => part.DescendantsAndSelf())];
        string[] prefixes = [.. parts.Where(part => part.Name.LocalName == "Prefix").Select(part => part.Value)];
        bool hasTwins = parts.Where(part => part.Name.LocalName is not ("Prefix" or "Tag" or "Key" or "Value"))
            .CountBy(part => part.Name.LocalName).Any(name => name.Value > 1);
        if (hasTwins || !parts.All(IsClear)
            || NarrowestOf([rule.Prefix, .. prefixes.Length > 1 ? prefixes : []]) is not { } prefix)
            return rule.Enabled = false;
        rule.Prefix = prefix;

        // An upload has no size yet, so a condition on the size cannot hold.
        if (rule.AbortDays == 0 || !(rule.HasSizeAbove || rule.HasSizeBelow))
            return true;
        rule.AbortDays = 0;
        return false;
    }

    private static bool IsClear(XElement part)
    {
        if (part.Attributes().Any(one => !one.IsNamespaceDeclaration && one.Name is { NamespaceName: "", LocalName: not "type" }))
            return false;
        if (!Children.TryGetValue(part.Name.LocalName, out string[]? known))
            return !part.HasElements;
        string[] names = [.. part.Elements().Select(child => child.Name.LocalName)];
        return names.All(known.Contains)
            && (part.Name.LocalName != "Tag" || names.Distinct().Count() == names.Length)
            && part.Nodes().OfType<XText>().All(text => string.IsNullOrWhiteSpace(text.Value));
    }
}
