using System.Collections.Frozen;
using Predastore.Actors.Lifecycle;
using Predastore.Actors.Metadata;
using Predastore.Http.Policies;
using Predastore.Http.Protocol;

namespace Predastore.Http.Settings;

/// <summary>
/// The only table of bucket settings. Routes, operations, rights, <see cref="BucketRules"/>, the levels of documents and the
/// import come from it. A new setting is a file with its reader, and a row here.
/// </summary>
public static class BucketSettings
{
    private static readonly List<BucketSetting> Rows = [];

    internal static readonly BucketSetting Versions = Add(new BucketSetting("versioning", "BucketVersioning", "BucketVersioning")
    {
        Feature = FeatureLevels.Min,
        Shape = VersioningDocument.Shape,
        Change = VersioningDocument.Change,
        Show = VersioningDocument.Show,
        CanDelete = false,
        Conflict = "An Object Lock configuration is present on this bucket, so the versioning state cannot be changed.",
        MinioFile = "versioning.xml",
    });

    internal static readonly BucketSetting ObjectLock = Add(
        new BucketSetting("object-lock", "ObjectLockConfiguration", "BucketObjectLockConfiguration")
        {
            Feature = FeatureLevels.Min,
            Shape = LockDocument.Shape,
            Missing = S3Error.ObjectLockConfigurationNotFound,
            Change = LockDocument.Change,
            Show = LockDocument.Show,
            CanDelete = false,
            NeedsDigest = true,
            Conflict = "Versioning must be 'Enabled' on the bucket to apply a Object Lock configuration",
            MinioFile = "object-lock.xml",
        });

    internal static readonly BucketSetting Tags = Add(new BucketSetting("tagging", "BucketTagging", "BucketTagging")
    {
        Feature = FeatureLevels.Min,
        Shape = DocumentShapes.All["Tagging"],
        Missing = S3Error.NoSuchTagSet,
        Change = Tagging.ChangeBucket,
        Show = bucket => bucket.Tags.Count == 0 ? null : xml => Tagging.Write(xml, bucket.Tags),
        Clear = update => update.SetTags = true,
        PutStatus = 204,
        MinioFile = "tagging.xml",
    });

    internal static readonly StoredSetting<DefaultEncryption> Encryption = Add(
        new StoredSetting<DefaultEncryption>("encryption", "BucketEncryption", "EncryptionConfiguration")
        {
            Feature = Feature.BucketSettings,
            Shape = DefaultEncryption.Shape,
            Missing = S3Error.NoSuchEncryptionConfiguration,
            Read = DefaultEncryption.Read,
            Check = (document, _) => XmlNode.Parse(document, DefaultEncryption.Shape),
            Unreadable = new DefaultEncryption(null, false, BlocksCustomerKeys: true) { HasDefault = true },
            MinioFile = "bucket-encryption.xml",
        });

    internal static readonly BucketSetting Notification = Add(
        new BucketSetting("notification", "BucketNotification", "BucketNotification")
        {
            Feature = Feature.Events,
            Shape = NotificationDocument.Shape,
            Change = NotificationDocument.RefuseImport,
            Show = bucket => xml => NotificationDocument.Write(xml, bucket.Notifications),
            CanDelete = false,
            MinioFile = "notification.xml",
        });

    internal static readonly BucketSetting Lifecycle = Add(
        new BucketSetting("lifecycle", "BucketLifecycleConfiguration", "LifecycleConfiguration")
        {
            Feature = Feature.Lifecycle,
            Document = LifecycleOf.ClientDocument,
            Shape = LifecycleDocument.Shape,
            Missing = S3Error.NoSuchLifecycleConfiguration,
            Change = LifecycleChange.Apply,
            Clear = update => update.DeleteDocuments.Add(LifecycleOf.RulesDocument),
            DeleteOperation = "DeleteBucketLifecycle",
            NeedsDigest = true,
            MinioFile = "lifecycle.xml",
        });

    internal static readonly StoredSetting<IReadOnlyList<CorsRule>> Cors = Add(
        new StoredSetting<IReadOnlyList<CorsRule>>("cors", "BucketCors", "BucketCORS")
        {
            Feature = Feature.BucketSettings,
            Shape = CorsDocument.Shape,
            Missing = S3Error.NoSuchCorsConfiguration,
            Read = CorsDocument.Read,
            Write = CorsDocument.Write,
            Unreadable = null,
            BytesMax = CorsDocument.BytesMax,
            MinioFile = "cors.xml",
        });

    internal static readonly StoredSetting<Website> Website = Add(
        new StoredSetting<Website>("website", "BucketWebsite", "BucketWebsite")
        {
            Feature = Feature.BucketSettings,
            Shape = WebsiteDocument.Shape,
            Missing = S3Error.NoSuchWebsiteConfiguration,
            Read = WebsiteDocument.Read,
            Check = WebsiteDocument.Check,
            Unreadable = null,
            DeleteAction = "s3:DeleteBucketWebsite",
        });

    internal static readonly StoredSetting<LogTarget> Logging = Add(
        new StoredSetting<LogTarget>("logging", "BucketLogging", "BucketLogging")
        {
            Feature = Feature.BucketSettings,
            Shape = LogTarget.Shape,
            Read = LogTarget.Read,
            Unreadable = null,
            CanDelete = false,
        });

    internal static readonly StoredSetting<PublicAccess> PublicAccessBlock = Add(
        new StoredSetting<PublicAccess>("publicAccessBlock", "PublicAccessBlock", "BucketPublicAccessBlock")
        {
            Feature = Feature.BucketSettings,
            Shape = RightsDocuments.PublicAccessShape,
            Missing = S3Error.NoSuchPublicAccessBlock,
            Read = RightsDocuments.ReadPublicAccess,
            Write = RightsDocuments.Write,
            Unreadable = PublicAccess.Blocked,
        });

    internal static readonly StoredSetting<ObjectOwnership> Ownership = Add(
        new StoredSetting<ObjectOwnership>("ownershipControls", "BucketOwnershipControls", "BucketOwnershipControls")
        {
            Feature = Feature.BucketSettings,
            Shape = RightsDocuments.OwnershipShape,
            Missing = S3Error.NoSuchOwnershipControls,
            Read = RightsDocuments.ReadOwnership,
            Write = RightsDocuments.Write,
            Unreadable = ObjectOwnership.BucketOwnerEnforced,
        });

    internal static readonly BucketSetting Policy = Add(new BucketSetting("policy", "BucketPolicy", "BucketPolicy")
    {
        Feature = Feature.BucketSettings,
        Document = BucketRules.PolicyDocument,
        Shape = null,
        Missing = S3Error.NoSuchBucketPolicy,
        DeleteAction = "s3:DeleteBucketPolicy",
    });

    internal static readonly BucketSetting Replication = Add(
        new BucketSetting("replication", "BucketReplication", "ReplicationConfiguration")
        {
            Feature = Feature.Links,
            Document = ReplicationDocument.Name,
            Shape = ReplicationDocument.Shape,
            Missing = S3Error.NoSuchReplicationConfiguration,
            Change = ReplicationDocument.RefuseImport,
            Show = ReplicationDocument.Show,
            Clear = update => update.Links = new BucketLinks(),
            MinioFile = "replication.xml",
        });

    /// <summary>The feature level of each document. A node proposes no document that has no level.</summary>
    public static IReadOnlyDictionary<string, uint> Levels
        => field ??= Rows.Where(row => row.Document.Length > 0).ToFrozenDictionary(row => row.Document, row => row.Feature);

    /// <summary>The actions that a policy can name: those of AWS, and those of settings that AWS does not have.</summary>
    internal static IReadOnlyList<S3Action> Actions => field ??=
    [
        .. S3Actions.All.UnionBy(
            Rows.SelectMany(row => row.Routes()).Select(route => new S3Action(route.Action!, S3ResourceType.Bucket, default)),
            action => action.Name),
    ];

    internal static IReadOnlyList<BucketSetting> All => Rows;

    /// <summary>The setting of a sub-resource; null if it is none.</summary>
    internal static BucketSetting? Find(string subresource) => Rows.Find(row => row.Subresource == subresource);

    private static T Add<T>(T row)
        where T : BucketSetting
    {
        row.Index = Rows.Count;
        Rows.Add(row);
        return row;
    }
}
