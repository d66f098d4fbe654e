using Predastore.Actors.Metadata;

namespace Predastore.Http.PolicyRows;

/// <summary>ARNs of identities. They are made from rows when somebody asks, and stored nowhere but in the text of policies.</summary>
internal static class Arns
{
    public const string BuiltInPolicy = "arn:aws:iam::aws:policy/";

    public static string Of(IdentityRow row) => Of(row.Kind, row.Account, row.Path, row.Kind == IdentityType.IdentityAccount ? row.Id : row.Name);

    public static string Of(IdentityType kind, string account, string path, string name) => kind switch
    {
        IdentityType.IdentityAccount => $"arn:aws:iam::{name}:root",
        IdentityType.IdentityProvider => $"arn:aws:iam::{account}:oidc-provider/{name}",
        _ => $"arn:aws:iam::{account}:{NameOf(kind)}{(path.Length > 0 ? path : "/")}{name}",
    };

    public static string NameOf(IdentityType kind) => kind switch
    {
        IdentityType.IdentityUser => "user",
        IdentityType.IdentityGroup => "group",
        IdentityType.IdentityRole => "role",
        IdentityType.IdentityPolicy => "policy",
        IdentityType.IdentityKey => "access-key",
        IdentityType.IdentityAccount => "account",
        IdentityType.IdentityEncryptionKey => "encryption key",
        _ => "oidc-provider",
    };

    /// <summary>Name and account of a user, role or policy that an ARN names; false for anything else.</summary>
    public static bool TryParse(string arn, out IdentityType kind, out string account, out string name)
    {
        (kind, account, name) = (IdentityType.IdentityNone, "", "");
        string[] parts = arn.Split(':', 6);
        if (parts is not ["arn", _, "iam", "", _, { } resource])
            return false;
        int slash = Math.Max(0, resource.IndexOf('/'));
        kind = resource[..slash] switch
        {
            "user" => IdentityType.IdentityUser,
            "group" => IdentityType.IdentityGroup,
            "role" => IdentityType.IdentityRole,
            "policy" => IdentityType.IdentityPolicy,
            _ => IdentityType.IdentityNone,
        };
        (account, name) = (parts[4], resource[(resource.LastIndexOf('/') + 1)..]);
        return kind != IdentityType.IdentityNone && name.Length > 0;
    }

    /// <summary>A name as the index of names holds it: names differ by more than case.</summary>
    public static string Fold(string name) => name.ToLowerInvariant();
}
