namespace Predastore.Cluster.Tests.Permissions;

/// <summary>How a <see cref="PolicyCase"/> uses its action.</summary>
internal enum PolicyForm
{
    /// <summary>It allows the action.</summary>
    Only,

    /// <summary>It allows <c>s3:*</c>, and denies the action.</summary>
    Deny,

    /// <summary>It allows with <c>NotAction</c>.</summary>
    NotAction,

    /// <summary>It allows <c>s3:*</c>, and denies with <c>NotAction</c>.</summary>
    DenyOthers,
}

/// <summary>A policy of a user that both stores get.</summary>
/// <param name="Form">How it uses the actions.</param>
/// <param name="Actions">Names without <c>s3:</c>, with spaces between them.</param>
/// <param name="Scope">What follows the name of each bucket in the resources; null for all resources.</param>
/// <param name="Lead">What comes before the name.</param>
internal sealed record PolicyCase(PolicyForm Form, string Actions, string? Scope = null, string Lead = "")
{
    /// <summary>The S3 actions of MinIO. It refuses a policy with any other, so a typing error fails the test.</summary>
    private const string Known = """
        AbortMultipartUpload BypassGovernanceRetention CreateBucket DeleteBucket DeleteBucketCors DeleteBucketPolicy DeleteObject
        DeleteObjectTagging DeleteObjectVersion DeleteObjectVersionTagging ForceDeleteBucket GetBucketCors GetBucketLocation
        GetBucketNotification GetBucketObjectLockConfiguration GetBucketPolicy GetBucketPolicyStatus GetBucketTagging
        GetBucketVersioning GetEncryptionConfiguration GetLifecycleConfiguration GetObject GetObjectAttributes GetObjectLegalHold
        GetObjectRetention GetObjectTagging GetObjectVersion GetObjectVersionAttributes GetObjectVersionForReplication
        GetObjectVersionTagging GetReplicationConfiguration HeadBucket ListAllMyBuckets ListBucket ListBucketMultipartUploads
        ListBucketVersions ListMultipartUploadParts ListenBucketNotification ListenNotification PutBucketCors
        PutBucketNotification PutBucketObjectLockConfiguration PutBucketPolicy PutBucketTagging PutBucketVersioning
        PutEncryptionConfiguration PutLifecycleConfiguration PutObject PutObjectFanOut PutObjectLegalHold PutObjectRetention
        PutObjectTagging PutObjectVersionTagging PutReplicationConfiguration ReplicateDelete ReplicateObject ReplicateTags
        ResetBucketReplicationState RestoreObject
        """;

    private static readonly string[] Patterns =
        ["Get*", "Put*", "Delete*", "List*", "*Object", "PutObject*", "GetObjectV*", "*Policy"];

    private static readonly string[] Combinations =
        ["GetObject GetObjectAttributes", "GetObject GetObjectVersionAttributes", "GetObjectVersion GetObjectVersionAttributes"];

    public static IEnumerable<PolicyCase> All =>
    [
        .. from action in Known.Split([' ', '\n']).Concat(Patterns)
           from form in (PolicyForm[])[PolicyForm.Only, PolicyForm.Deny, PolicyForm.NotAction]
           select new PolicyCase(form, action),
        .. Combinations.Select(actions => new PolicyCase(PolicyForm.Only, actions)),
        .. ((string[])["GetObject", "GetObjectVersion", "DeleteObject", "DeleteObjectVersion", "PutObject*", "ListBucket"])
            .Select(action => new PolicyCase(PolicyForm.DenyOthers, action)),
        .. from scope in (string[])["", "/*", "/in/*"]
           from one in (PolicyCase[])[new(PolicyForm.Only, "*"), new(PolicyForm.Deny, "*"), new(PolicyForm.Deny, "*Policy")]
           select one with { Scope = scope },
        new(PolicyForm.Only, "*", Scope: "", Lead: "*"),
    ];

    /// <summary>The text, for the buckets of a <see cref="ProbeTarget"/>.</summary>
    public string TextFor(string name)
    {
        const string Everything = """{"Effect":"Allow","Action":["s3:*"],"Resource":["arn:aws:s3:::*"]},""";
        string[] resources = Scope is null ? ["*"] : [$"{name}-plain{Scope}", $"{name}-locked{Scope}", $"{name}-config{Scope}"];
        bool denies = Form is PolicyForm.Deny or PolicyForm.DenyOthers;
        string element = Form is PolicyForm.NotAction or PolicyForm.DenyOthers ? "NotAction" : "Action";
        return $$"""
            {"Version":"2012-10-17","Statement":[{{(denies ? Everything : "")}}{"Effect":"{{(denies ? "Deny" : "Allow")}}",
            "{{element}}":[{{string.Join(',', Actions.Split(' ').Select(action => $"\"s3:{action}\""))}}],
            "Resource":[{{string.Join(',', resources.Select(resource => $"\"arn:aws:s3:::{Lead}{resource}\""))}}]}]}
            """;
    }

    public override string ToString() => $"{Form} {Actions}{(Scope is null ? "" : $" on {Lead}BUCKET{Scope}")}";
}
