using Predastore.Http.Protocol;

namespace Predastore.Http.Auth;

/// <content>Forms of browsers, whose signature covers their policy.</content>
public sealed partial class Authenticator
{
    /// <summary>Authenticates a form. It does not check whether the form has expired, because the policy says that.</summary>
    /// <param name="form">Its signature.</param>
    /// <param name="caller">The key that the form names, if it is none of the accounts given.</param>
    /// <exception cref="S3Exception">The form is refused.</exception>
    internal AuthResult AuthenticateForm(FormSignature form, AccessKey? caller)
    {
        AccessKey? known = FindKey(form.KeyId, caller), key = known ?? UnknownKey;
        string expected;
        if (form.Scope is { } scope)
        {
            CheckScope(scope, scope.Date, anyRegion: false, S3Error.InvalidArgument);
            expected = SigV4.Sign(_signingKeys.Get(key, scope), form.Policy);
        }
        else
        {
            expected = SigV2.Sign(key.Secret, form.Policy);
        }

        return SigV4.FixedTimeEquals(expected, form.Signature) && known is not null
            ? new AuthResult { Mode = AuthMode.Form, Key = known, IsVersion2 = form.Scope is null }
            : throw Refusal(known, form.KeyId, form.Signature, form.Policy);
    }
}
