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
        yield return new Command("account", "The accounts that own buckets.")
        {
            Make("list", "List accounts.", "ListAccounts", [],
                Table("Accounts", ("Account", "AccountId"), ("Name", "AccountName"), ("E-mail", "Email"), ("Source", "Source"))).Create(context),
            Make("add", "Add an account. Make a key for it with 's3d admin key add --account ID'.", "CreateAccount",
                [(Needed("--name", "The name of the account."), "AccountName"),
                    (Text("--email", "The address that grants may name.", "ADDRESS"), "Email")],
                (console, result) => console.MarkupLineInterpolated($"Account {result["Account"]?["AccountId"]?.ToString()} is there.")).Create(context),
            Make("public-access", "Block public access to all buckets of an account, whatever their settings say, or let the buckets decide.", "SetPublicAccess",
                [(Needed("--id", "The account.", "ID"), "AccountId"), (Needed("--block", "all or none.", "WHAT"), "Block")],
                Done("It applies from the next request on.")).Create(context),
            Make("remove", "Remove an account that has no buckets and no users. Its keys and sessions stop working.",
                "DeleteAccount",
                [(Needed("--id", "The account.", "ID"), "AccountId")], Done("The account is removed.")).Create(context),
        };
        yield return new Command("user", "The users of an account.")
        {
            Make("list", "List users.", "ListUsers", [], Table("Users", ("User", "UserName"), ("Created", "CreateDate"), ("ARN", "Arn")), ("MaxItems", "1000")).Create(context),
            Make("add", "Add a user and show his access key. He may do what the flags say, and nothing else.", "AddUser",
                [(Needed("--name", "The user."), "UserName"), .. Rights(), (Policies(), "Policies"), (Several("--group", "A group that he is in."), "Groups")], ShowKey).Create(context),
            Make("set", "Add a user with a given key, or give him that key and exactly these permissions. It can be repeated.", "SetUser",
                [(Needed("--name", "The user."), "UserName"), (Id(), "AccessKeyId"),
                    (new Option<FileInfo>("--secret-file") { Description = "The secret of that key.", HelpName = "FILE", Required = true }, "SecretAccessKey"),
                    .. Rights(), (Policies(), "Policies")], Done("The user has this key and these permissions.")).Create(context),
            Make("remove", "Remove a user with his keys. The keys stop working at once.", "RemoveUser",
                [(Needed("--name", "The user."), "UserName")], Done("The user and his keys are removed.")).Create(context),
        };
        yield return new Command("key", "Access keys.")
        {
            Make("list", "List the keys of a user.", "ListAccessKeys", [(Optional("--user", "The user. Without it, the keys of the account itself."), "UserName")],
                Table("AccessKeyMetadata", ("Access key", "AccessKeyId"), ("Status", "Status"), ("Created", "CreateDate"), ("Last used", "LastUsed"), ("Description", "Description"))).Create(context),
            Make("add", "Add a key and show its secret. With --may-read or --may-write the key may do less than its user.", "AddKey",
                [(Optional("--user", "The user. Without it, the key is one of the account's root."), "UserName"), .. Rights(),
                    (Text("--description", "What the key is for.", "TEXT"), "Description"),
                    (Optional("--id", "The id of a key that programs use already. It needs --secret-file.", "ID"), "AccessKeyId"),
                    (new Option<FileInfo>("--secret-file") { Description = "The secret of that key.", HelpName = "FILE" }, "SecretAccessKey")], ShowKey).Create(context),
            Make("disable", "Stop a key at once. It can be enabled again.", "SetKeyStatus", [(Id(), "AccessKeyId")], Done("The key is disabled."), ("Status", "Inactive")).Create(context),
            Make("enable", "Let a disabled key work again.", "SetKeyStatus", [(Id(), "AccessKeyId")], Done("The key is enabled."), ("Status", "Active")).Create(context),
            Make("remove", "Remove a key. It stops working at once.", "RemoveKey", [(Id(), "AccessKeyId")], Done("The key is removed.")).Create(context),
            Make("review", "List the keys of all accounts that could do more in version 0.2.0 than they were given.",
                "ListKeysToReview", [],
                ShowReview).Create(context),
        };
        yield return new Command("session", "Temporary credentials from STS.")
        {
            EndSessions(context),
        };
        yield return new Command("group", "Groups of users that share policies.")
        {
            Make("list", "List groups.", "ListGroups", [], Table("Groups", ("Group", "GroupName"), ("Created", "CreateDate"), ("ARN", "Arn")), ("MaxItems", "1000")).Create(context),
            Make("show", "List the users of a group.", "GetGroup", [(Needed("--name", "The group."), "GroupName")], Table("Users", ("User", "UserName"))).Create(context),
            Make("add", "Add a group.", "AddGroup", [(Needed("--name", "The group."), "GroupName"), .. Rights(), (Policies(), "Policies")], Done("The group is there.")).Create(context),
            Make("join", "Put a user into a group.", "AddUserToGroup", Member(), Done("He is in the group.")).Create(context),
            Make("leave", "Take a user out of a group.", "RemoveUserFromGroup", Member(), Done("He is not in the group any more.")).Create(context),
            Make("remove", "Remove a group. Its users stay, without its permissions.", "RemoveGroup", [(Needed("--name", "The group."), "GroupName")], Done("The group is removed.")).Create(context),
        };
        yield return new Command("policy", "Policies in AWS's language, and who has them.")
        {
            Make("list", "List policies, also the built-in ones.", "ListPolicies", [],
                Table("Policies", ("Policy", "PolicyName"), ("Used by", "AttachmentCount"), ("ARN", "Arn")), ("MaxItems", "1000")).Create(context),
            Make("set", "Add a policy, or give it a new text. The text applies from the next request on.", "SetPolicy",
                [(Needed("--name", "The policy."), "PolicyName"), (new Option<FileInfo>("--file") { Description = "The policy as JSON.", HelpName = "FILE", Required = true }, "PolicyDocument")],
                (console, result) => console.MarkupLineInterpolated($"{result["Arn"]?.ToString()} is in force.")).Create(context),
            Make("grant", "Give a user or group permissions besides those it has.", "GrantRights", [.. Holder(), .. Rights(), (Policies(), "Policies")], Done("Granted. It applies from the next request on.")).Create(context),
            Make("revoke", "Take a policy away from a user or group.", "RevokePolicy", [.. Holder(), (Needed("--policy", "The policy. What --may-read and --may-write gave is in bucket-rights."), "PolicyName")],
                Done("Revoked. It applies from the next request on.")).Create(context),
            Make("remove", "Remove a policy that nobody has.", "DeletePolicy", [(Needed("--arn", "The policy's ARN, as 'policy list' shows it.", "ARN"), "PolicyArn")], Done("The policy is removed.")).Create(context),
        };
    }

    private static Command EndSessions(CommandContext context)
    {
        (Option Flag, string Parameter)[] whose =
        [
            (Optional("--user", "The user."), "UserName"), (Optional("--role", "The role."), "RoleName"),
            (new Option<bool>("--root") { Description = "The root of the account." }, "Root"),
        ];
        AdminVerb<IdentityCall, IdentityAnswer> end = Make(
            "end", "End all sessions of a user, a role or a root, and the sessions that were made with them.", "EndSessions", whose,
            Done("The sessions are ended. Whoever still has a key can get a new one."));
        return (end with
        {
            Read = flags => end.Read(flags) is { Parameters.Count: 1 } call ? call
                : throw new StartupException("say whose sessions end: give one of --user, --role and --root", ExitCode.Usage),
        }).Create(context);
    }

    private static Option<string> Id() => Needed("--id", "The access key.", "ID");

    private static Option<string[]> Policies() => Several("--policy", "A policy by name, such as AmazonS3ReadOnlyAccess.");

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
                $"  {key["Status"]}, made {key["CreateDate"]}, last used {key["LastUsed"] ?? "never, or not yet noted"}");
            console.WriteLine($"  {key["Reason"]}");
            console.WriteLine($"  {key["Advice"]}");
        }

        console.WriteLine(keys.Count == 0 ? "No key needs a review." : $"Keys to review: {keys.Count}.");
    }
}
