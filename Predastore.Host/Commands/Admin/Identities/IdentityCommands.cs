using System.CommandLine;
using System.Text.Json.Nodes;
using Predastore.Host.Config;
using Predastore.Host.Terminal;
using Predastore.Http.Admin.Users;
using Spectre.Console;
using static Predastore.Host.Commands.Admin.Identities.IdentityVerb;

namespace Predastore.Host.Commands.Admin.Identities;

/// <summary><c>s3d admin account, user, key, session, group, policy</c>: who may use the store.</summary>
internal static class IdentityCommands
{
    public static IEnumerable<Command> Create(CommandContext context)
    {
        yield return new Command("account", "Manage accounts, which own buckets and users.")
        {
            Make("list", "List accounts.", "ListAccounts", [],
                Table("Accounts", ("Account", "AccountId"), ("Name", "AccountName"), ("E-mail", "Email"), ("Source", "Source"))).Create(context),
            Make("add", "Add an account. Create its access key with 's3d admin key add --account ID'.", "CreateAccount",
                [(Needed("--name", "The name of the account."), "AccountName"),
                    (Text("--email", "The e-mail address by which ACL grants can refer to the account.", "ADDRESS"), "Email")],
                (console, result) => console.MarkupLineInterpolated($"Account {result["Account"]?["AccountId"]?.ToString()} is created.")).Create(context),
            Make("public-access", "Block public access to all buckets of an account, regardless of their own settings, or remove that block.", "SetPublicAccess",
                [(Needed("--id", "The account.", "ID"), "AccountId"), (Needed("--block", "Which public access to block.", "all|none"), "Block")],
                Done("The change takes effect immediately.")).Create(context),
            Make("remove", "Remove an account that has no buckets and no users. Its keys and sessions stop working.",
                "DeleteAccount",
                [(Needed("--id", "The account.", "ID"), "AccountId")], Done("The account is removed.")).Create(context),
        };
        yield return new Command("user", "Manage the IAM users of an account.")
        {
            Make("list", "List users.", "ListUsers", [],
                Table("Users", ("User", "UserName"), ("Status", "Status"), ("Created", "CreateDate"), ("ARN", "Arn")),
                ("MaxItems", "1000")).Create(context),
            ReviewCommands.User(context),
            Make("add", "Add a user and print their access key. The user has only the permissions that the options grant.", "AddUser",
                [(Needed("--name", "The user."), "UserName"), .. Rights(), (Policies(), "Policies"), (Several("--group", "A group to add the user to."), "Groups")], ShowKey).Create(context),
            Make("set", "Create or update a user with the given access key and exactly the given permissions. Safe to repeat in scripts.", "SetUser",
                [(Needed("--name", "The user."), "UserName"), (Id(), "AccessKeyId"),
                    (new Option<FileInfo>("--secret-file") { Description = "A file with the secret key.", HelpName = "FILE", Required = true }, "SecretAccessKey"),
                    .. Rights(), (Policies(), "Policies")], Done("The user has this key and these permissions.")).Create(context),
            Make("disable", "Disable a user: their keys stop working immediately, and their sessions end.", "SetUserStatus",
                [(Needed("--name", "The user."), "UserName"), Created(removes: false)], Done("The user is disabled."),
                ("Status", "Inactive")).Create(context),
            Make("enable", "Enable a disabled user. Keys that were disabled separately stay disabled.", "SetUserStatus",
                [(Needed("--name", "The user."), "UserName"), WithCreated()], Done("The user is enabled."),
                ("Status", "Active")).Create(context),
            Make("remove", "Remove a user and their access keys. The keys stop working immediately.", "RemoveUser",
                [(Needed("--name", "The user."), "UserName"), Created(removes: true)],
                Done("The user and their keys are removed.")).Create(context),
        };
        yield return new Command("key", "Manage access keys.")
        {
            Make("list", "List the keys of a user.", "ListAccessKeys", [(Optional("--user", "The user. Default: the account's root."), "UserName")],
                Table("AccessKeyMetadata", ("Access key", "AccessKeyId"), ("Status", "Status"), ("Created", "CreateDate"), ("Last used", "LastUsed"), ("Description", "Description"))).Create(context),
            Make("add", "Add an access key and print its secret. --may-read and --may-write restrict the key to a subset of its user's permissions.", "AddKey",
                [(Optional("--user", "The user. Default: the account's root."), "UserName"), .. Rights(),
                    (Text("--description", "What the key is for.", "TEXT"), "Description"),
                    (Optional("--id", "Use this existing access key ID instead of generating one. Requires --secret-file.", "ID"), "AccessKeyId"),
                    (new Option<FileInfo>("--secret-file") { Description = "A file with the secret key.", HelpName = "FILE" }, "SecretAccessKey")], ShowKey).Create(context),
            Make("disable", "Disable a key immediately. It can be enabled again.", "SetKeyStatus",
                [(Id(), "AccessKeyId"), Created(removes: false)], Done("The key is disabled."),
                ("Status", "Inactive")).Create(context),
            Make("enable", "Enable a disabled key.", "SetKeyStatus", [(Id(), "AccessKeyId"), WithCreated()],
                Done("The key is enabled."), ("Status", "Active")).Create(context),
            Make("remove", "Remove a key. It stops working immediately.", "RemoveKey",
                [(Id(), "AccessKeyId"), Created(removes: true)], Done("The key is removed.")).Create(context),
            Make("review", "List the keys of all accounts that could exceed their permissions in version 0.2.0, with their last use and advice.",
                "ListKeysToReview", [],
                ShowReview).Create(context),
        };
        yield return new Command("session", "Revoke temporary credentials (STS sessions).")
        {
            EndSessions(context).WithAlias("end"),
        };
        yield return new Command("group", "Manage groups of users that share policies.")
        {
            Make("list", "List groups.", "ListGroups", [], Table("Groups", ("Group", "GroupName"), ("Created", "CreateDate"), ("ARN", "Arn")), ("MaxItems", "1000")).Create(context),
            Make("show", "List the users of a group.", "GetGroup", [(Needed("--name", "The group."), "GroupName")], Table("Users", ("User", "UserName"))).Create(context),
            Make("add", "Add a group.", "AddGroup", [(Needed("--name", "The group."), "GroupName"), .. Rights(), (Policies(), "Policies")], Done("The group is created.")).Create(context),
            Make("join", "Add a user to a group.", "AddUserToGroup", Member(), Done("The user is added to the group.")).Create(context),
            Make("leave", "Remove a user from a group.", "RemoveUserFromGroup", Member(), Done("The user is removed from the group.")).Create(context),
            Make("remove", "Remove a group. Its users remain, and lose the group's permissions.", "RemoveGroup", [(Needed("--name", "The group."), "GroupName")], Done("The group is removed.")).Create(context),
        };
        yield return new Command("policy", "Manage IAM policies, and attach them to users and groups.")
        {
            Make("list", "List policies, including the built-in ones.", "ListPolicies", [],
                Table("Policies", ("Policy", "PolicyName"), ("Used by", "AttachmentCount"), ("ARN", "Arn")), ("MaxItems", "1000")).Create(context),
            ShowPolicy(context),
            Make("set", "Create a policy, or replace its document. The change takes effect immediately.", "SetPolicy",
                [(Needed("--name", "The policy."), "PolicyName"), (new Option<FileInfo>("--file") { Description = "The policy as JSON.", HelpName = "FILE", Required = true }, "PolicyDocument")],
                (console, result) => console.MarkupLineInterpolated($"{result["Arn"]?.ToString()} is set.")).Create(context),
            Make("grant", "Grant additional permissions to a user or group.", "GrantRights", [.. Holder(), .. Rights(), (Policies(), "Policies")], Done("Granted. The change takes effect immediately.")).Create(context),
            Make("revoke", "Detach a policy from a user or group.", "RevokePolicy", [.. Holder(), (Needed("--policy", "The policy. The permissions from --may-read and --may-write are in the policy bucket-rights."), "PolicyName")],
                Done("Revoked. The change takes effect immediately.")).Create(context),
            Make("remove", "Remove a policy that is not attached to anyone.", "DeletePolicy", [(Needed("--arn", "The policy's ARN, as shown by 'policy list'.", "ARN"), "PolicyArn")], Done("The policy is removed.")).Create(context),
            AdministratorCommands.Enable().Create(context),
            AdministratorCommands.Disable().Create(context),
        };
    }

    // Only the document goes to standard output, and without line wrapping, so that 'policy set --file' can read it.
    private static Command ShowPolicy(CommandContext context) => (Make(
        "show", "Print the document of a policy. With --user or --group, print their inline policy, such as bucket-rights.",
        "GetPolicyDocument", [(Needed("--name", "The policy, by name or ARN."), "PolicyName"), .. Holder()], Done("")) with
    {
        Show = (_, answer) =>
        {
            context.Out.WriteLine($"{answer.Result["PolicyDocument"]}".ReplaceLineEndings().TrimEnd());
            foreach (JsonNode? remark in answer.Result["Remarks"]?.AsArray() ?? [])
                context.Error.WriteLine($"s3d: warning: {remark}");
        },
    }).Create(context);

    private static Command EndSessions(CommandContext context)
    {
        (Option Flag, string Parameter)[] whose =
        [
            (Optional("--user", "The user."), "UserName"), (Optional("--role", "The role."), "RoleName"),
            (new Option<bool>("--root") { Description = "The root of the account." }, "Root"),
        ];
        AdminVerb<IdentityCall, IdentityAnswer> end = Make(
            "revoke", "Revoke all sessions of a user, a role or an account's root, and the sessions created from them.", "EndSessions", whose,
            Done("The sessions are revoked. Anyone who still has an access key can create a new session."));
        return (end with
        {
            Read = flags => end.Read!(flags) is { Parameters.Count: 1 } call ? call
                : throw new StartupException("give exactly one of --user, --role and --root", ExitCode.Usage),
        }).Create(context);
    }

    private static Option<string> Id() => Needed("--id", "The access key ID.", "ID");

    private static (Option Flag, string Parameter) Created(bool removes) => (Optional(
        "--created",
        "What to do with the access keys, remotes and replication keys that were created with this access. "
        + (removes ? "Required if there are any, other than keys of the same user." : "Default: revoke."),
        "revoke|keep").AcceptOnlyFromAmong("revoke", "keep"), "Created");

    private static (Option Flag, string Parameter) WithCreated()
        => (new Option<bool>("--with-created") { Description = "Also enable the keys that were disabled along with it." },
            "WithCreated");

    private static Option<string[]> Policies()
        => Several("--policy", "A policy by name, such as AmazonS3ReadOnlyAccess, or MinIO's readwrite.");

    private static (Option Flag, string Parameter)[] Member() => [(Needed("--name", "The group."), "GroupName"), (Needed("--user", "The user."), "UserName")];

    private static (Option Flag, string Parameter)[] Holder() => [(Optional("--user", "The user."), "UserName"), (Optional("--group", "The group, instead of a user."), "GroupName")];

    // Sentences do not fit the columns of a table.
    private static void ShowReview(IAnsiConsole console, JsonObject result)
    {
        JsonArray keys = result["Keys"]?.AsArray() ?? [];
        foreach (JsonObject key in keys.OfType<JsonObject>())
        {
            string owner = key["UserName"] is { } user ? $"user {user}" : "the root";
            console.WriteLine($"{key["AccessKeyId"]} of {owner} in account {key["AccountId"]}");
            console.WriteLine(
                $"  {key["Status"]}, created {key["CreateDate"]}, last used {key["LastUsed"] ?? "never, or not yet recorded"}");
            console.WriteLine($"  {key["Reason"]}");
            console.WriteLine($"  {key["Advice"]}");
        }

        console.WriteLine(keys.Count == 0 ? "No key needs a review." : $"Keys to review: {keys.Count}.");
    }
}
