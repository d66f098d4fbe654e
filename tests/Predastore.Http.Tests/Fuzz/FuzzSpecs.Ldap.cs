using Predastore.Http.Identity.Ldap;
using Predastore.Http.Protocol;

namespace Predastore.Http.Tests.Fuzz;

/// <summary>Distinguished names.</summary>
public sealed partial class FuzzSpecs
{
    [Fact]
    public void DN_should_have_one_normal_form_or_be_refused() => Fuzz(
        Inputs(@"CN=J\C3\B6\, R+uid=j, OU=People,dc=x", ["\\", "\\ ", "\\ff", "\\00", ",", "+", "=", " ", "#", "\"", "ö", "/"]),
        text => text.Length,
        text =>
        {
            string normal = DistinguishedName.Normalize(text) ?? throw S3Error.InvalidArgument.Because("no DN");
            Assert.Equal(normal, DistinguishedName.Normalize(normal));
            Assert.Equal(normal, DistinguishedName.Normalize(DistinguishedName.ForArn(text)!));
        });
}
