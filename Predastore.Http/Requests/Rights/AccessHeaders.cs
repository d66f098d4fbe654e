using Predastore.Actors.Metadata;
using Predastore.Http.Identity;
using Predastore.Http.Protocol;

namespace Predastore.Http.Requests.Rights;

/// <summary>The access control list that a request asks for by header: a canned one, or grants, or neither.</summary>
/// <param name="Canned">"" for none.</param>
/// <param name="Grants">Null for none.</param>
internal readonly record struct WantedAccess(string Canned, GrantList? Grants)
{
    public bool IsGiven => Canned.Length > 0 || Grants is not null;
}

/// <summary><c>x-amz-acl</c> and <c>x-amz-grant-*</c>.</summary>
internal static class AccessHeaders
{
    private const string GrantPrefix = "x-amz-grant-";

    private static readonly (string Header, string Permission)[] GrantHeaders =
    [
        (GrantPrefix + "read", AccessLists.Read), (GrantPrefix + "write", AccessLists.Write),
        (GrantPrefix + "read-acp", AccessLists.ReadAcp), (GrantPrefix + "write-acp", AccessLists.WriteAcp),
        (GrantPrefix + "full-control", AccessLists.FullControl),
    ];

    /// <summary>True if the request asks for no list, or for the one that a new bucket has anyway.</summary>
    public static bool IsPrivate(S3Request request) => request.Header("x-amz-acl") is null or "private" && !HasGrants(request);

    /// <summary>Reads them.</summary>
    /// <exception cref="S3Exception">InvalidArgument, UnresolvableGrantByEmailAddress, or InvalidRequest for both kinds at once.</exception>
    public static WantedAccess Read(S3Request request)
    {
        GrantList? grants = null;
        foreach ((string header, string permission) in GrantHeaders)
        {
            if (request.Header(header) is not { } text)
                continue;
            grants ??= new GrantList();
            foreach (string grantee in text.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries))
                grants.Items.Add(Grantee(request.Gate.Identities, grantee, permission));
        }

        if (grants?.Items.Count > AccessDocuments.GrantsMax)
            throw S3Error.InvalidArgument.Because($"An access control list has at most {AccessDocuments.GrantsMax} grants.");
        if (request.Header("x-amz-acl") is not { } acl)
            return new WantedAccess("", grants);
        if (grants is not null)
            throw S3Error.InvalidRequest.Because("Specifying both Canned ACLs and Header Grants is not allowed");
        return AccessLists.Canned.Contains(acl)
            ? new WantedAccess(acl, null)
            : throw S3Error.InvalidArgument.With("ArgumentName", "x-amz-acl", $"{acl} is not a canned ACL.");
    }

    private static bool HasGrants(S3Request request)
        => Array.Exists(GrantHeaders, grant => request.Header(grant.Header) is not null);

    // id="...", uri="..." or emailAddress="..."; the quotes may be missing.
    private static Grant Grantee(Identities accounts, string text, string permission)
    {
        int at = text.IndexOf('=');
        string kind = at < 0 ? "" : text[..at].Trim();
        string value = at < 0 ? "" : text[(at + 1)..].Trim().Trim('"');
        return kind.ToLowerInvariant() switch
        {
            "id" => AccessDocuments.ById(accounts, value, permission),
            "emailaddress" => AccessDocuments.ByEmail(accounts, value, permission),
            "uri" => AccessDocuments.ByUri(value, permission),
            _ => throw S3Error.InvalidArgument.Because("A grantee is id=\"...\", uri=\"...\" or emailAddress=\"...\"."),
        };
    }
}
