using System.CommandLine;
using System.Text.Json.Nodes;
using Predastore.Http.Admin.Users;
using Predastore.Http.Protocol;
using Spectre.Console;
using static Predastore.Host.Commands.Admin.Identities.IdentityVerb;

namespace Predastore.Host.Commands.Admin.Identities;

/// <summary>The commands for named administrators.</summary>
internal static class AdministratorCommands
{
    public static AdminVerb<IdentityCall, IdentityAnswer> List() => Make(
        "administrators", "List the users, groups and roles of all accounts that have admin permissions.", "ListAdministrators",
        [], Table("Administrators", ("Identity", "Arn"), ("Policies", "Policies")));

    public static AdminVerb<IdentityCall, IdentityAnswer> Enable() => Switch(
        "enable-admin", "Let the admin actions of an existing or imported policy take effect.", "EnableAdminPolicy", "enabled");

    public static AdminVerb<IdentityCall, IdentityAnswer> Disable() => Switch(
        "disable-admin", "Withdraw the admin actions of a policy. Its other permissions stay.", "DisableAdminPolicy", "disabled");

    private static AdminVerb<IdentityCall, IdentityAnswer> Switch(string verb, string description, string action, string state)
    {
        var dryRun = new Option<bool>("--dry-run") { Description = "Only show the policy and who has it." };
        Option<string?> revision = Optional("--if-revision", "Refuse if the dry run that printed this is outdated.", "REVISION");
        return Make(verb, description, action,
            [(Needed("--name", "The policy."), "PolicyName"), (dryRun, "DryRun"), (revision, "IfRevision")], Show);

        void Show(IAnsiConsole console, JsonObject result)
        {
            console.Profile.Out.Writer.WriteLine(SafeText.Lines($"{result["PolicyDocument"]}"));
            Table("Holders", ("Applies to", ""))(console, result);
            console.WriteLine($"{result["DryRun"]}" == "true"
                ? $"Nothing was changed. To apply exactly this, replace --dry-run with --if-revision {result["Revision"]}"
                : $"Its admin actions are {state}.");
            if (state == "enabled" && !$"{result["PolicyDocument"]}".Contains("\"admin:", StringComparison.OrdinalIgnoreCase))
                console.WriteLine("But it names none yet. Add them with 's3d admin policy set'.");
        }
    }
}
