using System.Globalization;
using System.Text.Json.Nodes;
using System.Xml.Linq;
using Predastore.Actors.Metadata;

namespace Predastore.Http.Iam;

/// <summary>Elements of answers. They get their namespace when they are written.</summary>
internal static class IamXml
{
    /// <summary>An element with a text; null, and so nothing, for none.</summary>
    public static XElement? Text(string name, string? value) => string.IsNullOrEmpty(value) ? null : new XElement(name, value);

    public static XElement Flag(string name, bool value) => new(name, value ? "true" : "false");

    public static XElement Time(string name, long unixMs)
        => new(name, DateTimeOffset.FromUnixTimeMilliseconds(unixMs).ToString("yyyy-MM-dd'T'HH:mm:ss'Z'", CultureInfo.InvariantCulture));

    /// <summary>A list, also an empty one: callers look into it without asking whether it is there.</summary>
    public static XElement List<T>(string name, IEnumerable<T> items, Func<T, object?> content)
    {
        var list = new XElement(name, items.Select(item => new XElement("member", content(item))));
        list.AddAnnotation(new ListMark());
        return list;
    }

    public static XElement Tags(IEnumerable<Pair> tags)
        => List("Tags", tags, tag => new object[] { new XElement("Key", tag.Name), new XElement("Value", tag.Value) });

    /// <summary>A policy as the IAM API shows it: percent-encoded.</summary>
    public static XElement Policy(string name, ReadOnlySpan<byte> text)
    {
        var policy = new XElement(name, Uri.EscapeDataString(System.Text.Encoding.UTF8.GetString(text)));
        policy.AddAnnotation(new PolicyMark());
        return policy;
    }

    /// <summary>An answer as JSON, for the tools of administrators: policies are readable, and lists are arrays.</summary>
    public static JsonNode ToJson(XElement element)
    {
        if (element.Annotation<ListMark>() is not null)
            return new JsonArray([.. element.Elements().Select(ToJson)]);
        if (!element.HasElements)
            return JsonValue.Create(element.Annotation<PolicyMark>() is null ? element.Value : Uri.UnescapeDataString(element.Value));
        var node = new JsonObject();
        foreach (XElement child in element.Elements())
            node[child.Name.LocalName] = ToJson(child);
        return node;
    }

    /// <summary>Marks a policy, which is encoded.</summary>
    private sealed class PolicyMark;

    /// <summary>Marks an element as a list where its members do not show it.</summary>
    private sealed class ListMark;
}
