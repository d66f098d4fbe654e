using System.Diagnostics;
using Predastore.Http.Policies;
using Predastore.Testing;

namespace Predastore.Http.Tests.Policies;

/// <summary>Wildcards and variables.</summary>
public sealed class PatternSpecs
{
    [Theory]
    [InlineData("", "", true)]
    [InlineData("", "a", false)]
    [InlineData("*", "", true)]
    [InlineData("*", "a/b", true)]
    [InlineData("a*", "a", true)]
    [InlineData("a*a", "a", false)]
    [InlineData("a**b", "ab", true)]
    [InlineData("*ab*ab", "ab", false)]
    [InlineData("*ab*ab", "abab", true)]
    [InlineData("*a?c*", "xxabcxx", true)]
    [InlineData("*a?c*", "xxacxx", false)]
    [InlineData("?", "", false)]
    [InlineData("?*?", "ab", true)]
    [InlineData("?*?", "a", false)]
    [InlineData("*a?a*?b", "aaaaxb", true)]
    [InlineData("A", "a", false)]
    [InlineData("0123456789abcdef?123456789abcdef*", "0123456789abcdefx123456789abcdef", true)]
    [InlineData("0123456789abcdef?123456789abcdef*", "0123456789abcdefx1234x6789abcdef", false)]
    public void Star_should_be_any_run_and_question_mark_one_character(string pattern, string text, bool expected)
    {
        PatternText parsed = PatternText.Parse(pattern, variables: true, wildcards: true);
        Assert.Equal(expected, parsed.Matches(text, PolicyCases.Get(PolicyCases.Bob)));
        Assert.Equal(expected, parsed.CanFit(text, isWhole: true));
    }

    [Theory]
    [InlineData("${aws:username}/*", "bob/x", true)]
    [InlineData("${AWS:UserName}/*", "bo/x", false)]
    [InlineData("${aws:PrincipalTag/team}/*", "*/x", true)]
    [InlineData("${aws:PrincipalTag/team}/*", "any/x", false)]
    [InlineData("${aws:PrincipalTag/none}*", "", false)]
    [InlineData("${aws:PrincipalTag/none, 'd,}'}*", "d,}x", true)]
    [InlineData("${aws:PrincipalTag/team, 'd'}", "d", false)]
    [InlineData("a${*}b${?}c${$}{d}", "a*b?c${d}", true)]
    [InlineData("a${*}b", "axb", false)]
    [InlineData("$a$", "$a$", true)]
    [InlineData("${aws:TagKeys}", "a", false)]
    public void Variable_should_be_replaced_by_plain_text(string pattern, string text, bool expected)
    {
        PolicyPrincipal bob = PolicyCases.Bob with { Tags = new Dictionary<string, string> { ["team"] = "*" } };
        AccessRequest request = PolicyCases.Get(bob, keys: new RequestKeys().Set("aws:TagKeys", "a", "b"));
        Assert.Equal(expected, PatternText.Parse(pattern, variables: true, wildcards: true).Matches(text, request));
    }

    [Fact]
    public void Variable_without_a_value_should_be_equal_to_nothing()
    {
        // So an Allow does not count, and a Deny for "not equal" does.
        RequestKeys tagged = new RequestKeys().Set("s3:ExistingObjectTag/team", "x");
        Assert.False(PolicyCases.Holds("""{"StringEquals": {"s3:ExistingObjectTag/team": "${aws:PrincipalTag/team}"}}""", tagged));
        Assert.True(PolicyCases.Holds("""{"StringNotEquals": {"s3:ExistingObjectTag/team": "${aws:PrincipalTag/team}"}}""", tagged));
        Assert.True(PolicyCases.Holds("""{"StringEquals": {"s3:ExistingObjectTag/team": "${aws:PrincipalTag/team, 'x'}"}}""", tagged));
    }

    [Fact]
    public void Variables_should_be_plain_text_in_policies_of_2008()
    {
        string condition = """{"StringEquals": {"s3:prefix": "${aws:username}"}}""";
        Assert.True(PolicyCases.Holds(condition, new RequestKeys().Set("s3:prefix", "bob")));
        Assert.False(PolicyCases.Holds(condition, new RequestKeys().Set("s3:prefix", "bob"), version: "2008-10-17"));
        Assert.True(PolicyCases.Holds(condition, new RequestKeys().Set("s3:prefix", "${aws:username}"), version: "2008-10-17"));
    }

    [Theory]
    [InlineData("*aaaaaaaaaaaaaaaaab")]
    [InlineData("*a?a?a?a?a?a?a?a?b")]
    [InlineData("a*a*a*a*a*a*a*a*a*b")]
    [Trait("Speed", "Goal")]
    public void No_pattern_should_be_slow(string piece)
    {
        // A policy as long as allowed and a key as long as allowed, made for each other. By trying out, this takes longer than the world is old.
        string text = S3Arn.Object("b", new string('a', 1024));
        PatternText pattern = PatternText.Parse(string.Concat(Enumerable.Repeat(piece, 40)), variables: true, wildcards: true);
        AccessRequest request = PolicyCases.Get(PolicyCases.Bob);
        long start = Stopwatch.GetTimestamp();
        for (int time = 0; time < 30; time++)
            Assert.False(pattern.Matches(text, request));
        Assert.InRange(Stopwatch.GetElapsedTime(start), TimeSpan.Zero, SpeedGoal.Limit(2));
    }
}
