using System.IO.Enumeration;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using CsCheck;
using Predastore.Http.Minio;
using Predastore.Http.Policies;
using Predastore.Testing;
using Xunit.Abstractions;

namespace Predastore.Http.Tests.Minio;

/// <summary>Policies of MinIO mean the same here, or less where that is said.</summary>
public sealed class MinioPolicySpecs(ITestOutputHelper output)
{
    private const string Account = "111122223333";
    private static readonly PolicyPrincipal Bob = PolicyPrincipal.User(Account, "/", "bob", "AIDAEXAMPLEEXAMPLE222");
    private static readonly string[] Buckets = ["b", "bb", "x-logs", "bob"];
    private static readonly string[] Keys = ["a", "bob/a", "y-logs", "secret/x-logs", "a/"];

    private static readonly string[] Actions =
        ["s3:GetObject", "s3:DeleteObject", "s3:DeleteObjectVersion", "s3:ListBucket", "s3:ListBucketVersions", "s3:PutBucketPolicy", "s3:GetObjectTagging", "s3:Get*", "s3:*", "*", "admin:*"];

    private static readonly string[] Resources =
    [
        "*", "b", "b*", "b/*", "b/a*", "b/secret/*", "*/*", "*-logs", "*-logs/*", "?b/*", "${aws:username}/*",
        "b/${aws:userid}/*",
    ];

    private static readonly string[] Conditions =
    [
        """{"StringEquals": {"s3:prefix": ["a"]}}""", """{"StringNotEquals": {"s3:prefix": ["a"]}}""", """{"StringEquals": {"aws:userid": ["bob", "eve"]}}""",
        """{"StringNotEquals": {"aws:username": ["eve"]}}""", """{"StringEquals": {"aws:groups": ["dev"]}}""", """{"StringNotEquals": {"aws:groups": ["ops"]}}""", """{"StringEquals": {"jwt:sub": ["bob"]}}""",
    ];

    // What a request asks MinIO for, and what it asks this store for.
    private static readonly (string There, string Here, bool OnObject)[] Requests =
    [
        ("s3:GetObject", "s3:GetObject", true), ("s3:GetObject", "s3:GetObjectVersion", true), ("s3:GetObjectTagging", "s3:GetObjectVersionTagging", true),
        ("s3:DeleteObject", "s3:DeleteObject", true), ("s3:DeleteObject", "s3:DeleteObjectVersion", true),
        ("s3:ListBucket", "s3:ListBucket", false), ("s3:ListBucket", "s3:ListBucketVersions", false), ("s3:PutBucketPolicy", "s3:PutBucketPolicy", false),
    ];

    [Theory]
    [InlineData("Deny", """{"Null":{"s3:x-amz-server-side-encryption":[true]}}""", """["true"]""")]
    [InlineData("Deny", """{"Null":{"s3:prefix":false}}""", """["false"]""")]
    [InlineData("Allow", """{"NumericLessThanEquals":{"s3:max-keys":[1000]}}""", """["1000"]""")]
    public void Booleans_and_numbers_of_conditions_should_carry_over(string effect, string condition, string values)
    {
        var conversion = new MinioPolicy();
        string? text = conversion.Convert(JsonElement.Parse(
            $$"""{"Statement":[{"Effect":"{{effect}}","Action":"s3:*","Resource":"*","Condition":{{condition}} }]}"""));

        Assert.Empty(conversion.Losses);
        Assert.Contains(values, text, StringComparison.Ordinal);
    }

    [Fact]
    public void Wildcard_should_not_allow_reading_the_rewind_history()
    {
        string text = new MinioPolicy().Convert(
            JsonElement.Parse("""{"Statement":[{"Effect":"Allow","Action":"*","Resource":"*"}]}"""))!;

        Assert.Equal("s3:*", (string?)Assert.Single(JsonNode.Parse(text)!["Statement"]![0]!["Action"]!.AsArray()));
    }

    [Fact]
    public void Condition_on_a_key_that_never_has_a_value_should_be_told()
    {
        var conversion = new MinioPolicy();
        conversion.Convert(JsonElement.Parse(
            """{"Statement":[{"Effect":"Deny","Action":"s3:*","Resource":"*","Condition":{"StringEquals":{"jwt:sub":"bob"}}}]}"""));
        Assert.Matches("jwt:sub .* never has a value", Assert.Single(conversion.Losses));
    }

    [Theory]
    [InlineData("Deny", "Resource")]
    [InlineData("Allow", "NotResource")]
    public void Pattern_that_takes_a_right_from_buckets_only_here_should_be_told(string effect, string element)
    {
        var conversion = new MinioPolicy();
        conversion.Convert(JsonElement.Parse(
            $$"""{"Statement":[{"Effect":"{{effect}}","Action":"s3:PutBucketPolicy","{{element}}":"arn:aws:s3:::*-logs"}]}"""));

        Assert.Contains(conversion.Remarks, remark => remark.Contains("*-logs also matches buckets", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(-17947825, true)]
    [InlineData(2842, false)]
    public void Draw_that_has_failed_should_be_denied(int seed, bool isAllowedThere)
        => Assert.Equal((isAllowedThere, false), Compare(seed));

    [Fact]
    [Trait("Tier", "Full")]
    public void Policy_should_allow_what_it_allowed_and_never_more()
    {
        int samples = 0, allowed = 0, stricter = 0;
        Gen.Int.Seeded().Sample(
            seed =>
            {
                (bool expected, bool actual) = Compare(seed);
                Interlocked.Increment(ref samples);
                Interlocked.Add(ref allowed, expected ? 1 : 0);
                Interlocked.Add(ref stricter, actual != expected ? 1 : 0);
            },
            iter: 5_000);
        output.WriteLine($"{samples} cases, {allowed} allowed, {stricter} stricter here");
        Assert.True(allowed > samples / 20 && stricter > 0, "the cases say nothing");
    }

    [Theory]
    [InlineData("""{"Statement":[{"Effect":"Allow","Action":["s3:ListBucket"],"Resource":["arn:aws:s3:::b/*"]}]}""", "arn:aws:s3:::b\"", "")]
    [InlineData("""{"Statement":[{"Effect":"Allow","Action":["sts:*"]}]}""", "sts:*", "No effect in Predastore: sts:*")]
    [InlineData("""{"Statement":[{"Sid":"one two","Effect":"Allow","Action":["s3:*"],"Resource":["*"]},{"Sid":"one-two","Effect":"Allow","Action":["s3:*"],"Resource":["*"]}]}""", "onetwo", "")]
    [InlineData("""{"Statement":[{"Effect":"Deny","Action":["s3:*"],"Resource":["*"],"Condition":{"Other":{"a:b":["c"]}}}]}""", null,
        "Predastore does not support the condition key a:b. It denies without this condition")]
    [InlineData("""{"Statement":[{"Effect":"Deny","Action":["s3:*"],"Resource":["*"],"Condition":{"Other":{"s3:prefix":["c"]}}}]}""", "NothingIsAllowed", "There is no condition operator")]
    [InlineData("""{"Statement":[{"Effect":"Deny","Action":["s3:*"],"Resource":[7]}]}""", "NothingIsAllowed", "The policy denies everything until its document is replaced")]
    [InlineData("""{"Statement":[{"Effect":"Allow","Action":["s3:*"],"Resource":["b/*"]},{"Effect":"Allow","Action":["s3:GetObject"],"Resource":["arn:aws:s3:::b/*"]}]}""", "GetObject", "\"b/*\" is not a resource")]
    [InlineData("""["no", "policy"]""", "NothingIsAllowed", "It is not a policy")]
    public void What_cannot_be_said_should_be_told(string policy, string? part, string loss)
    {
        var conversion = new MinioPolicy();
        string text = conversion.Convert(JsonElement.Parse(policy)) ?? "";
        PolicyRules.CheckIdentityPolicy(PolicyDocument.Parse(Encoding.UTF8.GetBytes(text), PolicyKind.Identity));
        Assert.Contains(part ?? "", text, StringComparison.Ordinal);
        Assert.Contains(loss, string.Join("\n", conversion.Losses), StringComparison.Ordinal);
        Assert.Equal(loss.Length == 0, conversion.Losses.Count == 0);
    }

    [Theory]
    [InlineData("""{"Effect":"Allow","Principal":{"AWS":["*"]},"Action":["s3:GetObject"],"Resource":["arn:aws:s3:::b/*"]}""", "[\"s3:GetObject\"]", null)]
    [InlineData("""{"Effect":"Deny","Principal":"*","Action":["s3:GetObject"],"Resource":["arn:aws:s3:::b/*"]}""", "\"aws:PrincipalType\":[\"Anonymous\",\"Public\"]", "only unsigned requests")]
    [InlineData("""{"Effect":"Allow","Principal":{"AWS":["arn:aws:iam:::user/x"]},"Action":["s3:GetObject"],"Resource":["arn:aws:s3:::b/*"]}""", null, "MinIO ignores principals")]
    [InlineData("""{"Effect":"Allow","Principal":"*","Action":["s3:ListenNotification","s3:ListBucket"],"Resource":["arn:aws:s3:::b"]}""", "[\"s3:ListBucket\"]",
        "No effect in Predastore: s3:ListenNotification")]
    [InlineData("""{"Effect":"Allow","Principal":"*","Action":["s3:GetObject"],"Resource":["arn:aws:s3:::b/${aws:username}/*"]}""", "Anonymous", null)]
    [InlineData("""{"Effect":"Deny","Principal":"*","Action":["s3:GetObject"],"Resource":["arn:aws:s3:::other/*"]}""", null, "The policy is left out")]
    public void Bucket_policy_should_reach_unsigned_requests_as_before(string statement, string? part, string? loss)
    {
        var conversion = new MinioPolicy("b");
        string? text = conversion.Convert(JsonElement.Parse($$"""{"Version":"2012-10-17","Statement":[{{statement}}]}"""));
        if (part is null)
            Assert.Null(text);
        else
            Assert.Contains(part, text, StringComparison.Ordinal);
        Assert.Contains(loss ?? "", string.Join("\n", conversion.Losses), StringComparison.Ordinal);
        Assert.Equal(loss is null, conversion.Losses.Count == 0);
    }

    // Throws if a drawn policy allows more than in MinIO, or less without saying so.
    private static (bool There, bool Here) Compare(int seed)
    {
        var random = new Random(seed);
        JsonObject policy = new() { ["Version"] = "2012-10-17", ["Statement"] = new JsonArray([.. Enumerable.Range(0, random.Next(1, 4)).Select(_ => StatementOf(random))]) };
        string bucket = One(random, Buckets), key = One(random, Keys);
        (string there, string here, bool onObject) = One(random, Requests);
        string? prefix = there.StartsWith("s3:List", StringComparison.Ordinal) && random.Next(2) == 0 ? "a" : null;
        bool expected = IsAllowedThere(policy, there, here, $"{bucket}/{(onObject ? key : "")}", prefix);

        var conversion = new MinioPolicy();
        string? text = conversion.Convert(JsonSerializer.SerializeToElement(policy));
        Policy[] policies = text is null ? [] : [Policy.Compile(PolicyDocument.Parse(Encoding.UTF8.GetBytes(text), PolicyKind.Identity), "converted")];
        var keys = new RequestKeys();
        if (prefix is not null)
            keys.Set("s3:prefix", prefix);
        var request = new AccessRequest(Bob with { Policies = policies }, here, onObject ? S3Arn.Object(bucket, key) : S3Arn.Bucket(bucket), keys);
        bool actual = PolicyEngine.Decide(request, new AccessTarget { Owner = Account }).IsAllowed;
        bool mayBeStricter = conversion.Losses.Any(loss => !loss.Contains("No effect in "
            + "Predastore", StringComparison.Ordinal))
            || conversion.Remarks.Any();
        if (actual != expected && (actual || !mayBeStricter))
            throw new InvalidOperationException($"MinIO says {expected} to {here} on {request.Resource} (prefix {prefix}), and this store {actual}\n{policy}\n{text}\n{string.Join("\n", conversion.Losses)}");
        if (text is not null && MinioRepair.OfIdentity(text) is { } repair)
            throw new InvalidOperationException($"A new translation needs no repair\n{text}\n{repair.Text}");
        return (expected, actual);
    }

    private static T One<T>(Random random, T[] of) => of[random.Next(of.Length)];

    private static JsonObject StatementOf(Random random)
    {
        JsonArray Some(string[] of, string prefix = "") => new([.. Enumerable.Range(0, random.Next(1, 3)).Select(_ => One(random, of)).Distinct().Select(one => JsonValue.Create(one == "*" ? one : prefix + one))]);
        var statement = new JsonObject
        {
            ["Effect"] = random.Next(3) == 0 ? "Deny" : "Allow",
            [random.Next(8) == 0 ? "NotAction" : "Action"] = Some(Actions),
            [random.Next(8) == 0 ? "NotResource" : "Resource"] = Some(Resources, "arn:aws:s3:::"),
        };
        if (random.Next(3) == 0)
            statement["Condition"] = JsonNode.Parse(One(random, Conditions));
        return statement;
    }

    // The rules of MinIO, read literally: a bucket is its name with a slash, and whatever holds for an object holds for its versions.
    private static bool IsAllowedThere(JsonObject policy, string action, string here, string resource, string? prefix)
    {
        bool FitsResource(string pattern)
        {
            pattern = pattern.Replace("arn:aws:s3:::", "", StringComparison.Ordinal).Replace("${aws:username}", "bob", StringComparison.Ordinal).Replace("${aws:userid}", "bob", StringComparison.Ordinal);
            return FileSystemName.MatchesSimpleExpression(pattern, resource, ignoreCase: false) || pattern == resource.TrimEnd('/');
        }

        bool Holds(string operation, string key, JsonArray values)
        {
            string? value = key switch { "s3:prefix" => prefix, "aws:username" or "aws:userid" => "bob", "aws:groups" => "dev", _ => null };
            return (value is not null && values.Any(item => (string)item! == value)) == (operation == "StringEquals");
        }

        bool Names(JsonNode statement, string element, Func<string, bool> fits) => statement["Not" + element] is JsonArray others
            ? !others.Any(item => fits((string)item!))
            : statement[element]!.AsArray().Any(item => fits((string)item!));

        bool Any(string effect, string asked) => policy["Statement"]!.AsArray().Any(statement => (string)statement!["Effect"]! == effect
            && Names(statement, "Action", pattern => FileSystemName.MatchesSimpleExpression(pattern, asked, ignoreCase: false))
            && Names(statement, "Resource", FitsResource)
            && (statement["Condition"] is not JsonObject condition || condition.All(operation => operation.Value!.AsObject().All(key => Holds(operation.Key, key.Key, key.Value!.AsArray())))));

        bool May(string asked) => Any("Allow", asked) && !Any("Deny", asked);

        return here switch
        {
            "s3:ListBucketVersions" => May(here) || May(action),
            "s3:DeleteObjectVersion" => May(action) && !Any("Deny", here),
            _ => May(action),
        };
    }
}
