using System.Text;
using Google.Protobuf;

namespace Predastore.Actors.Metadata;

/// <summary>A public access block: which public access is ruled out.</summary>
public readonly record struct PublicAccess(bool BlocksAcls, bool IgnoresAcls, bool BlocksPolicy, bool RestrictsBuckets)
{
    /// <summary>The name of its document, in a bucket and in the settings of an account.</summary>
    public const string Document = "publicAccessBlock";

    /// <summary>All of it.</summary>
    public static readonly PublicAccess Blocked = new(true, true, true, true);

    /// <summary>What applies to a bucket on top of its own block. The gateway, replication and restores all ask here.</summary>
    /// <param name="bucket">The bucket.</param>
    /// <param name="settings">The block in the settings row with an id.</param>
    public static PublicAccess Inherited(BucketRow bucket, Func<string, PublicAccess> settings)
        => settings(bucket.Owner).Or(settings(StoreSettings.Id));

    /// <summary>The ids of the settings rows that <see cref="Inherited"/> asks for.</summary>
    public static IReadOnlyList<string> SettingsOf(BucketRow bucket)
    {
        List<string> ids = [];
        Inherited(bucket, id =>
        {
            ids.Add(id);
            return default;
        });
        return ids;
    }

    /// <summary>The block of a settings row; none without a row.</summary>
    public static PublicAccess Of(IdentityRow? settings) => settings is null ? default : Of(settings.Documents);

    /// <summary>What either of both rules out.</summary>
    public PublicAccess Or(PublicAccess other) => new(
        BlocksAcls || other.BlocksAcls, IgnoresAcls || other.IgnoresAcls, BlocksPolicy || other.BlocksPolicy,
        RestrictsBuckets || other.RestrictsBuckets);

    // The gateway stores the document in one fixed form, so the state machine depends on no XML parser.
    internal static PublicAccess Of(IDictionary<string, ByteString> documents)
    {
        if (!documents.TryGetValue(Document, out ByteString? stored))
            return default;
        string text = Encoding.UTF8.GetString(stored.Span);
        return Has("<PublicAccessBlockConfiguration")
            ? new(Is("BlockPublicAcls"), Is("IgnorePublicAcls"), Is("BlockPublicPolicy"), Is("RestrictPublicBuckets"))
            : Blocked;

        bool Has(string part) => text.Contains(part, StringComparison.Ordinal);
        bool Is(string name) => Has($"<{name}>") && !Has($"<{name}>false<");
    }
}
