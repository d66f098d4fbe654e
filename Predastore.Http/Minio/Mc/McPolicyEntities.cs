using System.Text.Json.Nodes;
using Predastore.Actors.Metadata;
using Predastore.Http.Iam;
using Predastore.Http.Identity;

namespace Predastore.Http.Minio.Mc;

/// <summary><c>mc admin policy entities</c>: which users and groups have which policies.</summary>
internal static class McPolicyEntities
{
    public static readonly (string Route, McAction Action)[] All =
    [
        ("GET idp/builtin/policy-entities", new("ListEntitiesForPolicy", ListAsync) { IsAnswerSealed = true }),
    ];

    /// <summary>The names of the attached and inline policies, by the ID of the user or group.</summary>
    public static async Task<Dictionary<string, string[]>> NamesAsync(IamCall call, List<IdentityRow> holders)
    {
        Dictionary<string, string> stored =
            (await call.FindAsync(IdentityType.IdentityPolicy, holders.SelectMany(row => row.Policies).Distinct()))
            .ToDictionary(policy => policy.Id, policy => policy.Name);
        return holders.DistinctBy(row => row.Id).ToDictionary(row => row.Id, row => row.Policies
            .Select(id => BuiltInPolicies.Find(id)?.Name ?? stored.GetValueOrDefault(id, id))
            .Concat(row.Inline.Select(inline => inline.Name)).ToArray());
    }

    // The names in the query are filters, so an unknown one matches nothing.
    private static async Task<JsonNode?> ListAsync(IamCall call, McCall asked)
    {
        call.RequireNothing();
        List<IdentityRow> users = await call.ReferringAsync(IdentityType.IdentityUser, "");
        List<IdentityRow> groups = await call.ReferringAsync(IdentityType.IdentityGroup, "");
        Dictionary<string, string[]> policies = await NamesAsync(call, [.. users, .. groups]);
        string[] userNames = asked.Parameters("user"), groupNames = asked.Parameters("group"), names = asked.Parameters("policy");
        bool listsAll = userNames.Length + groupNames.Length + names.Length == 0;
        IEnumerable<IGrouping<string, IdentityRow>> byPolicy = users.Concat(groups)
            .SelectMany(row => policies[row.Id], (row, policy) => (row, policy))
            .GroupBy(pair => pair.policy, pair => pair.row)
            .Where(holders => listsAll || names.Contains(holders.Key)).OrderBy(holders => holders.Key, StringComparer.Ordinal);
        return new JsonObject
        {
            ["timestamp"] = McCall.Time(call.NowMs),
            ["userMappings"] = new JsonArray([.. users.Where(user => userNames.Contains(user.Name)).Select(OfUser)]),
            ["groupMappings"] = OfGroups(group => groupNames.Contains(group.Name)),
            ["policyMappings"] = new JsonArray([.. byPolicy.Select(OfPolicy)]),
        };

        JsonObject OfUser(IdentityRow user) => new()
        {
            ["user"] = user.Name,
            ["policies"] = McCall.List(policies[user.Id]),
            ["memberOfMappings"] = OfGroups(group => user.Groups.Contains(group.Id)),
        };

        JsonArray OfGroups(Func<IdentityRow, bool> filter) => new([.. groups.Where(filter)
            .Select(group => new JsonObject { ["group"] = group.Name, ["policies"] = McCall.List(policies[group.Id]) })]);
    }

    private static JsonObject OfPolicy(IGrouping<string, IdentityRow> holders) => new()
    {
        ["policy"] = holders.Key,
        ["users"] = McCall.List(holders.Where(row => row.Kind == IdentityType.IdentityUser).Select(row => row.Name)),
        ["groups"] = McCall.List(holders.Where(row => row.Kind == IdentityType.IdentityGroup).Select(row => row.Name)),
    };
}
