using Predastore.Http.Policies;

namespace Predastore.Http.Minio;

/// <summary>
/// A list of actions as MinIO reads it. For some requests MinIO checks another action than AWS, so the list must change to have
/// the same effect here. The tests in Predastore.Cluster.Tests/Permissions compare the result with a real MinIO.
/// </summary>
internal sealed class MinioActions
{
    private const string Get = "s3:GetObject", GetVersion = "s3:GetObjectVersion", DeleteVersion = "s3:DeleteObjectVersion";
    private const string List = "s3:ListBucket", ListVersions = "s3:ListBucketVersions";
    private const string VersionAttributes = "s3:GetObjectVersionAttributes";
    private const string ReadPolicy = "s3:GetBucketPolicy", WritePolicy = "s3:PutBucketPolicy";

    // MinIO has these actions too, but checks the second one.
    private static readonly Dictionary<string, string> Versions = new()
    {
        [GetVersion] = Get,
        [DeleteVersion] = "s3:DeleteObject",
        [ListVersions] = List,
        ["s3:GetObjectVersionTagging"] = "s3:GetObjectTagging",
        ["s3:PutObjectVersionTagging"] = "s3:PutObjectTagging",
        ["s3:DeleteObjectVersionTagging"] = "s3:DeleteObjectTagging",
    };

    // MinIO serves these requests to whoever may read the bucket policy.
    private static readonly string[] WithReadPolicy =
    [
        "s3:GetBucketAcl", "s3:GetObjectAcl", "s3:GetObjectVersionAcl", "s3:GetBucketLogging", "s3:GetAccelerateConfiguration",
        "s3:GetBucketRequestPayment",
    ];

    // MinIO has none of these actions. Those that can publish data need the right that does so in MinIO.
    private static readonly Dictionary<string, string> Guards = new (string Guard, string[] Actions)[]
    {
        (ReadPolicy,
            [.. WithReadPolicy, "s3:GetBucketWebsite", "s3:GetBucketPublicAccessBlock", "s3:GetBucketOwnershipControls"]),
        (WritePolicy,
        [
            "s3:PutBucketAcl", "s3:PutObjectAcl", "s3:PutObjectVersionAcl", "s3:PutBucketPublicAccessBlock",
            "s3:PutBucketOwnershipControls", "s3:PutBucketWebsite", "s3:DeleteBucketWebsite", "s3:PutBucketLogging",
        ]),
        ("s3:GetBucketTagging", ["s3:ListTagsForResource"]),
        ("s3:PutBucketTagging", ["s3:TagResource", "s3:UntagResource"]),

        // Here one action covers both PUT and DELETE.
        ("s3:DeleteBucketCors", ["s3:PutBucketCORS"]),
    }.SelectMany(row => row.Actions, (row, action) => (action, row.Guard)).ToDictionary();

    private readonly IReadOnlyList<string> _texts;
    private readonly PatternText[] _patterns;

    public MinioActions(IReadOnlyList<string> texts)
    {
        _texts = texts;
        _patterns = [.. texts.Select(text => PatternText.Parse(text.ToLowerInvariant(), variables: false, wildcards: true))];
    }

    /// <summary>The actions here whose names fit the list.</summary>
    public IEnumerable<S3Action> Matches => S3Actions.All.Where(action => Fits(action.InLowerCase));

    /// <summary>Requests for versions that a list of forbidden actions stops here, but did not stop in MinIO.</summary>
    /// <param name="isDeny">True in a Deny, false in the NotAction of an Allow.</param>
    public IEnumerable<string> ForbiddenOnlyHere(bool isDeny) => Versions
        .Where(pair => pair.Key == ListVersions
            ? Names(List) != Names(ListVersions)
            : Names(pair.Key) && !Names(pair.Value) && !(isDeny && pair.Key == DeleteVersion))
        .Select(pair => pair.Key);

    /// <summary>The same for the NotAction of a Deny.</summary>
    public IEnumerable<string> SparedOnlyThere() => Names(List) != Names(ListVersions) ? [ListVersions] : [];

    /// <summary>True for an action on the ACL of an object. MinIO checks the permission on its bucket.</summary>
    public static bool IsObjectAcl(S3Action action)
        => action.Resource == S3ResourceType.Object && Guards.ContainsKey(action.Name);

    /// <summary>True if the list names the action that MinIO checks in place of this one.</summary>
    public bool NamesGuardOf(S3Action action) => Guards.TryGetValue(action.Name, out string? guard) && Names(guard);

    /// <summary>True if the list spells out an action that MinIO rejects. It was written for this store, and stays.</summary>
    public bool SpellsOut(S3Action action) => Guards.ContainsKey(action.Name) && _texts.Contains(action.Name);

    /// <summary>True if a list of permitted actions permits this one.</summary>
    /// <param name="action">The action here.</param>
    /// <param name="isDeny">True in the NotAction of a Deny, false in an Allow.</param>
    public bool Permits(S3Action action, bool isDeny) => action.Name switch
    {
        // MinIO lists versions if either action is allowed, and a Deny cannot know which of them another statement allows.
        ListVersions => isDeny ? Names(List) && Names(ListVersions) : Names(List) || Names(ListVersions),
        DeleteVersion => Names(Versions[DeleteVersion]) && (!isDeny || Names(DeleteVersion)),
        VersionAttributes => Names(VersionAttributes) && Names(GetVersion),
        string name when Versions.TryGetValue(name, out string? instead) => Names(instead),
        string name when Guards.ContainsKey(name)
            => SpellsOut(action) || (NamesGuardOf(action) && (Names(name) || WithReadPolicy.Contains(name))),
        string name => Names(name),
    };

    /// <summary>True if a list of forbidden actions forbids this one. What it names itself stays forbidden.</summary>
    public bool Forbids(S3Action action)
        => Names(action.Name) || NamesGuardOf(action)
            || (Versions.TryGetValue(action.Name, out string? instead) && Names(instead));

    // In MinIO the exact name s3:GetObjectVersion also means s3:GetObject. A pattern that fits it does not.
    private bool Names(string action) => Fits(action.ToLowerInvariant()) || (action == Get && _texts.Contains(GetVersion));

    private bool Fits(string lowerCase) => Array.Exists(_patterns, pattern => pattern.Matches(lowerCase, null));
}
