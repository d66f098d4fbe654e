using System.Text;
using Predastore.Http.Policies;

namespace Predastore.Http.Tests.Policies;

/// <summary>Short ways to write policies, callers and requests.</summary>
internal static class PolicyCases
{
    public const string Home = "111122223333", Abroad = "444455556666", Bucket = "reports";

    public static PolicyPrincipal Bob { get; } = PolicyPrincipal.User(Home, "/", "bob", "AIDABOBBOBBOBBOBBOB22");

    public static PolicyPrincipal Session { get; } = PolicyPrincipal.RoleSession(Home, "/ci/", "builder", "AROABUILDERBUILDER222", "run-7");

    public static PolicyPrincipal Stranger { get; } = PolicyPrincipal.User(Abroad, "/", "eve", "AIDAEVEEVEEVEEVEEVE22");

    /// <summary>A policy with that text as its statements.</summary>
    public static PolicyDocument Document(PolicyKind kind, string statements, string version = "2012-10-17")
        => PolicyDocument.Parse(Encoding.UTF8.GetBytes($$"""{"Version": "{{version}}", "Statement": [{{statements}}]}"""), kind);

    public static Policy IdentityPolicy(string statements, string name = "identity") => Policy.Compile(Document(PolicyKind.Identity, statements), name);

    public static Policy OfBucket(string statements) => Policy.Compile(Document(PolicyKind.Bucket, statements), "bucket", Home);

    /// <summary>A statement of an identity's policy.</summary>
    public static string Statement(string effect, string action, string resource, string condition = "{}")
        => $$"""{"Effect": "{{effect}}", "Action": "{{action}}", "Resource": "{{resource}}", "Condition": {{condition}}}""";

    /// <summary>A statement of a bucket's policy about all of <see cref="Bucket"/>.</summary>
    public static string Shared(string effect, string principal, string action)
        => $$"""{"Effect": "{{effect}}", "Principal": {{principal}}, "Action": "{{action}}", "Resource": ["arn:aws:s3:::reports", "arn:aws:s3:::reports/*"]}""";

    public static AccessRequest Get(PolicyPrincipal principal, string key = "a/b.txt", RequestKeys? keys = null)
        => new(principal, "s3:GetObject", S3Arn.Object(Bucket, key), keys ?? new RequestKeys());

    /// <summary>True if a policy with that one condition allows a request with these keys.</summary>
    public static bool Holds(string condition, RequestKeys keys, PolicyPrincipal? principal = null, string version = "2012-10-17")
    {
        var policy = Policy.Compile(Document(PolicyKind.Identity, Statement("Allow", "s3:*", "*", condition), version), "one");
        return PolicyEngine.Decide(Get((principal ?? Bob) with { Policies = [policy] }, keys: keys), new AccessTarget { Owner = Home }).IsAllowed;
    }
}
