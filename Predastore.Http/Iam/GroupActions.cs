using System.Xml.Linq;
using Predastore.Actors.Metadata;
using Predastore.Http.Identity;
using Predastore.Http.Identity.Ldap;
using Predastore.Http.PolicyRows;

namespace Predastore.Http.Iam;

/// <summary>Groups, and who is in them.</summary>
internal static class GroupActions
{
    /// <summary>Groups that a user may be in.</summary>
    public const int GroupsMax = 10;

    private const int NameMax = 128;

    public static readonly IReadOnlyDictionary<string, IamAction> All = new Dictionary<string, IamAction>
    {
        ["CreateGroup"] = async call =>
        {
            string name = call.NeededName("GroupName", NameMax), path = call.Path();
            IdentityRow group = await Named.NewAsync(call, IdentityType.IdentityGroup, name, path);
            call.Put(group);
            return [new XElement("Group", Content(group))];
        },
        ["GetGroup"] = async call =>
        {
            IdentityRow group = await FindAsync(call);
            List<IdentityRow> users = await call.ReferringAsync(IdentityType.IdentityUser, group.Id);
            Boundaries boundaries = await Boundaries.FindAsync(call, users);
            return [new XElement("Group", Content(group)),
                .. Paging.List(call, "Users", users, user => UserActions.Content(user, boundaries))];
        },
        ["ListGroups"] = async call =>
        {
            call.Require(Arns.Of(IdentityType.IdentityGroup, call.Account, "/", ""));
            (List<IdentityRow> groups, IEnumerable<XElement> end) = await Paging.PageAsync(call, IdentityType.IdentityGroup);
            return [IamXml.List("Groups", groups, Content), .. end];
        },
        ["ListGroupsForUser"] = async call =>
        {
            IdentityRow user = await call.FindAsync(IdentityType.IdentityUser, call.Needed("UserName"));
            return Paging.List(call, "Groups", await call.FindAsync(IdentityType.IdentityGroup, user.Groups), Content);
        },
        ["UpdateGroup"] = call => Named.RenameAsync(call, IdentityType.IdentityGroup, "GroupName", "NewGroupName", NameMax),
        ["DeleteGroup"] = async call =>
        {
            IdentityRow group = await FindAsync(call);
            Named.RequireBare(group);
            if ((await call.ReferringAsync(IdentityType.IdentityUser, group.Id)).Count > 0)
                throw IamError.DeleteConflict("Cannot delete entity, must remove users from group first.");
            call.Delete(group);
            return [];
        },
        ["AddUserToGroup"] = async call =>
        {
            (IdentityRow group, IdentityRow user) = await MemberAsync(call);
            if (user.Groups.Contains(group.Id))
                return [];
            if (user.Groups.Count(id => !DirectoryNames.IsGroupId(id)) >= GroupsMax)
                throw IamError.Limit($"Cannot exceed quota for GroupsPerUser: {GroupsMax}");
            user.Groups.Add(group.Id);
            call.Put(user);
            return [];
        },
        ["RemoveUserFromGroup"] = async call =>
        {
            (IdentityRow group, IdentityRow user) = await MemberAsync(call);
            if (user.Groups.Remove(group.Id))
                call.Put(user);
            return [];
        },
    };

    private static Task<IdentityRow> FindAsync(IamCall call) => call.FindAsync(IdentityType.IdentityGroup, call.Needed("GroupName"));

    private static async Task<(IdentityRow Group, IdentityRow User)> MemberAsync(IamCall call)
    {
        IdentityRow group = await FindAsync(call);
        string name = call.Needed("UserName");
        return (group, await call.PeekAsync(IdentityType.IdentityUser, name) ?? throw IamError.NoSuchEntity($"The user {name}"));
    }

    private static object[] Content(IdentityRow group) =>
    [
        new XElement("Path", group.Path), new XElement("GroupName", group.Name), new XElement("GroupId", group.Id),
        new XElement("Arn", Arns.Of(group)), IamXml.Time("CreateDate", group.CreatedMs),
    ];
}
