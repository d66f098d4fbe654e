using Predastore.Actors.Metadata;
using Predastore.Http.Policies;

namespace Predastore.Http.Iam;

/// <summary>Finds the claims in an identity policy that none of its holders can have.</summary>
internal static class IdleClaims
{
    /// <summary>A sentence for each.</summary>
    /// <param name="holder">Who gets the policy; null if it is only stored.</param>
    public static async Task<IEnumerable<string>> FindAsync(IamCall call, PolicyDocument document, IdentityRow? holder)
    {
        string[] claims = [.. document.Statements.SelectMany(statement => statement.Keys).Where(IdleConditions.IsClaim)
            .Select(key => key.ToString()).Distinct()];
        if (claims.Length == 0 || holder is { Kind: not IdentityType.IdentityRole })
            return claims.Select(claim => $"{claim} never has a value for {holder!.Name}, because only roles have claims");
        List<IdentityRow> providers = await call.ReferringAsync(IdentityType.IdentityProvider, "");
        return claims
            .Where(claim => !providers.Exists(one => claim.StartsWith(one.Name + ":", StringComparison.OrdinalIgnoreCase)))
            .Select(claim => $"{claim} has no value, because the account has no such OpenID Connect provider. "
                + "'s3d admin provider list' shows them");
    }
}
