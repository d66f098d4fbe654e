using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Http.Admin.Exposure;
using Predastore.Http.Settings;
using Predastore.Shards;

namespace Predastore.Http.Admin.Rewind;

/// <summary>
/// The settings of an undeleted bucket or a clone. Whoever deleted a bucket may also have changed its settings. So those that
/// restrict are kept, and all others are dropped, including any that this class does not know, unless the administrator asks
/// to keep them.
/// </summary>
internal static class RestoredSettings
{
    private static readonly string[] Kept =
    [
        BucketSettings.Encryption.Document, BucketSettings.PublicAccessBlock.Document, BucketSettings.Ownership.Document,
        BucketRow.SlashesDocument, LimitsOf.Document, PublicAclSettings.FromMinio,
    ];

    private static readonly string[] KeptWithPolicy = [BucketRules.PrincipalsDocument, BucketRules.LockOutDocument];

    /// <summary>The name of the bucket that a restore creates; null for a restore in place.</summary>
    public static string? NewName(StartRestore start, RewindRow row) => (start.To, row.Deleted) switch
    {
        ("", null) => null,
        ("", _) => row.Name,
        _ => start.To,
    };

    /// <summary>Gives a restore its documents. Together they may exceed a log entry, so unchanged ones are only named.</summary>
    /// <exception cref="AdminException">They are too large below the feature level that names them.</exception>
    public static void AddTo(StartRestore start, BucketRow source, string name, uint level)
    {
        foreach ((string document, ByteString text) in Documents(source, name, start.KeepSettings))
        {
            if (level >= Feature.KeptDocuments && (start.KeepSettings || Kept.Contains(document)))
                start.KeptDocuments.Add(document);
            else
                start.Documents.Add(document, text);
        }

        if (level < Feature.KeptDocuments && start.CalculateSize() > CommandSize.DocumentBytesMax)
        {
            throw new AdminException(AdminFault.Refused, $"The settings of {source.Name} are too large to restore during an "
                + "upgrade, so nothing was changed. Run 's3d admin upgrade finish' first.");
        }
    }

    public static Dictionary<string, ByteString> Documents(BucketRow source, string name, bool keepsAll)
    {
        // The replication streams ended with the bucket.
        if (keepsAll)
            return source.Documents.Where(document => document.Key != BucketSettings.Replication.Document).ToDictionary();
        ByteString? policy = DenyPolicy.Of(source, name).Text;
        var documents = source.Documents
            .Where(document => Kept.Contains(document.Key) || (policy is not null && KeptWithPolicy.Contains(document.Key)))
            .ToDictionary();
        if (policy is not null)
            documents[BucketRules.PolicyDocument] = policy;
        return documents;
    }

    /// <summary>The settings of a deleted bucket, which no other command can show.</summary>
    public static IEnumerable<RewindBucketSetting> List(BucketRow source, string name, bool keepsAll)
    {
        Dictionary<string, ByteString> kept = Documents(source, name, keepsAll);
        foreach (BucketSetting setting in BucketSettings.All.Where(one => source.Documents.ContainsKey(one.Document)))
        {
            bool losesAllows = !keepsAll && setting == BucketSettings.Policy && DenyPolicy.Of(source, name).DropsAllows;
            yield return new(setting.Subresource, source.Documents[setting.Document].ToStringUtf8(),
                kept.ContainsKey(setting.Document) && !losesAllows);
        }

        if (source.Grants?.Items.Select(grant => $"{grant.Permission} for {grant.Account}{grant.Group}") is { } grants)
            yield return new("acl", string.Join(", ", grants), keepsAll);
        else if (source.Acl is not ("" or "private"))
            yield return new("acl", source.Acl, keepsAll);
        if (source.DefaultRetention is { } retention)
            yield return new("default retention", Text(retention), keepsAll);
        if (source.Quota is { Bytes: > 0 })
            yield return new("size quota", Plural.Count(source.Quota.Bytes, "byte"), keepsAll);
        if (source.Quota is { Objects: > 0 })
            yield return new("object quota", Plural.Count(source.Quota.Objects, "object"), keepsAll);
    }

    public static string Text(DefaultRetention retention)
        => (retention.Years > 0 ? Plural.Count(retention.Years, "year") : Plural.Count(retention.Days, "day"))
            + $" in {(retention.Mode == LockMode.LockCompliance ? "compliance" : "governance")} mode";

    public static IEnumerable<string> Warnings(BucketRow source, string name, bool isClone, bool keepsAll)
    {
        IEnumerable<string> warnings = keepsAll
            ? ["The bucket gets its last settings back, except notifications and replication. "
                + "Check them, because whoever deleted it may have changed them."]
            : Losses(source, name, isClone);
        return name == source.Name
            ? warnings
            : warnings.Append($"IAM policies that allow or deny access to {source.Name} by name do not apply to {name}.");
    }

    private static IEnumerable<string> Losses(BucketRow source, string name, bool isClone)
    {
        var policy = DenyPolicy.Of(source, name);
        string?[] dropped =
        [
            policy.DropsAllows ? "the Allow statements of the policy" : null,
            source is { Acl: not ("" or "private") } or { Grants: not null } ? "ACL" : null,
            source.Notifications is null ? null : "notifications",
            .. BucketSettings.All.Where(setting => setting != BucketSettings.Policy && !Kept.Contains(setting.Document)
                && source.Documents.ContainsKey(setting.Document)).Select(setting => setting.Subresource),
            isClone && source.ObjectLock ? "Object Lock" : null,
            source.DefaultRetention is null ? null : "default retention",
            source.Quota is null ? null : "quota",
        ];
        if (string.Join(", ", dropped.OfType<string>()) is { Length: > 0 } list)
            yield return $"Bucket {name} will be private, and will not have these settings: {list}.";
        if (!isClone)
            yield return "If the bucket had event notifications, they are not restored.";
        if (policy.Text is not null)
        {
            yield return "The Deny statements of the bucket policy are kept."
                + (policy.IsWidened ? " Those with a wildcard in the bucket name will apply to the whole bucket." : "")
                + (policy.HasOldCondition ? $" Their conditions still name {source.Name}, so they may deny less." : "");
        }
    }
}
