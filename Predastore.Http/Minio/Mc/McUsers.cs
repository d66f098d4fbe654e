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
        ("PUT set-user-status", new("SetUserStatus", SetStatusAsync)),
    ];

    /// <exception cref="IamError">There is no such user.</exception>
    public static async Task<IdentityRow> FindAsync(IamCall call, string name)
    {
        call.Target = $"user {name}";
        return await call.PeekAsync(IdentityType.IdentityUser, name) is { } user && user.Name == name
            ? user
            : await McDirectory.PeekAsync(call, IdentityType.IdentityUser, name)
                ?? throw new IamError("XMinioAdminNoSuchUser", 404, $"The specified user does not exist: {name}.");
    }

    // An existing user gets the new secret. Every 'user add' says "enabled", and a job that runs again must not undo a lockout.
    private static async Task<JsonNode?> AddAsync(IamCall call, McCall asked)
    {
        string name = asked.Parameter("accessKey");
        call.Target = $"user {name}";
        if (asked.Text("policy") is not null)
            throw IamError.Invalid("A new user has no policy. Attach one with 'mc admin policy attach'.");
        if (!IamCall.IsName(name, NameMax))
            throw IamError.Invalid($"A user name must have 1 to {NameMax} letters, digits or characters of _+.@-");
        IdentityRow user = await GivenUsers.FindOrAddAsync(call, name);
        await GivenUsers.SetKeyAsync(call, user, name, asked.Text("secretKey") ?? "");
        if (McCall.MeansDisabled(asked.Text("status") ?? "enabled"))
        {
            await UserStatus.SetAsync(call, user, isDisabled: true);
            call.Target = $"user {name}, disabled";
        }

        return null;
    }

    private static async Task<JsonNode?> RemoveAsync(IamCall call, McCall asked)
    {
        await GivenUsers.RemoveAsync(call, await FindAsync(call, asked.Parameter("accessKey")));
        return null;
    }

    private static async Task<JsonNode?> ListAsync(IamCall call, McCall asked)
    {
        return await DescribeAsync(call, await call.ReferringAsync(IdentityType.IdentityUser, ""));
    }

    private static async Task<JsonNode?> InfoAsync(IamCall call, McCall asked)
    {
        IdentityRow user = await FindAsync(call, asked.Parameter("accessKey"));
        return (await DescribeAsync(call, [user]))[McDirectory.NameOf(user)]!.DeepClone();
    }

    private static async Task<JsonNode?> SetStatusAsync(IamCall call, McCall asked)
    {
        IdentityRow user = await FindAsync(call, asked.Parameter("accessKey"));
        await UserStatus.SetUserAsync(call, user, McCall.MeansDisabled(asked.Parameter("status")));
        return null;
    }

    private static async Task<JsonObject> DescribeAsync(IamCall call, List<IdentityRow> users)
    {
        Dictionary<string, string[]> policies = await McPolicyEntities.NamesAsync(call, users);
        Dictionary<string, string> groups =
            (await call.FindAsync(IdentityType.IdentityGroup, users.SelectMany(user => user.Groups).Distinct()))
            .ToDictionary(group => group.Id, McDirectory.NameOf);
        HashSet<(string, string)> off = [.. (await call.FindAsync(IdentityType.IdentityKey, users.Select(user => user.Name)))
            .Where(key => key.Inactive).Select(key => (key.Id, key.Owner))];
        var described = new JsonObject();
        foreach (IdentityRow user in users)
        {
            bool isDisabled = user.Inactive || user.Directory is { Revoked.Length: > 0 } || off.Contains((user.Name, user.Id));
            JsonNode one = described[McDirectory.NameOf(user)] = new JsonObject
            {
                ["status"] = isDisabled ? "disabled" : "enabled",
                ["memberOf"] = McCall.List(user.Groups.Where(groups.ContainsKey).Select(id => groups[id])),
                ["updatedAt"] = McCall.Time(user.CreatedMs),
            };

            // Ansible takes an empty policyName for a policy, and tries to detach it.
            if (policies[user.Id].Length > 0)
                one["policyName"] = string.Join(',', policies[user.Id]);
        }

        return described;
    }
}
