using System.Globalization;
using Predastore.Actors.Lifecycle;
using Predastore.Actors.Metadata;
using Predastore.Http.Protocol;

namespace Predastore.Http.Settings;

/// <summary>
/// Reads which objects a rule is for. AWS wants several conditions inside And, and ceph/s3-tests puts some beside it. So both
/// places count, and an object must meet all conditions.
/// </summary>
internal static class LifecycleFilter
{
    /// <summary>Sets prefix, tags and sizes of a rule.</summary>
    /// <exception cref="S3Exception">The conditions are unclear, or no object can meet them.</exception>
    public static void Read(XmlNode node, LifecycleRule rule)
    {
        XmlNode? filter = node["Filter"];
        if (filter is not null && node["Prefix"] is not null)
            throw S3Error.MalformedXml.Because("A rule has Prefix or Filter, not both.");
        XmlNode[] places = [.. new[] { node, filter, filter?["And"] }.OfType<XmlNode>()];

        string[] prefixes = [.. All("Prefix").Select(prefix => prefix.Text).Distinct()];
        if (StoredRules.NarrowestOf(prefixes) is not { } narrowest || (prefixes.Length > 1 && prefixes.Contains("")))
            throw S3Error.MalformedXml.Because(
                "The Filter has one Prefix outside And and another inside it. Keep only the one in And.");
        rule.Prefix = narrowest;

        rule.Tags.AddRange(All("Tag").Select(ReadTag));
        if (rule.Tags.DistinctBy(tag => tag.Name).Count() != rule.Tags.Count)
            throw S3Error.InvalidRequest.Because("Duplicate Tag Keys are not allowed.");

        if (Size("ObjectSizeGreaterThan") is { } above)
            rule.SizeAbove = above;
        if (Size("ObjectSizeLessThan") is { } below)
            rule.SizeBelow = below;
        if (rule.HasSizeBelow && rule.SizeBelow <= rule.SizeAbove)
            throw S3Error.InvalidRequest.Because("ObjectSizeLessThan must be more than 0, and more than ObjectSizeGreaterThan.");

        IEnumerable<XmlNode> All(string name) => places.SelectMany(place => place.All(name));

        ulong? Size(string name) => All(name).ToArray() switch
        {
            [] => null,
            [XmlNode one] when ulong.TryParse(one.Text, NumberStyles.None, CultureInfo.InvariantCulture, out ulong size) => size,
            [_] => throw S3Error.InvalidArgument.Because($"{name} must be a number of bytes."),
            _ => throw S3Error.MalformedXml.Because(
                $"The Filter has {name} both outside and inside And. Keep only the one in And."),
        };
    }

    private static Pair ReadTag(XmlNode tag) => tag.TextOf("Key") is { Length: > 0 } key
        ? new Pair { Name = key, Value = tag.TextOf("Value") ?? "" }
        : throw S3Error.MalformedXml.Because("A Tag needs a Key.");
}
