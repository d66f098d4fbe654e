using Microsoft.AspNetCore.Http;
using Predastore.Actors.Metadata;
using Predastore.Http.Protocol;
using Predastore.Http.Protocol.Forms;
using Predastore.Http.Routing;
using Predastore.Http.Settings;

namespace Predastore.Http.Operations;

/// <summary>
/// Fields of a form mean what the headers of the same name mean for a PUT. So they replace the headers of the request that describe an object: an
/// uploader could otherwise add headers that the policy of the form does not allow.
/// </summary>
internal static class FormHeaders
{
    /// <summary>Largest size of all these headers together. Those of a PUT have the same limit.</summary>
    private const int BytesMax = 8 << 10;

    private const string AmzPrefix = "x-amz-";
    private const string AclHeader = "x-amz-acl";
    private const string TaggingHeader = "x-amz-tagging";

    private static readonly string[] OfObjects =
    [
        "Cache-Control", "Content-Disposition", "Content-Encoding", "Content-Language", "Content-MD5", "Content-Type", "Expires", "If-Match", "If-None-Match",
    ];

    // These prove the form, or describe how other bodies are framed.
    private static readonly HashSet<string> Ignored = new(StringComparer.OrdinalIgnoreCase)
    {
        "x-amz-algorithm", "x-amz-credential", "x-amz-signature", "x-amz-security-token", "x-amz-content-sha256", "x-amz-decoded-content-length", "x-amz-trailer",
    };

    /// <summary>Replaces the headers by the fields.</summary>
    /// <exception cref="S3Exception">InvalidArgument, InvalidTag, MalformedXML, NotImplemented, RequestHeaderSectionTooLarge.</exception>
    public static void Apply(FormFields fields, IHeaderDictionary headers)
    {
        var meant = new HeaderDictionary();
        foreach (string field in fields.Names)
        {
            if (field.StartsWith(RequestHeaders.MinioPrefix, StringComparison.OrdinalIgnoreCase))
                throw S3Error.NotImplemented.With("ArgumentName", field, $"MinIO's form field {field} is not implemented.");
            if (HeaderOf(field) is not { } name || fields[field] is not { } text)
                continue;
            if (name == Routes.CopySource || name.StartsWith("x-amz-write-", StringComparison.Ordinal))
                throw S3Error.NotImplemented.With("ArgumentName", field, $"A form cannot have the field {field}: it uploads its own file, and nothing else.");
            string value = HeaderText.ToWire(text);
            HeaderText.Check(field, value);
            if (!meant.TryAdd(name, value))
                throw S3Error.InvalidArgument.With("ArgumentName", field, $"The form has two fields that mean {name}.");
        }

        HeaderSection.Check(meant, BytesMax);
        if (fields[FormFields.Tagging] is { } tagging && !meant.TryAdd(TaggingHeader, Tags(tagging)))
            throw S3Error.InvalidArgument.With("ArgumentName", FormFields.Tagging, $"The form has two fields that mean {TaggingHeader}.");
        foreach (string name in headers.Keys.Where(name => HeaderOf(name) is not null || Ignored.Contains(name)).ToArray())
            headers.Remove(name);
        foreach ((string name, var value) in meant)
            headers[name] = value;
    }

    private static string? HeaderOf(string field)
    {
        if (field.Equals(FormFields.Acl, StringComparison.OrdinalIgnoreCase))
            return AclHeader;
        if (field.StartsWith(AmzPrefix, StringComparison.OrdinalIgnoreCase))
            return Ignored.Contains(field) ? null : field.ToLowerInvariant();
        return Array.Find(OfObjects, name => name.Equals(field, StringComparison.OrdinalIgnoreCase));
    }

    // The field holds the same document as a PutObjectTagging request.
    private static string Tags(string document)
    {
        XmlNode root = XmlNode.Parse(System.Text.Encoding.UTF8.GetBytes(document), "Tagging");
        List<Pair> tags = Tagging.ReadDocument(root, Tagging.ObjectTagsMax);
        return string.Join('&', tags.Select(tag => $"{PercentCoding.Encode(tag.Name, keepSlash: false)}={PercentCoding.Encode(tag.Value, keepSlash: false)}"));
    }
}
