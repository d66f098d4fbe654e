using System.CommandLine;
using Predastore.Host.Terminal;
using static Predastore.Host.Commands.Admin.Identities.IdentityVerb;

namespace Predastore.Host.Commands.Admin.Identities;

/// <summary><c>s3d admin limit</c>: how many requests and bytes a second users, accounts and buckets may have.</summary>
internal static class LimitCommands
{
    public static Command Create(CommandContext context) => new("limit", "Limits of requests and bytes a second. The nodes share them equally.")
    {
        Make("list", "List the limits.", "ListRequestLimits", [],
            Table("Limits", ("Of", "Kind"), ("Name", "Name"), ("Requests a second", "Requests"), ("Bytes a second", "Bytes"))).Create(context),
        Make("user", "Limit a user. Without --requests and --bytes he has no limits any more.", "SetUserLimits",
            [(Needed("--name", "The user."), "UserName"), .. Numbers()], Set).Create(context),
        Make("account", "Limit all users of an account together. Without --requests and --bytes it has no limits any more.", "SetAccountLimits",
            [(Needed("--id", "The account.", "ID"), "AccountId"), .. Numbers()], Set).Create(context),
        Make("bucket", "Limit all requests to a bucket together. Without --requests and --bytes it has no limits any more.", "SetBucketLimits",
            [(Needed("--name", "The bucket.", "BUCKET"), "BucketName"), .. Numbers()], Set).Create(context),
    };

    private static Action<Spectre.Console.IAnsiConsole, System.Text.Json.Nodes.JsonObject> Set => Done("It applies from the next request on.");

    private static (Option Flag, string Parameter)[] Numbers() =>
    [
        (Optional("--requests", "Requests a second, in the whole cluster.", "N"), "Requests"),
        (SizeOption.OfLimit("--bytes", "Bytes a second, sent and received, in the whole cluster. 20M is 20,000,000."), "Bytes"),
    ];
}
