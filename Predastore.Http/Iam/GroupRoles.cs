using System.Text.Json.Nodes;
using Predastore.Actors.Metadata;
using Predastore.Http.Identity;
using Predastore.Http.PolicyRows;

namespace Predastore.Http.Iam;

/// <summary>The role that the members of one group of an OpenID Connect provider may assume.</summary>
internal static class GroupRoles
{
    /// <summary>Tells these roles from those that somebody has made by hand, which are never changed here.</summary>
    private const string Path = "/openid/";

    private const int NameMax = 64;
    private const uint WorkingDaySeconds = 12 * 3600;

    /// <summary>The role of a call. It is new if there is none, and not written yet.</summary>
    /// <exception cref="IamError">The provider is missing, or the role is another's.</exception>
    public static async Task<IdentityRow> FindOrAddAsync(IamCall call)
    {
        (string name, string trust) = await ReadAsync(call);
        IdentityRow role = call.New(IdentityType.IdentityRole, name, Path);
        role.SessionSecondsMax = WorkingDaySeconds;
        await RoleActions.SetTrustAsync(call, role, trust);
        return await call.PeekAsync(IdentityType.IdentityRole, name) is not { } known ? role
            : known.Path == Path && PolicyTexts.AreSame(known.Document.Span, role.Document.Span) ? known
            : throw new IamError("EntityAlreadyExists", 409, $"The role {name} trusts another principal. "
                + "Choose another role with --role.");
    }

    /// <summary>The role of a call.</summary>
    /// <exception cref="IamError">There is none.</exception>
    public static async Task<IdentityRow> FindAsync(IamCall call)
    {
        IdentityRow role = await FindOrAddAsync(call);
        return role.Changed > 0 ? role : throw IamError.NoSuchEntity($"The role {role.Name} of this group");
    }

    private static async Task<(string Name, string Trust)> ReadAsync(IamCall call)
    {
        string url = call.Needed("Url").TrimEnd('/'), group = call.Needed("Group");
        string name = call["RoleName"] is null
            ? string.Concat(group.Trim('/').Select(one => IamCall.IsOfName(one) ? one : '-').Take(NameMax))
            : call.NeededName("RoleName");
        if (name.Length == 0 || group.Contains("${", StringComparison.Ordinal))
            throw IamError.Invalid("A group needs a name, without ${ in it.");
        call.Require(Arns.Of(IdentityType.IdentityRole, call.Account, Path, name));
        IdentityRow provider = await call.PeekAsync(IdentityType.IdentityProvider, url.Split("://")[^1])
            ?? throw new IamError(
                "NoSuchEntity", 404, $"The account has no provider {url}. Add it with 's3d admin provider add'.");
        var trust = new JsonObject
        {
            ["Version"] = "2012-10-17",
            ["Statement"] = new JsonObject
            {
                ["Effect"] = "Allow",
                ["Action"] = "sts:AssumeRoleWithWebIdentity",
                ["Principal"] = new JsonObject { ["Federated"] = Arns.Of(provider) },
                ["Condition"] = new JsonObject
                {
                    ["ForAnyValue:StringEquals"] = new JsonObject { [$"{provider.Name}:{call["Claim"] ?? "groups"}"] = group },
                },
            },
        };
        return (name, trust.ToJsonString());
    }
}
