using System.Text.Json.Nodes;

namespace Predastore.Http.Tests.Rights.Draws;

/// <summary>
/// Draws policies that are about the requests of <see cref="ObjectAttempts"/> often enough to allow some and deny some.
/// </summary>
internal sealed class DrawnPolicies(Random random)
{
    public const string ReadOnly = "arn:aws:iam::aws:policy/AmazonS3ReadOnlyAccess";
    public const string Administrator = "arn:aws:iam::aws:policy/AdministratorAccess";

    private static readonly string[] Wide = ["s3:*", "s3:*", "s3:Get*", "s3:Put*", "s3:Delete*", "s3:List*", "s3:*Object",
        "s3:*Bucket*"];

    private static readonly string[] Narrow =
    [
        "s3:GetObject", "s3:PutObject", "s3:DeleteObject", "s3:DeleteObjectVersion", "s3:ListBucket", "s3:GetObjectTagging",
        "s3:PutObjectTagging", "s3:PutObjectAcl", "s3:PutObjectRetention", "s3:PutObjectLegalHold", "s3:GetObjectLegalHold",
        "s3:BypassGovernanceRetention", "s3:PutBucketPolicy", "s3:PutBucketAcl", "s3:PutBucketVersioning", "s3:TagResource",
    ];

    private static readonly string[] Folders = ["*", "*", "*", "ben/*", "${aws:username}/*", "${aws:PrincipalTag/team}/*",
        "*/old"];

    // Operator, key, value, and actions that have the key; none for a key that all have.
    private static readonly (string Operator, string Key, string Value, string[] Actions)[] OfS3 =
    [
        ("StringEquals", "s3:ExistingObjectTag/class", "open", ["s3:GetObject", "s3:DeleteObject", "s3:PutObjectTagging"]),
        ("StringNotEquals", "s3:ExistingObjectTag/class", "open",
            ["s3:GetObjectVersion", "s3:DeleteObjectVersion", "s3:DeleteObject"]),
        ("StringEquals", "s3:RequestObjectTag/class", "open", ["s3:PutObject", "s3:PutObjectTagging"]),
        ("StringNotEquals", "s3:RequestObjectTag/class", "open", ["s3:PutObject", "s3:PutObjectTagging"]),
        ("ForAnyValue:StringEquals", "s3:RequestObjectTagKeys", "class", ["s3:PutObject", "s3:PutObjectTagging"]),
        ("StringEquals", "s3:object-lock-mode", "COMPLIANCE", ["s3:PutObject", "s3:PutObjectRetention"]),
        ("NumericLessThan", "s3:object-lock-remaining-retention-days", "10", ["s3:PutObject", "s3:PutObjectRetention"]),
        ("StringEquals", "s3:object-lock-legal-hold", "OFF", ["s3:PutObject", "s3:PutObjectLegalHold"]),
        ("StringNotEquals", "s3:x-amz-server-side-encryption", "AES256", ["s3:PutObject"]),
        ("Null", "s3:x-amz-server-side-encryption", "false", ["s3:PutObject"]),
        ("StringEquals", "s3:x-amz-acl", "public-read", ["s3:PutObject", "s3:PutObjectAcl", "s3:PutBucketAcl"]),
        ("StringLike", "s3:x-amz-copy-source", "*/ben/*", ["s3:PutObject"]),
        ("StringLike", "s3:prefix", "ben/*", ["s3:ListBucket", "s3:ListBucketVersions"]),
        ("StringLike", "s3:prefix", "${aws:username}/*", ["s3:ListBucket"]),
        ("Null", "s3:if-match", "true", ["s3:DeleteObject"]),
        ("Null", "s3:LocationConstraint", "true", ["s3:CreateBucket"]),
        ("StringEquals", "s3:BucketTag/class", "open", []),
        ("StringEquals", "s3:authType", "REST-QUERY-STRING", []),
    ];

    private static readonly (string Operator, string Key, string Value, string[] Actions)[] OfAll =
    [
        ("IpAddress", "aws:SourceIp", "127.0.0.0/8", []),
        ("IpAddress", "aws:SourceIp", "192.0.2.0/24", []),
        ("Bool", "aws:SecureTransport", "false", []),
        ("Bool", "aws:MultiFactorAuthPresent", "false", []),
        ("Null", "aws:TokenIssueTime", "false", []),
        ("StringEquals", "aws:PrincipalTag/team", "ben", []),
        ("StringEquals", "aws:RequestTag/class", "open", []),
        ("StringNotEqualsIfExists", "aws:PrincipalAccount", "111111111111", []),
    ];

    public T Of<T>(params T[] items) => items[random.Next(items.Length)];

    public bool Sometimes(int percent) => random.Next(100) < percent;

    /// <summary>A policy of a user, group, role, key or session, or a boundary.</summary>
    public string OfIdentity(int percentWide)
    {
        JsonObject[] drawn = [.. Enumerable.Range(0, random.Next(1, 3))
            .Select(_ => Sometimes(15) ? IamStatement() : Statement("draw-*"))];
        string everything = Sometimes(70) ? "*" : $"arn:aws:s3:::draw-*/{Of(Folders[3..])}";
        return Document(Sometimes(percentWide)
            ? [new() { ["Effect"] = "Allow", ["Action"] = "*", ["Resource"] = everything }, .. drawn]
            : drawn);
    }

    /// <summary>A policy of a bucket about these principals.</summary>
    public string OfBucket(string bucket, string[] principals) => Document([.. Enumerable.Range(0, random.Next(1, 4)).Select(_ =>
    {
        JsonObject statement = Statement(bucket, percentAllow: 70);
        bool spares = (string)statement["Effect"]! == "Deny" && Sometimes(15);
        statement[spares ? "NotPrincipal" : "Principal"] = new JsonObject { ["AWS"] = spares || Sometimes(60) ? Of(principals)
            : "*" };
        return statement;
    })]);

    private static string Document(JsonObject[] statements)
        => new JsonObject { ["Version"] = "2012-10-17", ["Statement"] = new JsonArray(statements) }.ToJsonString();

    private static JsonArray List(params string[] texts) => new([.. texts.Select(text => JsonValue.Create(text))]);

    private static JsonObject Condition(string operation, string key, string value)
        => new() { [operation] = new JsonObject { [key] = value } };

    private JsonObject Statement(string bucket, int percentAllow = 50)
    {
        var statement = new JsonObject
        {
            ["Effect"] = Sometimes(percentAllow) ? "Allow" : "Deny",
            ["Action"] = Sometimes(60) ? List(Of(Wide)) : List(Of(Narrow), Of(Narrow)),
            ["Resource"] = List($"arn:aws:s3:::{bucket.Replace("*", "??????", StringComparison.Ordinal)}",
                $"arn:aws:s3:::{bucket}/{Of(Folders)}"),
        };
        if (Sometimes(35))
            return statement;
        (string operation, string key, string value, string[] actions) = Sometimes(75) ? Of(OfS3) : Of(OfAll);
        statement["Condition"] = Condition(operation, key, value);
        if (actions.Length > 0)
            statement["Action"] = Sometimes(30) ? List("s3:*") : List(actions);
        return statement;
    }

    private JsonObject IamStatement()
    {
        var statement = new JsonObject
        {
            ["Effect"] = Of("Allow", "Deny"),
            ["Action"] = Of("iam:*", "iam:*", "iam:Attach*", "iam:List*", "sts:AssumeRole"),
            ["Resource"] = Of("*", "*", "arn:aws:iam::111111111111:user/*"),
        };
        (string operation, string key, string value, _) = Sometimes(50)
            ? ("StringEquals", "iam:PolicyARN", Administrator, [])
            : Of(OfAll);
        if (Sometimes(70))
            statement["Condition"] = Condition(operation, key, value);
        return statement;
    }
}
