using System.CommandLine;
using Predastore.Host.Terminal;
using static Predastore.Host.Commands.Admin.Identities.IdentityVerb;

namespace Predastore.Host.Commands.Admin.Identities;

/// <summary><c>s3d admin limit</c>: how many requests and bytes a second users, accounts and buckets may have.</summary>
internal static class LimitCommands
{
    public static Command Create(CommandContext context) => new("limit", "Manage rate limits for requests and bandwidth. A limit is divided equally among the nodes.")
    {
        Make("list", "List the limits.", "ListRequestLimits", [],
            Table("Limits", ("Scope", "Kind"), ("Name", "Name"), ("Requests/s", "Requests"), ("Bytes/s", "Bytes"))).Create(context),
        Make("user", "Limit a user. Without --requests and --bytes, remove the limits.", "SetUserLimits",
            [(Needed("--name", "The user."), "UserName"), .. Numbers()], Set).Create(context),
        Make("account", "Limit all users of an account together. Without --requests and --bytes, remove the limits.", "SetAccountLimits",
            [(Needed("--id", "The account.", "ID"), "AccountId"), .. Numbers()], Set).Create(context),
        Make("bucket", "Limit all requests to a bucket together. Without --requests and --bytes, remove the limits.", "SetBucketLimits",
            [(Needed("--name", "The bucket.", "BUCKET"), "BucketName"), .. Numbers()], Set).Create(context),
    };

    private static Action<Spectre.Console.IAnsiConsole, System.Text.Json.Nodes.JsonObject> Set => Done("The change takes effect immediately.");

    private static (Option Flag, string Parameter)[] Numbers() =>
    [
        (Optional("--requests", "Requests per second, across the cluster.", "N"), "Requests"),
        (SizeOption.OfLimit("--bytes", "Bytes per second, sent and received, across the cluster. 20M is 20,000,000."), "Bytes"),
    ];
}
