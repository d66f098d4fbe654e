using Predastore.Actors.Metadata;
using Predastore.Http.Protocol;
using static Predastore.Http.Protocol.XmlShape;

namespace Predastore.Http.Settings;

/// <summary>The documents of public access blocks and ownership controls.</summary>
internal static class RightsDocuments
{
    public static readonly XmlShape PublicAccessShape = One(
        "PublicAccessBlockConfiguration", "BlockPublicAcls", "IgnorePublicAcls", "BlockPublicPolicy",
        "RestrictPublicBuckets");

    public static readonly XmlShape OwnershipShape = One("OwnershipControls", One("Rule", "ObjectOwnership"));

    /// <summary>Reads a PublicAccessBlockConfiguration. What it does not name is off.</summary>
    /// <exception cref="S3Exception">MalformedXML.</exception>
    public static PublicAccess ReadPublicAccess(byte[] document)
    {
        XmlNode root = XmlNode.Parse(document, PublicAccessShape);
        return new PublicAccess(Is("BlockPublicAcls"), Is("IgnorePublicAcls"), Is("BlockPublicPolicy"), Is("RestrictPublicBuckets"));

        bool Is(string name) => root.TextOf(name) is { } text
            && (bool.TryParse(text, out bool value) ? value : throw S3Error.MalformedXml.Because($"{name} must be true or false."));
    }

    /// <summary>Reads an OwnershipControls document, which has one rule.</summary>
    /// <exception cref="S3Exception">MalformedXML.</exception>
    public static ObjectOwnership ReadOwnership(byte[] document)
    {
        XmlNode root = XmlNode.Parse(document, OwnershipShape);
        return root.All("Rule").ToArray() is [XmlNode rule] && ParseOwnership(rule.TextOf("ObjectOwnership")) is { } ownership
            ? ownership
            : throw S3Error.MalformedXml.Because("OwnershipControls must have one Rule with an ObjectOwnership of BucketOwnerEnforced, BucketOwnerPreferred or ObjectWriter.");
    }

    /// <summary>Null for anything that is no ownership; case matters.</summary>
    public static ObjectOwnership? ParseOwnership(string? name) => name switch
    {
        nameof(ObjectOwnership.BucketOwnerEnforced) => ObjectOwnership.BucketOwnerEnforced,
        nameof(ObjectOwnership.BucketOwnerPreferred) => ObjectOwnership.BucketOwnerPreferred,
        nameof(ObjectOwnership.ObjectWriter) => ObjectOwnership.ObjectWriter,
        _ => null,
    };

    public static void Write(S3XmlWriter xml, PublicAccess access)
        => xml.Declaration().Root("PublicAccessBlockConfiguration")
            .Element("BlockPublicAcls", access.BlocksAcls).Element("IgnorePublicAcls", access.IgnoresAcls)
            .Element("BlockPublicPolicy", access.BlocksPolicy).Element("RestrictPublicBuckets", access.RestrictsBuckets).Close();

    public static void Write(S3XmlWriter xml, ObjectOwnership ownership)
        => xml.Declaration().Root("OwnershipControls").Open("Rule").Element("ObjectOwnership", ownership.ToString()).Close().Close();

    /// <summary>The document as it is stored.</summary>
    public static byte[] BytesOf(PublicAccess access) => S3XmlWriter.BytesOf(xml => Write(xml, access));

    /// <summary>The document as it is stored.</summary>
    public static byte[] BytesOf(ObjectOwnership ownership) => S3XmlWriter.BytesOf(xml => Write(xml, ownership));
}
