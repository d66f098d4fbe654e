using Predastore.Actors.Metadata;
using Predastore.Http.Protocol;

namespace Predastore.Http.Settings;

/// <summary>Rules of tag sets, and their document.</summary>
internal static class Tagging
{
    public const string Header = "x-amz-tagging";
    public const int ObjectTagsMax = 10;
    public const int BucketTagsMax = 50;
    private const string Reserved = "aws:";
    private const int NameMax = 128;
    private const int ValueMax = 256;

    /// <summary>Throws unless the set is one that S3 takes.</summary>
    /// <param name="tags">The set.</param>
    /// <param name="tagsMax">Tags allowed.</param>
    /// <param name="tooMany">What more of them are: a header's are another error than a document's.</param>
    public static void Check(IReadOnlyCollection<Pair> tags, int tagsMax, S3Error tooMany)
    {
        if (tags.Count > tagsMax)
            throw tooMany.Because($"Object tags cannot be greater than {tagsMax}");
        if (tags.Select(tag => tag.Name).Distinct(StringComparer.Ordinal).Count() != tags.Count)
            throw S3Error.InvalidTag.Because("Cannot provide multiple Tags with the same key");
        foreach (Pair tag in tags)
        {
            if (tag.Name.Length is 0 or > NameMax)
                throw S3Error.InvalidTag.Because("The TagKey you have provided is invalid");
            if (tag.Name.StartsWith(Reserved, StringComparison.Ordinal))
                throw S3Error.InvalidTag.Because("System tags cannot be added/updated by requester");
            if (tag.Value.Length > ValueMax)
                throw S3Error.InvalidTag.Because("The TagValue you have provided is invalid");
            if (tag.Name.Any(IsUnprintable) || tag.Value.Any(IsUnprintable))
                throw S3Error.InvalidTag.Because("The key and the value of a tag cannot have control characters.");
        }
    }

    /// <summary>Reads a Tagging document.</summary>
    public static List<Pair> ReadDocument(XmlNode root, int tagsMax)
        => Read(root["TagSet"] ?? throw new S3Exception(S3Error.MalformedXml), tagsMax);

    /// <summary>Gives a bucket the tags of a Tagging document, and no others.</summary>
    public static void ChangeBucket(SettingChange change)
    {
        change.Update.SetTags = true;
        change.Update.Tags.AddRange(ReadDocument(XmlNode.Parse(change.Body, "Tagging"), BucketTagsMax));
    }

    /// <summary>Reads the tags in an element.</summary>
    public static List<Pair> Read(XmlNode set, int tagsMax)
    {
        List<Pair> tags = [.. set.All("Tag").Select(tag => new Pair { Name = tag.TextOf("Key") ?? "", Value = tag.TextOf("Value") ?? "" })];
        Check(tags, tagsMax, S3Error.InvalidTag);
        return tags;
    }

    /// <summary>Writes a Tagging document, in the order of the names.</summary>
    public static void Write(S3XmlWriter xml, IEnumerable<Pair> tags)
    {
        WriteTags(xml.Declaration().Root("Tagging").Open("TagSet"), tags);
        xml.Close().Close();
    }

    /// <summary>Writes an element Tag for each, in the order of the names.</summary>
    public static void WriteTags(S3XmlWriter xml, IEnumerable<Pair> tags)
    {
        foreach (Pair tag in tags.OrderBy(tag => tag.Name, StringComparer.Ordinal))
            xml.Open("Tag").Element("Key", Readable(tag.Name)).Element("Value", Readable(tag.Value)).Close();
    }

    /// <summary>Tags of the <c>x-amz-tagging</c> header.</summary>
    public static IReadOnlyCollection<Pair> OfHeader(string? header)
    {
        if (header is null)
            return [];
        var tags = new List<Pair>();
        foreach (string item in header.Split('&', StringSplitOptions.RemoveEmptyEntries))
        {
            int at = item.IndexOf('=');
            string name = at < 0 ? item : item[..at];
            string value = at < 0 ? "" : item[(at + 1)..];
            if (!PercentCoding.TryDecode(name, plusIsSpace: true, out string tag)
                || !PercentCoding.TryDecode(value, plusIsSpace: true, out string text))
                throw S3Error.InvalidArgument.With("ArgumentName", Header);
            tags.Add(new Pair { Name = tag, Value = text });
        }

        Check(tags, ObjectTagsMax, S3Error.BadRequest);
        return tags;
    }

    private static bool IsUnprintable(char c) => char.IsControl(c) || c >= '\uFFFE';

    // Earlier versions stored characters that XML cannot carry. One of them would make all tags of the answer unreadable.
    private static string Readable(string text)
        => string.Concat(text.Select(c => System.Xml.XmlConvert.IsXmlChar(c) || char.IsSurrogate(c) ? c : '\uFFFD'));
}
