using System.Security.Cryptography;
using System.Text;
using System.Xml.Linq;
using Predastore.Actors.Metadata;
using Predastore.Http.Identity;
using Predastore.Http.PolicyRows;

namespace Predastore.Http.Iam;

/// <summary>Enables the admin actions of an existing or imported policy, and lists who has admin permissions.</summary>
internal static class AdministratorActions
{
    private const int RevisionBytes = 16;

    public static readonly IReadOnlyDictionary<string, IamAction> All = new Dictionary<string, IamAction>
    {
        ["EnableAdminPolicy"] = call => SetAsync(call, isEnabled: true),
        ["DisableAdminPolicy"] = call => SetAsync(call, isEnabled: false),
        ["ListAdministrators"] = ListAsync,
    };

    private static async Task<object?[]> SetAsync(IamCall call, bool isEnabled)
    {
        IdentityRow policy = await call.FindAsync(IdentityType.IdentityPolicy, call.Needed("PolicyName"));
        if (isEnabled)
        {
            await call.RequireLevelOfSitesAsync(Feature.Administrators, "Administration by policy");
            PolicyTexts.Default(policy).Scope = PolicyScope.Cluster;
        }
        else
        {
            foreach (PolicyVersion version in policy.Versions.Where(version => version.Scope == PolicyScope.Cluster))
                version.Scope = PolicyScopes.SpellsRestore(version.Text) ? PolicyScope.Restores : PolicyScope.Account;
        }

        bool isDryRun = call.OneOf("DryRun", "true", "false") == "true";
        if (!isDryRun)
            call.Put(policy);
        List<IdentityRow> all = await PolicyActions.UsersAsync(call, "");
        HashSet<string> direct = [.. all.Where(row => row.Policies.Contains(policy.Id)).Select(row => row.Id)];
        string[] holders = [.. all.Where(row => direct.Contains(row.Id) || row.Groups.Any(direct.Contains)).Select(Arns.Of)];
        string document = PolicyTexts.Default(policy).Text.ToStringUtf8();

        // Until it is enabled, the managers of the account can still edit and attach the policy.
        string revision = Convert.ToHexStringLower(
            SHA256.HashData(Encoding.UTF8.GetBytes(string.Join('\0', [document, .. holders]))), 0, RevisionBytes);
        if ((call["IfRevision"] ?? revision) != revision)
            throw new IamError("ConcurrentModification", 409, "The policy or its holders have changed. Repeat the dry run.");
        return
        [
            new XElement("Revision", revision),
            IamXml.Flag("DryRun", isDryRun),
            new XElement("PolicyDocument", document),
            IamXml.List("Holders", holders, arn => arn),
        ];
    }

    private static async Task<object?[]> ListAsync(IamCall call)
    {
        List<IdentityRow> holders = [];
        IdentityType[] kinds = [IdentityType.IdentityUser, IdentityType.IdentityGroup, IdentityType.IdentityRole];
        foreach (IdentityType kind in call.Gate.Store.FeatureLevel < Feature.Administrators ? [] : kinds)
        {
            var query = new ListIdentities { Kind = kind, AllAccounts = true };
            holders.AddRange(await call.Gate.Store.ListIdentitiesAsync(query, call.Cancel).ToListAsync(call.Cancel));
        }

        var stored = new AdminIdentities(call);
        List<XElement[]> found = [];
        foreach (IdentityRow row in (await stored.AmongAsync(holders)).OrderBy(Arns.Of, StringComparer.Ordinal))
        {
            string policies = string.Join(' ', (await stored.PoliciesAsync(row)).Distinct());
            found.Add([new("Arn", Arns.Of(row)), new("Policies", policies)]);
        }

        return [IamXml.List("Administrators", found, one => one)];
    }
}
