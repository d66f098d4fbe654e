using Google.Protobuf;
using Predastore.Actors.Lifecycle;
using Predastore.Actors.Metadata;
using Predastore.Http.Policies;
using Predastore.Http.PolicyRows;

namespace Predastore.Http.Settings;

/// <summary>Everything that a bucket's documents say, ready to decide.</summary>
public sealed class BucketRules
{
    /// <summary>Name of the document that holds the bucket's policy.</summary>
    public const string PolicyDocument = BucketRow.PolicyDocument;

    /// <summary>Name of the document that is there if the policy may lock out the owner himself. Its content says nothing.</summary>
    public const string LockOutDocument = "policyLocksOutRoot";

    /// <summary>Name of the document that holds the ids of users and roles in the policy.</summary>
    public const string PrincipalsDocument = "policyPrincipals";

    /// <summary>Of a bucket without documents.</summary>
    public static readonly BucketRules None = new();

    // By the index of the setting.
    private object?[] _values = new object?[BucketSettings.All.Count];

    private BucketRules()
    {
    }

    /// <summary>The bucket's policy; null for none.</summary>
    public Policy? Policy { get; private init; }

    /// <summary>See <see cref="AccessTarget.LocksOutRoot"/>.</summary>
    public bool LocksOutRoot { get; private init; }

    /// <summary>Which public access the bucket or its account rules out.</summary>
    public PublicAccess PublicAccess => Of(BucketSettings.PublicAccessBlock);

    public ObjectOwnership Ownership => Of(BucketSettings.Ownership);

    /// <summary>When objects expire; null if they never do.</summary>
    public LifecycleRules? Lifecycle { get; private init; }

    /// <summary>How new objects are encrypted; null if the bucket has no such settings.</summary>
    public DefaultEncryption? Encryption => Of(BucketSettings.Encryption);

    /// <summary>Which pages of other origins may read answers; none if the bucket has no CORS settings.</summary>
    public IReadOnlyList<CorsRule> Cors => Of(BucketSettings.Cors) ?? [];

    /// <summary>How the bucket is served as a website; null if it is none.</summary>
    internal Website? Website => Of(BucketSettings.Website);

    /// <summary>How much all requests to the bucket may use together; null for no limit.</summary>
    public RequestLimits? Limits { get; private init; }

    /// <summary>Where the access log of the bucket goes; null if it has none.</summary>
    internal LogTarget? Logging => Of(BucketSettings.Logging);

    /// <summary>True if access control lists count for nothing.</summary>
    public bool HasNoLists => Ownership == ObjectOwnership.BucketOwnerEnforced;

    /// <summary>Reads the documents of a bucket. One that this program cannot read shuts out everybody, except that the owner can mend it.</summary>
    public static BucketRules Read(BucketRow bucket)
    {
        PolicyDocument? policy = bucket.Documents.TryGetValue(PolicyDocument, out ByteString? text) ? PolicyTexts.Read(text.Span, PolicyKind.Bucket) : null;
        return new BucketRules
        {
            Policy = policy is null ? null : Policy.Compile(policy, $"the policy of {bucket.Name}", bucket.Owner, PolicyPrincipals.ToMap(
                bucket.Documents.TryGetValue(PrincipalsDocument, out ByteString? ids) ? PrincipalIds.Parser.ParseFrom(ids) : null)),
            Lifecycle = LifecycleOf.Rules(bucket),
            LocksOutRoot = bucket.Documents.ContainsKey(LockOutDocument),
            Limits = LimitsOf.Find(bucket.Documents),
            _values = [.. BucketSettings.All.Select(setting => setting.ValueOf(bucket))],
        };
    }

    /// <summary>These rules where more public access is ruled out.</summary>
    public BucketRules With(PublicAccess blocked)
    {
        var rules = (BucketRules)MemberwiseClone();
        rules._values = [.. _values];
        rules._values[BucketSettings.PublicAccessBlock.Index] = PublicAccess.Or(blocked);
        return rules;
    }

    /// <summary>Account that owns an object of the bucket. What nobody uploaded is the bucket owner's.</summary>
    public string OwnerOf(BucketRow bucket, VersionRow version)
        => HasNoLists || version.Owner.Length == 0 ? bucket.Owner : version.Owner;

    /// <summary>The value of a setting; the default of its type while it is not set.</summary>
    internal T? Of<T>(StoredSetting<T> setting) => _values[setting.Index] is T value ? value : default;
}
