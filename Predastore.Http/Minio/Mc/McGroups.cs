using System.Text.Json.Nodes;
using Predastore.Actors.Metadata;
using Predastore.Http.Iam;
using Predastore.Http.Identity;
using Predastore.Http.Identity.Ldap;

namespace Predastore.Http.Minio.Mc;

/// <summary><c>mc admin group</c>.</summary>
internal static class McGroups
{
    private const int NameMax = 128;

    public static readonly (string Route, McAction Action)[] All =
    [
        ("GET groups", new("ListGroups", ListAsync)),
        ("GET group", new("GetGroup", InfoAsync)),
        ("PUT update-group-members", new("UpdateGroup", UpdateAsync)),
        ("PUT set-group-status", new("SetGroupStatus", SetStatusAsync)),
    ];

    /// <exception cref="IamError">There is no such group.</exception>
    public static async Task<IdentityRow> FindAsync(IamCall call, string name)
    {
        call.Target = $"group {name}";
        IdentityRow? group = await call.PeekAsync(IdentityType.IdentityGroup, name)
            ?? await McDirectory.PeekAsync(call, IdentityType.IdentityGroup, name);
        return group ?? throw new IamError(
            "XMinioAdminNoSuchGroup", 404, $"The specified group does not exist: {name}. Create it with 'mc admin group add'.");
    }

    private static async Task<JsonNode?> ListAsync(IamCall call, McCall asked)
    {
        return McCall.List((await call.ReferringAsync(IdentityType.IdentityGroup, "")).Select(McDirectory.NameOf));
    }

    private static async Task<JsonNode?> InfoAsync(IamCall call, McCall asked)
    {
        IdentityRow group = await FindAsync(call, asked.Parameter("group"));
        List<IdentityRow> members = await call.ReferringAsync(IdentityType.IdentityUser, group.Id);
        return new JsonObject
        {
            ["name"] = McDirectory.NameOf(group),
            ["status"] = group.Inactive ? "disabled" : "enabled",
            ["members"] = McCall.List(members.Select(McDirectory.NameOf)),
            ["policy"] = string.Join(',', (await McPolicyEntities.NamesAsync(call, [group]))[group.Id]),
        };
    }

    // Adding members creates a missing group. Removing no members deletes the group.
    private static async Task<JsonNode?> UpdateAsync(IamCall call, McCall asked)
    {
        string name = asked.Text("group") ?? throw IamError.Invalid("Specify a group.");
        if (asked.Text("groupStatus") is not (null or "enabled"))
            throw IamError.Invalid("This call changes only the members. Use 'mc admin group disable'.");
        bool removes = asked.Flag("isRemove");
        string[] members = asked.Texts("members");
        IdentityRow group = await (removes ? FindAsync(call, name) : FindOrAddAsync(call, name));
        if (removes && members.Length == 0)
        {
            await DeleteAsync(call, group);
            return null;
        }

        foreach (string member in members)
        {
            IdentityRow user = await McUsers.FindAsync(call, member);
            if (removes ? user.Groups.Remove(group.Id) : Join(user, group))
                call.Put(user);
        }

        string verb = removes ? "remove" : "add";
        call.Target = string.Join(", ", members.Select(member => $"{verb} user {member}").Prepend($"group {name}"));
        return null;
    }

    private static async Task<JsonNode?> SetStatusAsync(IamCall call, McCall asked)
    {
        IdentityRow group = await FindAsync(call, asked.Parameter("group"));
        string status = asked.Parameter("status");
        await UserStatus.SetAsync(call, group, McCall.MeansDisabled(status));
        call.Target = $"group {group.Name}, {status}";
        return null;
    }

    private static async Task<IdentityRow> FindOrAddAsync(IamCall call, string name)
    {
        if (!IamCall.IsName(name, NameMax))
            throw IamError.Invalid($"A group name must have 1 to {NameMax} letters, digits or characters of _+=,.@-");
        if (await call.PeekAsync(IdentityType.IdentityGroup, name) is { } known)
            return known.Name == name ? known : throw IamError.Exists($"Names are case-insensitive, and the group {known.Name}");
        if (await McDirectory.PeekAsync(call, IdentityType.IdentityGroup, name) is not null)
            throw DirectoryNames.Unmodifiable("The members of an LDAP group can be changed only in the directory.");
        IdentityRow group = call.New(IdentityType.IdentityGroup, name);
        call.Put(group);
        return group;
    }

    private static async Task DeleteAsync(IamCall call, IdentityRow group)
    {
        if ((await call.ReferringAsync(IdentityType.IdentityUser, group.Id)).Count > 0)
            throw new IamError("XMinioAdminGroupNotEmpty", 400, $"The group {group.Name} has members. Remove them first.");
        call.Target = $"group {group.Name}, deleted";
        call.Delete(group);
    }

    // Returns false if the user is already a member.
    private static bool Join(IdentityRow user, IdentityRow group)
    {
        if (user.Groups.Contains(group.Id))
            return false;
        if (user.Groups.Count(id => !DirectoryNames.IsGroupId(id)) >= GroupActions.GroupsMax)
            throw IamError.Limit($"{user.Name} can be in at most {GroupActions.GroupsMax} groups. Merge some of them.");
        user.Groups.Add(group.Id);
        return true;
    }
}
