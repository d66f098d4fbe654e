using System.Text;
using Microsoft.AspNetCore.Http;
using Predastore.Actors.Metadata;
using Predastore.Http.Auth;
using Predastore.Http.Protocol;
using Predastore.Http.Requests;
using Predastore.Shards.Crypto;

namespace Predastore.Http.Replication;

/// <summary>
/// Authenticates a replication request. The key is read for every request, so revoking it takes effect at once.
/// </summary>
internal sealed class ReplicationCallers(Gate gate)
{
    private static readonly Account Nobody = new("", "", "");

    // It knows no key of the cluster file, so none of those is accepted, whatever its id looks like.
    private readonly Authenticator _authenticator = new(new FixedAccounts([]), gate.Region, gate.Time);

    /// <returns>The key, and the hash of the request that it has signed.</returns>
    /// <exception cref="S3Exception">AccessDenied for every unauthorized caller, whatever the reason.</exception>
    public async Task<(ReplicationKeyRow Key, byte[] Sha256)> FindAsync(
        HttpContext http, RawTarget target, Func<CancellationToken, Task> requireReady)
    {
        if (!HttpMethods.IsPost(http.Request.Method)
            || Authenticator.KeyNamed(target, http.Request.Headers) is not { } id || !ReplicationKeyRow.IsId(id))
            throw new S3Exception(S3Error.AccessDenied);
        await requireReady(http.RequestAborted);
        var query = new Query { ListLinkKeys = new ListLinkKeys { Id = id } };
        ReplicationKeyRow? row = gate.Store.FeatureLevel < Feature.Links
            ? null
            : (await gate.Store.QueryAsync(query, http.RequestAborted)).Links?.Keys.FirstOrDefault(key => key.Id == id);
        AccessKey? known = row is null
            ? null
            : new(id, Encoding.UTF8.GetString(gate.Masters.Unwrap(KeyPurpose.StoredSecret, row.Secret.Span)), Nobody);
        try
        {
            AuthResult auth = _authenticator.Authenticate(http.Request.Method, target, http.Request.Headers, caller: known);
            if (row is not null && auth is { Mode: AuthMode.Header, Payload: PayloadMode.Signed, PayloadSha256: { } sha256 })
                return (row, sha256);
        }
        catch (S3Exception error) when (error.Error.Code != S3Error.RequestTimeTooSkewed.Code)
        {
            // An unknown key and a wrong signature get the same response, so that probing reveals nothing.
        }

        throw new S3Exception(S3Error.AccessDenied);
    }
}
