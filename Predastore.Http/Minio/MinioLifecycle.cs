using System.Text;
using System.Xml;
using System.Xml.Linq;
using Predastore.Http.Protocol;
using Predastore.Http.Settings;

namespace Predastore.Http.Minio;

/// <summary>
/// Makes a document of S3 of MinIO's lifecycle rules, which have elements of their own. A rule never deletes more or
/// sooner than it did there.
/// One that this store refuses stays behind alone.
/// </summary>
internal static class MinioLifecycle
{
    // A reader would turn a bare carriage return in a prefix into a line feed.
    private static readonly XmlWriterSettings Exact =
        new() { OmitXmlDeclaration = true, NewLineHandling = NewLineHandling.Entitize };

    /// <param name="text">Lifecycle.xml of a bucket.</param>
    /// <param name="lose">Hears of what a rule did there and does not do here.</param>
    /// <returns>The rules, or null if there are none.</returns>
    /// <exception cref="XmlException">It is no XML.</exception>
    public static string? Convert(string text, Action<string> lose)
    {
        // A prefix may be a space. Without it the rule would concern every key.
        XElement root = XElement.Parse(text, LoadOptions.PreserveWhitespace);

        // The time of the last change, which replication of settings needs.
        Take(root, "ExpiryUpdatedAt");
        foreach (XElement rule in root.Elements().ToArray())
        {
            string id = Child(rule, "ID")?.Value ?? "";
            if (!Translate(rule, loss => lose($"Its lifecycle rule {id} {loss}")))
                rule.Remove();
        }

        return root.HasElements ? TextOf(root) : null;
    }

    // False if nothing is left of the rule.
    private static bool Translate(XElement rule, Action<string> lose)
    {
        if (Child(rule, "Expiration") is { } expiration)
        {
            if (Take(expiration, "ExpiredObjectAllVersions").Any(all => all.Value == "true"))
                lose("also deletes older versions. In Predastore it deletes only the current version: "
                    + "add a rule for noncurrent versions");
            if (!expiration.HasElements)
                expiration.Remove();
        }

        if (Take(rule, "DelMarkerExpiration").Length > 0)
            lose("deletes delete markers by their age. In Predastore they are removed when no version is left: "
                + "add a rule with ExpiredObjectDeleteMarker");

        // Whatever it is called, MinIO's class is the name of another store.
        XElement[] transitions = [.. Take(rule, "Transition"), .. Take(rule, "NoncurrentVersionTransition")];
        foreach (string? tier in transitions.Select(transition => Child(transition, "StorageClass")?.Value).Distinct())
            lose($"moves objects to the tier {tier}. Predastore has no tiering, so they stay where they are");
        if (Child(rule, "NoncurrentVersionExpiration") is { } older
            && Child(older, "NewerNoncurrentVersions") is { } count && Child(older, "NoncurrentDays") is null)
        {
            older.AddFirst(new XElement(older.Name.Namespace + "NoncurrentDays", 1));
            lose($"keeps {count.Value} older versions and deletes the others at once. "
                + "In Predastore they are deleted at least a day after they become noncurrent");
        }

        if (rule.Elements().All(part => part.Name.LocalName is "ID" or "Status" or "Filter" or "Prefix"))
            return false;
        try
        {
            LifecycleDocument.Read(Encoding.UTF8.GetBytes(TextOf(new XElement(rule.Parent!.Name, rule))));
            return true;
        }
        catch (S3Exception error)
        {
            lose($"is left out: {error.Error.Message}");
            return false;
        }
    }

    private static XElement? Child(XElement parent, string name)
        => parent.Elements().FirstOrDefault(child => child.Name.LocalName == name);

    private static XElement[] Take(XElement parent, string name)
    {
        XElement[] taken = [.. parent.Elements().Where(child => child.Name.LocalName == name)];
        taken.Remove();
        return taken;
    }

    private static string TextOf(XElement root)
    {
        var text = new StringBuilder();
        using (var writer = XmlWriter.Create(text, Exact))
            root.WriteTo(writer);
        return text.ToString();
    }
}
