using System.Xml;
using Predastore.Actors.Events;
using Predastore.Actors.Metadata;
using Predastore.Http.Protocol;
using Predastore.Http.Requests;
using Predastore.Http.Requests.Rights;

namespace Predastore.Http.Operations;

/// <summary>
/// MinIO's extension <c>metadata=true</c> of listings: the headers and tags of each object that the caller may read.
/// </summary>
internal static class ListedMetadata
{
    public static bool IsWanted(S3Request request) => request.Target["metadata"] == "true";

    /// <summary>Writes them into the entry of an object, if the request asks for them.</summary>
    /// <param name="xml">Stands in the entry.</param>
    /// <param name="request">The listing.</param>
    /// <param name="version">The object.</param>
    /// <param name="versionId">Its id in a listing of versions, which needs the rights on versions; else "".</param>
    public static void Write(S3XmlWriter xml, S3Request request, VersionRow version, string versionId = "")
    {
        if (!IsWanted(request) || version.DeleteMarker)
            return;
        var on = new Subject(request.Row!, version.Key, version, versionId);
        string read = versionId.Length > 0 ? "s3:GetObjectVersion" : "s3:GetObject";
        // HEAD shows nothing of an object with a client's key to somebody who lacks that key.
        if (version.InnerSeal?.Kind != InnerSealKind.InnerSealCustomer && Access.May(request, on, read))
        {
            xml.Open("UserMetadata");
            foreach (EventHeader header in EventRows.HeadersOf(version.Attributes))
                xml.Element(
                    XmlConvert.EncodeLocalName(EventMessage.MinioSpelling(header.Name)), HeaderText.FromWire(header.Value));
            xml.Close();
        }

        if (version.Tags.Count > 0 && Access.May(request, on, read + "Tagging"))
            xml.Element("UserTags", string.Join('&', version.Tags.Select(tag => $"{Encode(tag.Name)}={Encode(tag.Value)}")));
    }

    private static string Encode(string text) => PercentCoding.Encode(text, keepSlash: false);
}
