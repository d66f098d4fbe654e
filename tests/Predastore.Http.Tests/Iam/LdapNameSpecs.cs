using System.Text;
using CsCheck;
using Microsoft.Extensions.Time.Testing;
using Predastore.Actors.Metadata;
using Predastore.Http.Identity;
using Predastore.Http.Identity.Ldap;
using Predastore.Http.Protocol;
using Predastore.Testing;

namespace Predastore.Http.Tests.Iam;

public sealed class LdapNameSpecs
{
    private static readonly Gen<string> Values = Gen.String[Gen.Char["abAö ,+=\\\"#;<>*/()%sd\0\n"], 0, 5];

    [Theory]
    [InlineData(" CN = Jö\\2C R/D , OU=People,DC=x", "cn=J\\c3\\b6\\, R/D,ou=People,dc=x")]
    [InlineData("uid=b+CN=a,dc=x", "cn=a+uid=b,dc=x")]
    [InlineData("cn=\\#a\\  ", "cn=\\#a\\ ")]
    [InlineData("alice", null)]
    [InlineData("cn=a,", null)]
    [InlineData("cn=a\\", null)]
    [InlineData("cn=\\ff", null)]
    [InlineData("cn=#0401", null)]
    [InlineData("dc=a;dc=b", null)]
    public void DN_should_be_normalized(string text, string? normal) => Assert.Equal(normal, DistinguishedName.Normalize(text));

    [Fact]
    public void DNs_should_be_equal_exactly_if_their_values_are() => Gen.Select(Values, Values).Seeded().Sample(
        (a, b) =>
        {
            string folded = DistinguishedName.Fold($"cn={Hex(a)}+sn={Hex(b)},dc=x");
            Assert.Equal(folded, DistinguishedName.Fold($" SN = {Hex(b)} + Cn={Hex(a.ToUpperInvariant())} , DC=X"));
            Assert.Equal(
                a.Equals(b, StringComparison.OrdinalIgnoreCase),
                folded == DistinguishedName.Fold($"cn={Hex(b)}+sn={Hex(a)},dc=x"));
            Assert.DoesNotMatch(@"[\s/*\0]", folded);
            Assert.True(DistinguishedName.IsWithin(folded, "DC=x"));
            Assert.False(DistinguishedName.IsWithin($"cn={Hex(a + ",dc=x")}", "dc=x"));
        },
        iter: 500);

    [Fact]
    public void Filter_should_keep_its_structure_for_any_name() => Gen.Select(Values, Values).Seeded().Sample((login, dn) =>
    {
        string[] parts = LdapFilter.Fill("(a=%s)(b=%d)", login, dn).Split('(', ')', '*', '\0');
        Assert.Equal(
            ["", "a=" + login, "", "b=" + dn, ""], parts.Select(part => Uri.UnescapeDataString(part.Replace('\\', '%'))));
    });

    [Theory]
    [InlineData("alice", "/ldap/")]
    [InlineData("ldap:uid=alice", "/")]
    public void Directory_user_should_not_be_renamed(string name, string path) => Assert.Throws<IamError>(
        () => DirectoryNames.RequireUnedited(
            new IdentityRow { Name = name, Path = path, Directory = new() { Dn = "uid=alice" } }));

    [Fact]
    public void Password_in_a_URL_should_be_hidden()
        => Assert.Equal("/b?LDAPUsername=a&LDAPPassword=HIDDEN", SecretText.Hide("/b?LDAPUsername=a&LDAPPassword=secret"));

    [Fact]
    public void Throttle_should_cover_an_IPv6_network_and_allow_one_failure_in_each_interval()
    {
        var time = new FakeTimeProvider();
        var throttle = new SignInThrottle(2, TimeSpan.FromMinutes(1), time);
        string key = SignInThrottle.KeyOf("2001:db8::1");
        throttle.CountFailure(SignInThrottle.KeyOf("2001:db8::2"));
        for (int minute = 0; minute < 3; minute++)
        {
            Assert.False(throttle.IsBlocked(key));
            throttle.CountFailure(key);
            Assert.True(throttle.IsBlocked(key));
            time.Advance(TimeSpan.FromMinutes(1));
        }
    }

    private static string Hex(string value) => string.Concat(Encoding.UTF8.GetBytes(value).Select(one => $"\\{one:X2}"));
}
