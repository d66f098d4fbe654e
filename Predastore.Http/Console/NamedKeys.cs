using Microsoft.AspNetCore.Http;
using Predastore.Actors.Metadata;
using Predastore.Http.Auth;
using Predastore.Http.Iam;
using Predastore.Http.Identity;
using Predastore.Http.PolicyRows;
using Predastore.Http.Protocol;
using Predastore.Http.Requests;

namespace Predastore.Http.Console;

/// <summary>
/// Lets people sign in with their name. The page signs one request with the name in place of the access key, and learns which key
/// of that user has the secret. So the secret is still never sent. Only generated keys are tried: a secret that somebody has
/// chosen may be weak, and a name is easier to guess than its access key.
/// </summary>
internal static class NamedKeys
{
    private const int SearchesMax = 16, NameLengthMax = 128;

    private static int s_searches;

    /// <summary>The ID of the key that has signed a request as <c>NAME</c> or <c>ACCOUNT:NAME</c>.</summary>
    /// <exception cref="S3Exception">An unknown user and a wrong secret get the same error.</exception>
    public static async Task<string> FindAsync(Gate gate, HttpContext http, RawTarget target, byte[] body)
    {
        string name = Authenticator.KeyNamed(target, http.Request.Headers) ?? "";
        try
        {
            // Nobody has authenticated yet.
            if (Interlocked.Increment(ref s_searches) > SearchesMax)
                throw S3Error.SlowDown.Because("Too many sign-ins are in progress. Try again.");
            return Array.Find(await KeysAsync(gate, name, http.RequestAborted), HasSigned)?.Id
                ?? throw S3Error.InvalidAccessKeyId.Because("No user with this name has an active key with this secret.");
        }
        finally
        {
            Interlocked.Decrement(ref s_searches);
        }

        bool HasSigned(AccessKey? key)
        {
            try
            {
                // A key with a generated ID may have got a chosen secret.
                return key is { Secret.Length: >= KeyActions.SecretCharacters } && gate.Authenticator.AuthenticateApi(
                    "s3", http.Request.Method, target, http.Request.Headers, body, key with { Id = name }).Secret == key.Secret;
            }
            catch (S3Exception error) when (error.Error.Code != S3Error.RequestTimeTooSkewed.Code)
            {
                // Any other error would tell that the user exists. The clock is checked after the signature.
                return false;
            }
        }
    }

    private static async Task<AccessKey?[]> KeysAsync(Gate gate, string name, CancellationToken cancel)
    {
        if (name.Length is 0 or > NameLengthMax || gate.Store.FeatureLevel < Feature.Identities)
            return [];
        string[] parts = name.Split(':', 2);
        IEnumerable<string> accounts = parts.Length == 2 ? [parts[0]] : gate.Identities.File.Accounts.Select(one => one.Id);
        var users = new FindIdentities
        {
            Names =
            {
                accounts.Select(account => new IdentityName
                {
                    Kind = IdentityType.IdentityUser, Account = account, Folded = Arns.Fold(parts[^1]),
                }),
            },
        };
        List<string> ids = [];
        foreach (IdentityRow user in (await gate.Store.FindIdentitiesAsync(users, cancel)).Where(row => row.Id.Length > 0))
            ids.AddRange(await gate.Store.KeysOfAsync(user, cancel).Select(key => key.Id).ToListAsync(cancel));
        return await Task.WhenAll(
            ids.Where(id => OwnKeys.GeneratedId().IsMatch(id)).Select(id => gate.Identities.ReadAsync(id, cancel)));
    }
}
