using System.Collections.Frozen;
using System.Xml.Linq;
using Predastore.Actors.Metadata;
using Predastore.Http.Identity;

namespace Predastore.Http.Iam;

/// <summary>Carries a call out and answers the content of its result; empty for actions without one.</summary>
internal delegate Task<object?[]> IamAction(IamCall call);

/// <summary>All actions of the IAM API, by name.</summary>
internal static class IamActions
{
    // What AWS has besides and nobody can have here: clients ask before they delete a user or role.
    private static readonly (string Action, string List, string Of)[] Empty =
    [
        ("ListInstanceProfilesForRole", "InstanceProfiles", "RoleName"), ("ListMFADevices", "MFADevices", "UserName"),
        ("ListVirtualMFADevices", "VirtualMFADevices", ""), ("ListSSHPublicKeys", "SSHPublicKeys", "UserName"),
        ("ListSigningCertificates", "Certificates", "UserName"), ("ListServiceSpecificCredentials", "ServiceSpecificCredentials", "UserName"),
        ("ListAccountAliases", "AccountAliases", ""),
    ];

    public static readonly FrozenDictionary<string, IamAction> All = UserActions.All
        .Concat(KeyActions.All).Concat(GroupActions.All).Concat(PolicyActions.All).Concat(RoleActions.All).Concat(ProviderActions.All).Concat(Attachments.All)
        .Concat(Named.Tagging("User", call => call.FindAsync(IdentityType.IdentityUser, call.Needed("UserName"))))
        .Concat(Named.Tagging("Role", call => call.FindAsync(IdentityType.IdentityRole, call.Needed("RoleName"))))
        .Concat(Named.Tagging("Policy", PolicyActions.OwnAsync))
        .Concat(Empty.Select(one => KeyValuePair.Create<string, IamAction>(one.Action, call => EmptyAsync(call, one.List, one.Of))))
        .Append(KeyValuePair.Create<string, IamAction>("GetAccountSummary", SummaryAsync))
        .Append(KeyValuePair.Create<string, IamAction>("DeleteLoginProfile", NoLoginAsync))
        .Append(KeyValuePair.Create<string, IamAction>("GetLoginProfile", NoLoginAsync))
        .ToFrozenDictionary(StringComparer.Ordinal);

    private static async Task<object?[]> EmptyAsync(IamCall call, string list, string of)
    {
        if (of.Length == 0 || call[of] is not { } name)
            call.Require("*");
        else
            await call.FindAsync(of == "RoleName" ? IdentityType.IdentityRole : IdentityType.IdentityUser, name);
        return [IamXml.List(list, Array.Empty<string>(), item => item), IamXml.Flag("IsTruncated", false)];
    }

    private static async Task<object?[]> NoLoginAsync(IamCall call)
    {
        IdentityRow user = await call.FindAsync(IdentityType.IdentityUser, call.Needed("UserName"));
        throw IamError.NoSuchEntity($"Login Profile for User {user.Name}");
    }

    private static async Task<object?[]> SummaryAsync(IamCall call)
    {
        call.Require("*");
        var counts = new List<(string Name, int Count)>();
        foreach ((string name, IdentityType kind) in new[]
        {
            ("Users", IdentityType.IdentityUser), ("Groups", IdentityType.IdentityGroup), ("Roles", IdentityType.IdentityRole), ("Policies", IdentityType.IdentityPolicy),
        })
            counts.Add((name, (await call.ReferringAsync(kind, "")).Count));
        counts.AddRange([("AccessKeysPerUserQuota", KeyActions.KeysMax), ("UsersQuota", 5000), ("GroupsQuota", 300), ("GroupsPerUserQuota", 10)]);
        return [new XElement("SummaryMap", counts.Select(count => new XElement("entry", new XElement("key", count.Name), new XElement("value", count.Count))))];
    }
}
