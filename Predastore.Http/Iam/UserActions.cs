using System.Xml.Linq;
using Predastore.Actors.Metadata;
using Predastore.Http.Identity;
using Predastore.Http.Identity.Ldap;
using Predastore.Http.Policies;
using Predastore.Http.PolicyRows;

namespace Predastore.Http.Iam;

/// <summary>Users.</summary>
internal static class UserActions
{
    public static readonly IReadOnlyDictionary<string, IamAction> All = new Dictionary<string, IamAction>
    {
        ["CreateUser"] = CreateAsync,
        ["GetUser"] = async call => [await ShowAsync(call, await CallerOrNamedAsync(call))],
        ["ListUsers"] = async call =>
        {
            call.Require(Arns.Of(IdentityType.IdentityUser, call.Account, "/", ""));
            (List<IdentityRow> users, IEnumerable<XElement> end) = await Paging.PageAsync(call, IdentityType.IdentityUser);
            Boundaries boundaries = await Boundaries.FindAsync(call, users);
            return [IamXml.List("Users", users, user => new[] { Content(user, boundaries), StatusOf(user) }), .. end];

            // IAM has no such field, so only the admin API shows it.
            object? StatusOf(IdentityRow user)
                => call.Caller.IsAuthorized ? new XElement("Status", user.Inactive ? "Inactive" : "Active") : null;
        },
        ["UpdateUser"] = call => Named.RenameAsync(call, IdentityType.IdentityUser, "UserName", "NewUserName", 64),
        ["DeleteUser"] = DeleteAsync,
    };

    /// <summary>
    /// The user that <c>UserName</c> names, or else the caller. Only the root gets the root, so its keys are its own alone.
    /// </summary>
    public static async Task<IdentityRow> CallerOrNamedAsync(IamCall call)
    {
        if (call["UserName"] is { } name)
            return await call.FindAsync(IdentityType.IdentityUser, name);
        if (call.Caller.Principal.UserName is { } own && call.Caller.Principal.Account == call.Account)
            return await call.FindAsync(IdentityType.IdentityUser, own);
        if (call.Caller.Principal.Kind != PrincipalKind.Root)
            throw IamError.Invalid("A role session is not a user. Specify the user in UserName.");

        // The root of an account is no row.
        var root = new IdentityRow
        {
            Kind = IdentityType.IdentityAccount, Id = call.Account, Account = call.Account, Name = call.Account,
        };
        call.Require(Arns.Of(root));
        return root;
    }

    /// <summary>A user as answers show him.</summary>
    public static object?[] Content(IdentityRow user, Boundaries boundaries) =>
    [
        IamXml.Text("Path", user.Path), user.Kind == IdentityType.IdentityUser ? new XElement("UserName", user.Name) : null,
        new XElement("UserId", user.Id), new XElement("Arn", Arns.Of(user)), IamXml.Time("CreateDate", user.CreatedMs),
        boundaries.Show(user),
    ];

    private static async Task<XElement> ShowAsync(IamCall call, IdentityRow user)
        => new(
            "User", Content(user, await Boundaries.FindAsync(call, user)), user.Tags.Count > 0 ? IamXml.Tags(user.Tags) : null);

    private static async Task<object?[]> CreateAsync(IamCall call)
    {
        string name = call.NeededName("UserName"), path = call.Path();
        IdentityRow user = await Named.NewAsync(call, IdentityType.IdentityUser, name, path);
        user.Tags.AddRange(call.Tags());
        user.Boundary = call["PermissionsBoundary"] is { } arn ? (await Attachments.FindPolicyAsync(call, arn)).Id : "";
        call.Put(user);
        return [await ShowAsync(call, user)];
    }

    private static async Task<object?[]> DeleteAsync(IamCall call)
    {
        IdentityRow user = await call.FindAsync(IdentityType.IdentityUser, call.Needed("UserName"));

        // The next sign-in would create the user again, without the status and the limits that an administrator has set.
        if (user.Directory is not null)
            throw DirectoryNames.Unmodifiable("Only an administrator can remove an LDAP user, with 's3d admin user remove'.");
        if ((await call.KeysOfAsync(user.Id)).Count > 0)
            throw IamError.DeleteConflict("Cannot delete entity, must delete access keys first.");
        Named.RequireBare(user);
        if (user.Groups.Count > 0)
            throw IamError.DeleteConflict("Cannot delete entity, must remove users from group first.");
        call.Delete(user);
        return [];
    }
}
