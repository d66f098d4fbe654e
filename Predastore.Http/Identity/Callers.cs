using Microsoft.AspNetCore.Http;
using Predastore.Http.Auth;
using Predastore.Http.Protocol;

namespace Predastore.Http.Identity;

/// <summary>Finds out who sends a request: the keys of the cluster file are at hand, all others are asked for.</summary>
public sealed class Callers(Identities identities, Authenticator authenticator)
{
    /// <summary>Authenticates a request by its headers or its query.</summary>
    /// <exception cref="S3Exception">The request is refused.</exception>
    public Task<AuthResult> AuthenticateAsync(HttpContext http, RawTarget target, ResourceName name)
    {
        IHeaderDictionary headers = http.Request.Headers;
        return AuthenticateAsync(
            identities.FindCallerAsync(target, headers, http.RequestAborted),
            caller => authenticator.AuthenticateS3(
                http.Request.Method, target, headers, anyRegion: name.Bucket.Length == 0, hostBucket: name.VirtualHost ? name.Bucket : "", caller),
            http.RequestAborted);
    }

    /// <summary>Authenticates a form.</summary>
    /// <exception cref="S3Exception">The form is refused.</exception>
    internal Task<AuthResult> AuthenticateAsync(FormSignature form, CancellationToken cancel) => AuthenticateAsync(
        identities.FindCallerAsync(form.KeyId, form.Token, cancel), caller => authenticator.AuthenticateForm(form, caller), cancel);

    private async Task<AuthResult> AuthenticateAsync(
        ValueTask<AccessKey?> finding, Func<AccessKey?, AuthResult> authenticate, CancellationToken cancel)
    {
        AccessKey? known = await finding;
        try
        {
            return authenticate(known);
        }
        catch (S3Exception error) when (known is not null && error.Error.Code == S3Error.SignatureDoesNotMatch.Code)
        {
            // The key may have been deleted and made again with another secret.
            AccessKey? now = await identities.ReadAgainAsync(known, cancel);
            if (now?.Secret == known.Secret)
                throw;
            return authenticate(now);
        }
    }
}
