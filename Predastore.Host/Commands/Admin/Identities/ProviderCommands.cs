using System.CommandLine;
using System.Text.Json.Nodes;
using Predastore.Host.Terminal;
using Spectre.Console;
using static Predastore.Host.Commands.Admin.Identities.IdentityVerb;

namespace Predastore.Host.Commands.Admin.Identities;

/// <summary><c>s3d admin provider</c>: the OpenID Connect providers whose tokens may assume roles.</summary>
internal static class ProviderCommands
{
    private static readonly (string Title, string List)[] Lists =
        [("Client id", "ClientIDList"), ("Thumbprint", "ThumbprintList"), ("CA", "CaList")];

    public static Command Create(CommandContext context) => new("provider", "The OpenID Connect providers of an account.")
    {
        Make("list", "List providers.", "ListOpenIDConnectProviders", [],
            Table("OpenIDConnectProviderList", ("ARN", "Arn"))).Create(context),
        Make("show", "Show the client ids, thumbprints and CA of a provider.", "GetOpenIDConnectProvider", [Arn()], Show)
            .Create(context),
        Make("add", "Add a provider.", "CreateOpenIDConnectProvider",
            [
                (Needed("--url", "The issuer, as its tokens name it.", "URL"), "Url"),
                (Several("--client-id", "A client whose tokens count.", "ID"), "ClientIDList"),
                Ca("The CA of its certificate. Without it, the authorities of the system count."),
                (new Option<bool>("--console") { Description = "Let people sign in to the console, with the first client id." }, "Console"),
            ],
            (console, result) => console.MarkupLineInterpolated($"{result["OpenIDConnectProviderArn"]?.ToString()}"))
            .Create(context),
        Make("set-ca", "Name the CA of a provider's certificate.", "UpdateOpenIDConnectProviderCa",
            [Arn(), Ca("The CA. Without it, the provider has none, and the authorities of the system count again.")],
            Done("It applies from the next token on.")).Create(context),
        Make("allow", "Give the members of a group of a provider these rights, in place of those that it had.", "AllowGroup",
            [.. Group(), .. Rights(), (Several("--policy", "A policy by name, such as AmazonS3ReadOnlyAccess."), "Policies")],
            (console, result) => console.MarkupLineInterpolated($"They get sessions of {result["Arn"]?.ToString()}")).Create(context),
        Make("disallow", "Take the rights of such a group away. Its sessions end at once.", "DisallowGroup", Group(),
            Done("The role of the group is removed.")).Create(context),
        Make("remove", "Remove a provider. Its tokens get no more sessions.", "DeleteOpenIDConnectProvider", [Arn()],
            Done("The provider is removed.")).Create(context),
    };

    private static (Option, string) Arn()
        => (Needed("--arn", "The provider, as 'provider list' shows it.", "ARN"), "OpenIDConnectProviderArn");

    private static (Option Flag, string Parameter)[] Group() =>
    [
        (Needed("--url", "The provider, as it was added.", "URL"), "Url"),
        (Needed("--group", "The group, as tokens name it."), "Group"),
        (Optional("--claim", "The claim that lists the groups. The default is groups."), "Claim"),
        (Optional("--role", "The role for them. The default is the name of the group."), "RoleName"),
    ];

    private static (Option, string) Ca(string description)
        => (new Option<FileInfo>("--ca") { Description = description, HelpName = "FILE" }, "Ca");

    private static void Show(IAnsiConsole console, JsonObject result)
    {
        Table table = Tables.New("Provider", "");
        Tables.Row(table, "Name in policies", $"{result["Url"]}");
        foreach ((string title, string list) in Lists)
        {
            foreach (JsonNode? value in result[list]?.AsArray() ?? [])
                Tables.Row(table, title, $"{value}");
        }

        console.Write(table);
    }
}
