using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Http.Protocol;
using static Predastore.Http.Protocol.XmlShape;

namespace Predastore.Http.Settings;

/// <summary>The versioning of a bucket. Once on it can be suspended, and never be off again.</summary>
internal static class VersioningDocument
{
    // The bucket has this empty document once a client has said that MFA delete is off. Terraform expects to read that back.
    private const string MfaDeleteOff = "mfaDeleteOff";

    // An SDK for Java writes MFADelete.
    public static readonly XmlShape Shape = One("VersioningConfiguration", "Status", "MfaDelete", "MFADelete",
        Foreign("ExcludedPrefixes",
            "Versioning applies to all keys of a bucket. Put the excluded keys into an unversioned bucket."),
        Foreign("ExcludeFolders", "Versioning applies to all keys of a bucket. Leave it out."));

    /// <exception cref="S3Exception">MalformedXML, IllegalVersioningConfigurationException, NotImplemented.</exception>
    public static void Change(SettingChange change)
    {
        // The import takes the status alone, and has told the administrator what stays behind.
        XmlNode root = change.IsImport ? XmlNode.ParseLoose(change.Body, Shape.Name) : XmlNode.Parse(change.Body, Shape);
        if (!change.IsImport && IsMfaDeleteOff(root) && change.Level >= Feature.MfaDeleteOff)
            change.Update.PutDocuments[MfaDeleteOff] = ByteString.Empty;
        change.Update.Versioning = root.TextOf("Status") switch
        {
            "Enabled" => Versioning.Enabled,
            "Suspended" => Versioning.Suspended,
            not null when !change.IsImport => throw new S3Exception(S3Error.MalformedXml),
            _ => throw new S3Exception(S3Error.IllegalVersioningConfiguration),
        };
    }

    public static Action<S3XmlWriter> Show(BucketRow bucket) => xml =>
    {
        xml.Declaration().Root(Shape.Name);
        if (bucket.Versioning != Versioning.Off)
            xml.Element("Status", bucket.Versioning == Versioning.Enabled ? "Enabled" : "Suspended");
        xml.Element("MfaDelete", bucket.Documents.ContainsKey(MfaDeleteOff) ? "Disabled" : null).Close();
    };

    private static bool IsMfaDeleteOff(XmlNode root)
    {
        string[] said = [.. root.All("MfaDelete").Concat(root.All("MFADelete")).Select(node => node.Text)];
        if (said.Contains("Enabled"))
            throw S3Error.NotImplemented.Because("MFA delete is not implemented.");
        if (said.Any(text => text is not ("Disabled" or "")))
            throw S3Error.MalformedXml.Because("MfaDelete must be Enabled or Disabled.");
        return said.Contains("Disabled");
    }
}
