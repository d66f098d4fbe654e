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
        ("GET idp/ldap/policy-entities", new("ListEntitiesForPolicy", ListAsync) { IsAnswerSealed = true }),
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
        string[] userNames = asked.Parameters("user"), groupNames = asked.Parameters("group"), names = asked.Parameters("policy");
        List<IdentityRow> users = await HoldersAsync(IdentityType.IdentityUser);
        List<IdentityRow> groups = await HoldersAsync(IdentityType.IdentityGroup);
        List<IdentityRow> named = asked.IsOfLdap
            ? await DirectoryUsersAsync(call, userNames)
            : users.FindAll(user => userNames.Contains(user.Name));
        Dictionary<string, string[]> policies = await NamesAsync(call, [.. users, .. named, .. groups]);
        bool listsAll = userNames.Length + groupNames.Length + names.Length == 0;
        IEnumerable<IGrouping<string, IdentityRow>> byPolicy = users.Concat(groups)
            .SelectMany(row => policies[row.Id], (row, policy) => (row, policy))
            .GroupBy(pair => pair.policy, pair => pair.row)
            .Where(holders => listsAll || names.Contains(holders.Key)).OrderBy(holders => holders.Key, StringComparer.Ordinal);
        return new JsonObject
        {
            ["timestamp"] = McCall.Time(call.NowMs),
            ["userMappings"] = new JsonArray([.. named.Select(OfUser)]),
            ["groupMappings"] = OfGroups(group => groupNames.Any(name => McDirectory.HasName(group, name))),
            ["policyMappings"] = new JsonArray([.. byPolicy.Select(OfPolicy)]),
        };

        async Task<List<IdentityRow>> HoldersAsync(IdentityType kind)
            => (await call.ReferringAsync(kind, "")).FindAll(row => (row.Directory is not null) == asked.IsOfLdap);

        JsonObject OfUser(IdentityRow user) => new()
        {
            ["user"] = McDirectory.NameOf(user),
            ["policies"] = McCall.List(policies[user.Id]),
            ["memberOfMappings"] = OfGroups(group => user.Groups.Contains(group.Id)),
        };

        JsonArray OfGroups(Func<IdentityRow, bool> filter) => new([.. groups.Where(filter).Select(group
            => new JsonObject { ["group"] = McDirectory.NameOf(group), ["policies"] = McCall.List(policies[group.Id]) })]);
    }

    // A member of a group has no row before their first sign-in.
    private static async Task<List<IdentityRow>> DirectoryUsersAsync(IamCall call, string[] names)
    {
        List<IdentityRow> users = [];
        foreach (string name in names)
        {
            try
            {
                users.Add(await McDirectory.FindAsync(call, IdentityType.IdentityUser, name));
            }
            catch (IamError error) when (error.Status == 404)
            {
                // The filter matches nothing.
            }
        }

        return users;
    }

    private static JsonObject OfPolicy(IGrouping<string, IdentityRow> holders) => new()
    {
        ["policy"] = holders.Key,
        ["users"] = McCall.List(holders.Where(row => row.Kind == IdentityType.IdentityUser).Select(McDirectory.NameOf)),
        ["groups"] = McCall.List(holders.Where(row => row.Kind == IdentityType.IdentityGroup).Select(McDirectory.NameOf)),
    };
}
