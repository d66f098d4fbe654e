using CsCheck;
using Predastore.Http.Policies;
using Predastore.Testing;

namespace Predastore.Http.Tests.Policies;

/// <summary>A right that is asked for on all keys with a prefix.</summary>
public sealed class PrefixRightsSpecs
{
    private const string Objects = "arn:aws:s3:::reports/";

    [Theory]
    [InlineData("Resource", "*", "", true)]
    [InlineData("Resource", "a/*", "a/b", true)]
    [InlineData("Resource", "a/*", "a", false)]
    [InlineData("Resource", "a/", "a/", false)]
    [InlineData("Resource", "a/?", "a/b", false)]
    [InlineData("Resource", "${aws:username}/*", "bob/", true)]
    [InlineData("NotResource", "a/*", "b", true)]
    [InlineData("NotResource", "a/b/*", "a/", false)]
    public void Allow_should_count_if_it_fits_every_key(string element, string pattern, string prefix, bool allowed)
        => Assert.Equal(allowed, May(Bob(Statement("Allow", element, pattern)), prefix, isPrefix: true));

    [Theory]
    [InlineData("Resource", "a/secret/*", "a/", false)]
    [InlineData("Resource", "a/secret", "a/", false)]
    [InlineData("Resource", "*.key", "a/", false)]
    [InlineData("Resource", "a/secret/*", "a/open/", true)]
    [InlineData("Resource", "a", "a/", true)]
    [InlineData("Resource", "${aws:username}/*", "ann/", true)]
    [InlineData("Resource", "${s3:ExistingObjectTag/owner}/*", "ann/", false)]
    [InlineData("NotResource", "a/*", "a/b", true)]
    [InlineData("NotResource", "a/*", "", false)]
    public void Deny_should_count_if_it_can_fit_one_key(string element, string pattern, string prefix, bool allowed)
        => Assert.Equal(
            allowed, May(Bob(Statement("Allow", "Resource", "*"), Statement("Deny", element, pattern)), prefix, isPrefix: true));

    [Fact]
    public void Prefix_should_be_allowed_only_if_each_of_its_keys_is()
    {
        string[] pieces = ["a", "b", "a", "b", "*", "?", "${aws:username}", "${aws:PrincipalTag/none}"];
        string[] ends = ["", "a", "b", "aa", "ab", "ba", "bb", "bob", "ob", "abob", "aab", "x"];
        int allowed = 0;
        Gen.Int.Seeded().Sample(
            seed =>
            {
                var random = new Random(seed);
                PolicyPrincipal bob = Bob([.. Enumerable.Range(0, random.Next(1, 5)).Select(at => Statement(
                    at % 2 == 0 ? "Allow" : "Deny", random.Next(4) == 0 ? "NotResource" : "Resource",
                    string.Concat(random.GetItems(pieces, random.Next(4))) + (random.Next(2) == 0 ? "*" : "")))]);
                string prefix = ends[random.Next(ends.Length)];
                if (!May(bob, prefix, isPrefix: true))
                    return;
                Interlocked.Increment(ref allowed);
                Assert.All(ends, end => Assert.True(May(bob, prefix + end, isPrefix: false), prefix + end));
            },
            iter: 3000);
        Assert.InRange(allowed, 200, 2800);
    }

    private static string Statement(string effect, string element, string pattern)
        => $$"""{"Effect": "{{effect}}", "Action": "s3:*", "{{element}}": "{{Objects}}{{pattern}}"}""";

    private static PolicyPrincipal Bob(params string[] statements)
        => PolicyCases.Bob with { Policies = [PolicyCases.IdentityPolicy(string.Join(", ", statements))] };

    private static bool May(PolicyPrincipal caller, string key, bool isPrefix) => PolicyEngine.Decide(
        new AccessRequest(caller, "s3:GetObject", Objects + key, new RequestKeys()) { IsPrefix = isPrefix },
        new AccessTarget { Owner = PolicyCases.Home }).IsAllowed;
}
