using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Http.Admin.Exposure;
using Predastore.Http.Settings;

namespace Predastore.Http.Admin.Rewind;

/// <summary>
/// The settings of an undeleted bucket or a clone. Whoever deleted a bucket may also have changed its settings. So those that
/// restrict are kept, and all others are dropped, including any that this class does not know.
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

    public static Dictionary<string, ByteString> Documents(BucketRow source, string name)
    {
        ByteString? policy = DenyPolicy.Of(source, name).Text;
        var documents = source.Documents
            .Where(document => Kept.Contains(document.Key) || (policy is not null && KeptWithPolicy.Contains(document.Key)))
            .ToDictionary();
        if (policy is not null)
            documents[BucketRules.PolicyDocument] = policy;
        return documents;
    }

    public static IEnumerable<string> Warnings(BucketRow source, string name, bool isClone)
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

        if (name != source.Name)
            yield return $"IAM policies that allow or deny access to {source.Name} by name do not apply to {name}.";
    }
}
