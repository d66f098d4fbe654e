using System.Text.Json.Nodes;
using Predastore.Actors.Metadata;
using Predastore.Http.Iam;
using Predastore.Http.Identity;

namespace Predastore.Http.Minio.Mc;

/// <summary><c>mc admin user</c>. As after an import, a user has an access key with his own name.</summary>
internal static class McUsers
{
    private const int NameMax = 64;

    public static readonly (string Route, McAction Action)[] All =
    [
        ("PUT add-user", new("CreateUser", AddAsync) { IsBodySealed = true }),
        ("DELETE remove-user", new("DeleteUser", RemoveAsync)),
        ("GET list-users", new("ListUsers", ListAsync) { IsAnswerSealed = true }),
        ("GET user-info", new("GetUser", InfoAsync)),
        // 'mc admin user list' and 'info' ask for the groups of a user.
        ("GET group", new("GetGroup", GroupAsync)),
    ];

    /// <exception cref="IamError">There is no such user.</exception>
    public static async Task<IdentityRow> FindAsync(IamCall call, string name)
    {
        call.RequireNothing($"user {name}");
        return await call.PeekAsync(IdentityType.IdentityUser, name) is { } user && user.Name == name
            ? user
            : throw new IamError("XMinioAdminNoSuchUser", 404, $"The user {name} does not exist.");
    }

    /// <exception cref="IamError">There is no such group.</exception>
    public static async Task<IdentityRow> FindGroupAsync(IamCall call, string name)
    {
        call.RequireNothing($"group {name}");
        return await call.PeekAsync(IdentityType.IdentityGroup, name) ?? throw new IamError(
            "XMinioAdminNoSuchGroup", 404, $"The group {name} does not exist. Create it with 's3d admin group add'.");
    }

    // A user who is there gets the new secret.
    private static async Task<JsonNode?> AddAsync(IamCall call, McCall asked)
    {
        string name = asked.Parameter("accessKey");
        call.RequireNothing($"user {name}");
        if (asked.Text("policy") is not null || asked.Text("status") is not (null or "enabled"))
            throw IamError.Invalid("A new user is enabled and has no policy. Attach one with 'mc admin policy attach'.");
        if (!IamCall.IsName(name, NameMax))
            throw IamError.Invalid($"A user name must have 1 to {NameMax} letters, digits or characters of _+.@-");
        IdentityRow user = await GivenUsers.FindOrAddAsync(call, name);
        await GivenUsers.SetKeyAsync(call, user, name, asked.Text("secretKey") ?? "");
        return null;
    }

    private static async Task<JsonNode?> RemoveAsync(IamCall call, McCall asked)
    {
        await GivenUsers.RemoveAsync(call, await FindAsync(call, asked.Parameter("accessKey")));
        return null;
    }

    private static async Task<JsonNode?> ListAsync(IamCall call, McCall asked)
    {
        call.RequireNothing();
        return await DescribeAsync(call, await call.ReferringAsync(IdentityType.IdentityUser, ""));
    }

    private static async Task<JsonNode?> InfoAsync(IamCall call, McCall asked)
    {
        IdentityRow user = await FindAsync(call, asked.Parameter("accessKey"));
        return (await DescribeAsync(call, [user]))[user.Name]!.DeepClone();
    }

    private static async Task<JsonNode?> GroupAsync(IamCall call, McCall asked)
    {
        IdentityRow group = await FindGroupAsync(call, asked.Parameter("group"));
        List<IdentityRow> members = await call.ReferringAsync(IdentityType.IdentityUser, group.Id);
        return new JsonObject
        {
            ["name"] = group.Name,
            ["status"] = "enabled",
            ["members"] = new JsonArray([.. members.Select(user => JsonValue.Create(user.Name))]),
            ["policy"] = PoliciesOf(group, await NamesAsync(call, IdentityType.IdentityPolicy, group.Policies)),
        };
    }

    private static async Task<JsonObject> DescribeAsync(IamCall call, List<IdentityRow> users)
    {
        Dictionary<string, string> policies =
            await NamesAsync(call, IdentityType.IdentityPolicy, users.SelectMany(user => user.Policies));
        Dictionary<string, string> groups =
            await NamesAsync(call, IdentityType.IdentityGroup, users.SelectMany(user => user.Groups));
        HashSet<(string, string)> off = [.. (await call.FindAsync(IdentityType.IdentityKey, users.Select(user => user.Name)))
            .Where(key => key.Inactive).Select(key => (key.Id, key.Owner))];
        return new JsonObject(users.Select(user => KeyValuePair.Create<string, JsonNode?>(user.Name, new JsonObject
        {
            ["policyName"] = PoliciesOf(user, policies),
            ["status"] = off.Contains((user.Name, user.Id)) ? "disabled" : "enabled",
            ["memberOf"] = new JsonArray([.. user.Groups.Select(id => JsonValue.Create(groups.GetValueOrDefault(id, id)))]),
            ["updatedAt"] = McCall.Time(user.CreatedMs),
        })));
    }

    private static string PoliciesOf(IdentityRow row, Dictionary<string, string> names) => string.Join(
        ',', row.Policies.Select(id => BuiltInPolicies.Find(id)?.Name ?? names.GetValueOrDefault(id, id))
            .Concat(row.Inline.Select(inline => inline.Name)));

    private static async Task<Dictionary<string, string>> NamesAsync(IamCall call, IdentityType kind, IEnumerable<string> ids)
        => (await call.FindAsync(kind, ids.Distinct())).ToDictionary(row => row.Id, row => row.Name);
}
