using Google.Protobuf;
using Predastore.Actors.Lifecycle;
using Predastore.Actors.Metadata;
using Predastore.Http.Operations;
using Predastore.Http.Protocol;
using Predastore.Http.Requests;
using Predastore.Http.Settings;

namespace Predastore.Http.Admin.Imports;

/// <summary>Puts the document of a setting into a change of a bucket.</summary>
/// <returns>True if the bucket has the setting already.</returns>
/// <exception cref="S3Exception">The document is malformed, or asks for what this store lacks.</exception>
internal delegate bool BucketSetting(BucketRow bucket, byte[] document, UpdateBucket update);

/// <summary>The settings that buckets have here, by sub-resource.</summary>
internal static class BucketSettings
{
    public static readonly IReadOnlyDictionary<string, BucketSetting> All = new Dictionary<string, BucketSetting>
    {
        ["versioning"] = (bucket, document, update) =>
        {
            update.Versioning = XmlNode.ParseLoose(document, "VersioningConfiguration").TextOf("Status") switch
            {
                "Enabled" => Versioning.Enabled,
                "Suspended" => Versioning.Suspended,
                _ => throw new S3Exception(S3Error.IllegalVersioningConfiguration),
            };
            return update.Versioning == bucket.Versioning;
        },
        ["tagging"] = (bucket, document, update) =>
        {
            List<Pair> tags = Tagging.Read(XmlNode.Parse(document, "Tagging")["TagSet"] ?? throw new S3Exception(S3Error.MalformedXml), Tagging.BucketTagsMax);
            update.SetTags = true;
            update.Tags.AddRange(tags);
            return tags.ToHashSet().SetEquals(bucket.Tags);
        },
        ["object-lock"] = (bucket, document, update) =>
        {
            XmlNode root = XmlNode.Parse(document, "ObjectLockConfiguration");
            if (root.TextOf("ObjectLockEnabled") != "Enabled")
                throw new S3Exception(S3Error.MalformedXml);
            DefaultRetention? retention = root["Rule"]?["DefaultRetention"] is { } rule ? ObjectLockConfiguration.Read(rule) : null;
            (update.ObjectLock, update.Versioning, update.SetDefaultRetention, update.DefaultRetention) = (true, Versioning.Enabled, true, retention);
            return bucket.ObjectLock && Equals(retention, bucket.DefaultRetention);
        },
        ["encryption"] = (bucket, document, update) =>
        {
            DefaultEncryption.Check(document);
            return Put(bucket, update, BucketRules.EncryptionSettings, document);
        },
        ["notification"] = (_, _, _) => throw S3Error.NotImplemented.Because(
            "The export does not say where the targets are. Add them with 's3d admin events set', and set the notifications of the bucket again."),
        ["cors"] = (bucket, document, update) => Put(bucket, update, BucketRules.CorsSettings, CorsDocument.BytesOf(CorsDocument.Read(document))),
        ["lifecycle"] = (bucket, document, update) =>
        {
            LifecycleRules rules = LifecycleDocument.Read(document);
            byte[] kept = LifecycleDocument.WithIds(document, rules);
            update.PutDocuments[LifecycleOf.RulesDocument] = rules.ToByteString();
            return Put(bucket, update, BucketLifecycle.Document, kept);
        },
    };

    private static bool Put(BucketRow bucket, UpdateBucket update, string name, byte[] document)
    {
        update.PutDocuments[name] = ByteString.CopyFrom(document);
        return bucket.Documents.TryGetValue(name, out ByteString? old) && old.Span.SequenceEqual(document);
    }
}
