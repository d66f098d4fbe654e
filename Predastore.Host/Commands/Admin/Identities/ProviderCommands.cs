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

    public static Command Create(CommandContext context) => new("provider", "Manage OpenID Connect identity providers.")
    {
        Make("list", "List providers.", "ListOpenIDConnectProviders", [],
            Table("OpenIDConnectProviderList", ("ARN", "Arn"))).Create(context),
        Make("show", "Show the client ids, thumbprints and CA of a provider.", "GetOpenIDConnectProvider", [Arn()], Show)
            .Create(context),
        Make("add", "Add a provider.", "CreateOpenIDConnectProvider",
            [
                (Needed("--url", "The issuer URL, as it appears in tokens.", "URL"), "Url"),
                (Several("--client-id", "A client whose tokens are accepted.", "ID"), "ClientIDList"),
                Ca("The CA of the provider's certificate (PEM). Default: the system trust store."),
                (new Option<bool>("--console") { Description = "Enable console sign-in, using the first client ID." }, "Console"),
            ],
            (console, result) => console.MarkupLineInterpolated($"{result["OpenIDConnectProviderArn"]?.ToString()}"))
            .Create(context),
        Make("set-ca", "Set or remove the CA of a provider's certificate.", "UpdateOpenIDConnectProviderCa",
            [Arn(), Ca("The CA (PEM). Without it, the provider's CA is removed and the system trust store is used.")],
            Done("The change applies to the next token.")).Create(context),
        Make("allow", "Set the permissions of a provider's group, replacing its previous ones.", "AllowGroup",
            [.. Group(), .. Rights(), (Several("--policy", "A policy by name, such as AmazonS3ReadOnlyAccess."), "Policies")],
            (console, result) => console.MarkupLineInterpolated($"Members can assume {result["Arn"]?.ToString()}")).Create(context),
        Make("disallow", "Remove the permissions of a provider's group, and revoke its sessions.", "DisallowGroup", Group(),
            Done("The role of the group is removed.")).Create(context),
        Make("remove", "Remove a provider. Its tokens can no longer create sessions.", "DeleteOpenIDConnectProvider", [Arn()],
            Done("The provider is removed.")).Create(context),
    };

    private static (Option, string) Arn()
        => (Needed("--arn", "The provider, as shown by 'provider list'.", "ARN"), "OpenIDConnectProviderArn");

    private static (Option Flag, string Parameter)[] Group() =>
    [
        (Needed("--url", "The issuer URL of the provider.", "URL"), "Url"),
        (Needed("--group", "The group name, as it appears in tokens."), "Group"),
        (Optional("--claim", "The claim that lists the groups. Default: groups."), "Claim"),
        (Optional("--role", "The role that members assume. Default: the name of the group."), "RoleName"),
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
