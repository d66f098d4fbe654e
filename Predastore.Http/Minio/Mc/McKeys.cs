using System.Text.Json.Nodes;
using Predastore.Actors.Metadata;
using Predastore.Http.Iam;
using Predastore.Http.Identity;
using Predastore.Http.Protocol;

namespace Predastore.Http.Minio.Mc;

/// <summary>
/// <c>mc admin accesskey</c>, <c>mc admin user svcacct</c> and <c>mc idp ldap accesskey</c>. A service account is a further key
/// of a user, or of the root.
/// </summary>
internal static class McKeys
{
    private const int DescriptionMax = 1000;

    // Terraform compares the whole message, so it cannot name the key.
    private const string Missing = "The specified service account is not found (Specified service account does not exist)";

    public static readonly (string Route, McAction Action)[] All =
    [
        ("PUT add-service-account", new("CreateAccessKey", AddAsync) { IsBodySealed = true, IsAnswerSealed = true }),
        ("GET list-service-accounts", new("ListAccessKeys", ListAsync) { IsAnswerSealed = true }),
        ("GET info-service-account", new("GetAccessKey", InfoAsync) { IsAnswerSealed = true }),
        ("GET list-access-keys-bulk", new("ListAccessKeys", ListByUserAsync) { IsAnswerSealed = true }),
        ("GET info-access-key", new("GetAccessKey", InfoAsync) { IsAnswerSealed = true }),
        ("POST update-service-account", new("UpdateAccessKey", EditAsync) { IsBodySealed = true, Status = 204 }),
        ("DELETE delete-service-account", new("DeleteAccessKey", RemoveAsync) { Status = 204 }),
        ("PUT idp/ldap/add-service-account", new("CreateAccessKey", AddAsync) { IsBodySealed = true, IsAnswerSealed = true }),
        ("GET idp/ldap/list-access-keys", new("ListAccessKeys", ListAsync) { IsAnswerSealed = true }),
        ("GET idp/ldap/list-access-keys-bulk", new("ListAccessKeys", ListByUserAsync) { IsAnswerSealed = true }),
    ];

    private static async Task<JsonNode?> AddAsync(IamCall call, McCall asked)
    {
        IdentityRow owner = await McKeyOwners.FindAsync(call, asked, asked.Text("targetUser"), isForNewKey: true);
        (IdentityRow key, string secret) = KeyActions.New(call, owner, asked.Text("accessKey"), asked.Text("secretKey"));
        KeyActions.CheckImported(call, key.Id, secret);
        if ((await call.FindAsync(IdentityType.IdentityKey, [key.Id])).Count > 0)
            throw new IamError("XMinioIAMServiceAccountNotAllowed", 400, $"The access key {key.Id} is already taken.");
        SetTexts(key, asked.Text("name"), asked.Text("description") ?? asked.Text("comment"));
        key.ExpiresMs = EndOf(asked.Text("expiration"), call.NowMs);
        if (asked.Member("policy") is { } policy)
            McPolicies.Write(call, key, policy);

        // The response names the expiry that the key inherits.
        await KeyLimits.ApplyAsync(call, key, old: null);
        call.Target = $"access key {key.Id} of {owner.Name}";
        await KeyActions.PutAsync(call, key);
        return new JsonObject
        {
            ["credentials"] =
                new JsonObject { ["accessKey"] = key.Id, ["secretKey"] = secret, ["expiration"] = McCall.Time(key.ExpiresMs) },
        };
    }

    private static async Task<JsonNode?> ListAsync(IamCall call, McCall asked)
    {
        if (asked.Target["listType"] == "sts-only")
            throw NoSessions();
        (string parameter, string field) = asked.IsOfLdap ? ("userDN", "serviceAccounts") : ("user", "accounts");
        IdentityRow owner = await McKeyOwners.FindAsync(call, asked, asked.Target[parameter]);
        return new JsonObject { [field] = Describe(await call.KeysOfAsync(owner.Id), owner) };
    }

    private static async Task<JsonNode?> ListByUserAsync(IamCall call, McCall asked)
    {
        string type = asked.Parameter("listType");
        List<IdentityRow> owners = await McKeyOwners.ListAsync(call, asked);
        List<IdentityRow> keys = type switch
        {
            "users-only" => [],
            "all" or "svcacc-only" when owners is [var only] => await call.KeysOfAsync(only.Id),
            "all" or "svcacc-only" => await call.ReferringAsync(IdentityType.IdentityKey, ""),
            "sts-only" => throw NoSessions(),
            _ => throw IamError.Invalid("listType must be all, users-only or svcacc-only."),
        };
        ILookup<string, IdentityRow> keysOf = keys.ToLookup(key => key.Owner);
        var answer = new JsonObject();
        foreach (IdentityRow owner in owners)
        {
            JsonArray accounts = Describe(keysOf[owner.Id], owner);
            if (accounts.Count > 0 || type != "svcacc-only")
                answer[McDirectory.NameOf(owner)] = new JsonObject { ["serviceAccounts"] = accounts };
        }

        return answer;
    }

    private static IamError NoSessions() => new("NotImplemented", 501,
        "Temporary keys are not stored, so they cannot be listed. Revoke them with 's3d admin session revoke'.");

    // What the request omits stays unchanged. An empty policy removes the restriction.
    private static async Task<JsonNode?> EditAsync(IamCall call, McCall asked)
    {
        (IdentityRow key, IdentityRow owner) = await FindAsync(call, asked);
        if (asked.Text("newSecretKey") is { } secret)
        {
            KeyActions.CheckImported(call, key.Id, secret);
            key.Secret = KeyActions.New(call, owner, key.Id, secret).Key.Secret;
        }

        if (asked.Member("newPolicy") is { } policy)
            McPolicies.Write(call, key, policy);
        if (asked.Text("newExpiration") is { } expiration)
            key.ExpiresMs = EndOf(expiration, call.NowMs);
        string? status = asked.Text("newStatus");
        if (status is not null)
            KeyActions.SetStatus(call, key, McCall.MeansDisabled(status));
        SetTexts(key, asked.Text("newName"), asked.Text("newDescription"));
        call.Target = $"access key {key.Id} of {owner.Name}{(status is null ? "" : $", {status}")}";
        call.Put(key);
        return null;
    }

    // Null keeps the current text.
    private static void SetTexts(IdentityRow key, string? name, string? description)
    {
        if (name is null && description is null)
            return;
        (string Name, string Description) current = MinioOriginals.TextsOf(key);
        (name, description) = (name ?? current.Name, description ?? current.Description);
        key.Description = description.Length == 0 ? name : name + MinioOriginals.AfterName + description;
        MinioOriginals.KeepName(key, name);
        if (key.Description.Length > DescriptionMax || key.Description.Any(char.IsControl))
            throw IamError.Invalid($"Name and description must be one line of at most {DescriptionMax} characters together.");
    }

    private static async Task<JsonNode?> InfoAsync(IamCall call, McCall asked)
    {
        (IdentityRow key, IdentityRow owner) = await FindAsync(call, asked);
        JsonObject answer = Describe(key, owner);
        if (key.ExpiresMs == 0)
            answer.Remove("expiration");
        (answer["userType"], answer["userProvider"]) = ("Service Account", owner.Directory is null ? "builtin" : "ldap");
        if (owner.Directory is { } entry)
            answer["ldapSpecificInfo"] = new JsonObject { ["username"] = entry.Login };
        answer["policy"] = MinioOriginals.PolicyOf(key);
        return answer;
    }

    private static async Task<JsonNode?> RemoveAsync(IamCall call, McCall asked)
    {
        (IdentityRow key, IdentityRow owner) = await FindAsync(call, asked);
        call.Target = $"access key {key.Id} of {owner.Name}";
        call.Delete(key);
        return null;
    }

    private static JsonArray Describe(IEnumerable<IdentityRow> keys, IdentityRow owner)
        => new([.. keys.Where(key => key.Id != owner.Name).Select(key => Describe(key, owner))]);

    private static JsonObject Describe(IdentityRow key, IdentityRow owner)
    {
        (string name, string description) = MinioOriginals.TextsOf(key);
        return new JsonObject
        {
            ["accessKey"] = key.Id,
            ["parentUser"] = McDirectory.NameOf(owner),
            ["accountStatus"] = key.Inactive ? "off" : "on",
            ["impliedPolicy"] = key.Document.IsEmpty,
            ["name"] = name,
            ["description"] = description,
            // In a list mc needs a time, and takes the year 1970 for no end.
            ["expiration"] = McCall.Time(key.ExpiresMs),
        };
    }

    private static async Task<(IdentityRow Key, IdentityRow Owner)> FindAsync(IamCall call, McCall asked)
    {
        string id = asked.Parameter("accessKey");
        call.Target = $"access key {id}";
        return await call.FindAsync(IdentityType.IdentityKey, [id]) is [var key]
            && await McKeyOwners.OfKeyAsync(call, asked, key) is { } owner && owner.Name != id
            ? (key, owner)
            : throw new IamError("XMinioInvalidIAMCredentials", 404, Missing);
    }

    // Clients write the year 1970, or the year 1, for no end.
    private static long EndOf(string? text, long nowMs)
    {
        long endMs = 0;
        if (text is not null && !HttpDate.TryParseIso(text, out endMs))
            throw IamError.Invalid("The expiration must be a time such as 2027-01-31T00:00:00Z.");
        return endMs <= 0 ? 0 : endMs > nowMs ? endMs : throw IamError.Invalid("The expiration must be in the future.");
    }
}
