using Predastore.Http.Protocol;
using static Predastore.Http.Protocol.XmlShape;

namespace Predastore.Http.Settings;

/// <summary>What the encryption settings of a bucket say.</summary>
/// <param name="KeyId">Key of the keyring that seals new objects, as the settings name it; null if only the cluster's keys do.</param>
/// <param name="HasBucketKey">Value of BucketKeyEnabled.</param>
/// <param name="BlocksCustomerKeys">True to refuse new objects under keys of clients.</param>
public sealed record DefaultEncryption(string? KeyId, bool HasBucketKey, bool BlocksCustomerKeys)
{
    internal static readonly XmlShape Shape = One("ServerSideEncryptionConfiguration", One(
        "Rule", One("ApplyServerSideEncryptionByDefault", "SSEAlgorithm", "KMSMasterKeyID"), "BucketKeyEnabled",
        One("BlockedEncryptionTypes", "EncryptionType")));

    /// <summary>True if the settings name a default encryption, and do not only block SSE-C.</summary>
    public bool HasDefault { get; init; }

    /// <summary>Reads a stored document.</summary>
    /// <exception cref="S3Exception">MalformedXML, InvalidArgument, NotImplemented.</exception>
    public static DefaultEncryption Read(byte[] document) => Read(XmlNode.ParseLoose(document, Shape.Name));

    private static DefaultEncryption Read(XmlNode root)
    {
        XmlNode? rule = root.All("Rule").ToArray() is [XmlNode only] ? only : null;
        (XmlNode? apply, XmlNode? blocked) = (rule?["ApplyServerSideEncryptionByDefault"], rule?["BlockedEncryptionTypes"]);
        if (apply is null && blocked is null)
        {
            throw S3Error.MalformedXml.Because(
                "ServerSideEncryptionConfiguration must have one Rule with ApplyServerSideEncryptionByDefault or BlockedEncryptionTypes.");
        }

        bool hasBucketKey = rule!.TextOf("BucketKeyEnabled") switch
        {
            null or "false" => false,
            "true" => true,
            _ => throw S3Error.MalformedXml.Because("BucketKeyEnabled must be true or false."),
        };
        return new DefaultEncryption(apply is null ? null : KeyOf(apply), hasBucketKey, blocked is not null && Blocks(blocked))
        {
            HasDefault = apply is not null,
        };
    }

    private static string? KeyOf(XmlNode apply)
    {
        string? key = apply.TextOf("KMSMasterKeyID");
        return apply.TextOf("SSEAlgorithm") switch
        {
            "AES256" when key is null => null,
            "AES256" => throw S3Error.InvalidArgument.With(
                "ArgumentName", "KMSMasterKeyID", "a KMSMasterKeyID is not applicable if the default sse algorithm is not aws:kms"),
            "aws:kms" => string.IsNullOrEmpty(key) ? KeyName.Default : KeyName.Checked(key),
            "aws:kms:dsse" => throw S3Error.NotImplemented.Because("Encryption with aws:kms:dsse is not implemented. Use aws:kms."),
            _ => throw S3Error.MalformedXml.Because("SSEAlgorithm must be AES256 or aws:kms."),
        };
    }

    private static bool Blocks(XmlNode types) => types.All("EncryptionType").Select(type => type.Text).ToArray() switch
    {
        ["SSE-C"] => true,
        ["NONE"] => false,
        _ => throw S3Error.MalformedXml.Because("BlockedEncryptionTypes must have one EncryptionType, which is SSE-C or NONE."),
    };
}
