using System.Xml;
using Predastore.Actors.Metadata;
using Predastore.Http.Identity;

namespace Predastore.Http.Iam;

/// <summary>The free text of calls: descriptions and tags.</summary>
internal static class IamText
{
    /// <summary>Tags that an identity or a session may have.</summary>
    public const int TagsMax = 50;

    private const int DescriptionMax = 1000;
    private const int KeyMax = 128;
    private const int ValueMax = 256;

    /// <summary>The description of a call; "" for none.</summary>
    /// <exception cref="IamError">ValidationError.</exception>
    public static string Description(this IamCall call)
    {
        string text = call["Description"] ?? "";
        if (text.Length > DescriptionMax)
            throw IamError.Invalid($"Description has {text.Length} characters, and at most {DescriptionMax} are allowed.");
        RequirePlain(text.Where(one => one is not ('\t' or '\n' or '\r')), "Description");
        return text;
    }

    /// <summary>Refuses tags that IAM would refuse.</summary>
    /// <exception cref="IamError">ValidationError, InvalidInput.</exception>
    public static List<Pair> Checked(List<Pair> tags)
    {
        if (tags.Count > TagsMax)
            throw IamError.Invalid($"The call has {tags.Count} tags, and at most {TagsMax} are allowed.");
        var keys = new HashSet<string>(StringComparer.OrdinalIgnoreCase);
        foreach (Pair tag in tags)
        {
            if (tag.Name.Length is 0 or > KeyMax || tag.Value.Length > ValueMax)
                throw IamError.Invalid($"A tag must have a key of 1 to {KeyMax} characters, and a value of at most {ValueMax}.");
            RequirePlain(tag.Name + tag.Value, "A tag");
            if (tag.Name.StartsWith("aws:", StringComparison.OrdinalIgnoreCase))
                throw IamError.InvalidInput(
                    $"The key of the tag {tag.Name} begins with aws:, which is reserved. Choose another key.");
            if (!keys.Add(tag.Name))
                throw IamError.InvalidInput($"The tag {tag.Name} is given twice. Tag keys are case-insensitive.");
        }

        return tags;
    }

    /// <summary>
    /// The text with U+FFFD for each character that XML cannot hold. Stored rows and the names in errors can have them.
    /// </summary>
    public static string ForXml(string text) => text.All(XmlConvert.IsXmlChar) ? text
        : string.Concat(
            text.EnumerateRunes().Select(one => !one.IsBmp || XmlConvert.IsXmlChar((char)one.Value) ? $"{one}" : "\uFFFD"));

    // Also what turns the direction of the text after it.
    private static bool IsControl(char one)
        => char.IsControl(one) || one is (>= '\u202A' and <= '\u202E') or (>= '\u2066' and <= '\u2069') or >= '\uFFFE';

    private static void RequirePlain(IEnumerable<char> text, string what)
    {
        foreach (char one in text)
        {
            if (IsControl(one))
                throw IamError.Invalid($"{what} has the control character U+{(int)one:X4}. Remove it.");
        }
    }
}
