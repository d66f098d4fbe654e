using System.Text.Json;
using System.Text.Json.Nodes;
using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Http.Iam;
using Predastore.Http.Identity;
using Predastore.Http.Policies;
using Predastore.Http.PolicyRows;

namespace Predastore.Http.Minio.Mc;

/// <summary><c>mc admin policy</c>. Texts are translated as by the import, so they mean here what they meant in MinIO.</summary>
internal static class McPolicies
{
    private const int NameMax = 128;

    public static readonly (string Route, McAction Action)[] All =
    [
        ("PUT add-canned-policy", new("CreatePolicy", AddAsync)),
        ("DELETE remove-canned-policy", new("DeletePolicy", RemoveAsync)),
        ("GET list-canned-policies", new("ListPolicies", ListAsync)),
        ("GET info-canned-policy", new("GetPolicy", InfoAsync)),
        ("POST idp/builtin/policy/attach", Change(attaches: true)),
        ("POST idp/builtin/policy/detach", Change(attaches: false)),
        ("POST idp/ldap/policy/attach", Change(attaches: true)),
        ("POST idp/ldap/policy/detach", Change(attaches: false)),
        // 'mc admin policy set' of the versions before 2023.
        ("PUT set-user-or-group-policy", new("AttachPolicy", SetAsync)),
    ];

    /// <summary>Puts the translation of a document in force for a policy or key, and keeps the original beside it.</summary>
    /// <exception cref="IamError">A part of it would have no effect, or another one.</exception>
    public static void Write(IamCall call, IdentityRow row, JsonElement document)
    {
        if (row.Kind == IdentityType.IdentityKey)
            row.Document = MinioPolicy.IsEmpty(document) ? ByteString.Empty : Translate(document);
        else
            PolicyActions.Renew(row, Translate(document), call.NowMs);
        if (row.Owner == call.Account && !row.Document.IsEmpty && PolicyScopes.NeededBy(row.Document) == PolicyScope.Cluster)
            throw Malformed(MinioAdminRights.NotForRootKeys);
        MinioOriginals.KeepPolicy(row, MinioPolicy.IsEmpty(document) ? null : document.GetRawText());
    }

    /// <inheritdoc cref="StockPolicySource"/>
    public static async Task<IdentityRow?> FindStockAsync(IamCall call, string name, bool stores)
    {
        IdentityRow? policy = StockPolicies.All.ContainsKey(name) ? OfStock(call, name) : null;
        if (policy is not null && stores)
            await StoreStockAsync(call, policy);
        return policy;
    }

    private static ByteString Translate(JsonElement policy)
    {
        var conversion = new MinioPolicy { HasDirectory = true };
        string? text = conversion.Convert(policy);
        return text is not null && conversion.Losses.Count == 0
            ? PolicyActions.Checked(text, PolicyKind.Identity)
            : throw Malformed(string.Join(". ", conversion.Losses.Distinct().DefaultIfEmpty("It has no statement")));
    }

    private static IamError Malformed(string why) => new(
        "XMinioMalformedIAMPolicy", 400, $"The policy would behave differently than in MinIO, so nothing was changed. {why}");

    private static McAction Change(bool attaches)
        => new(attaches ? "AttachPolicy" : "DetachPolicy", (call, asked) => ChangeAsync(call, asked, attaches))
        {
            IsBodySealed = true,
            IsAnswerSealed = true,
        };

    // mc shows no warnings, so a policy whose admin actions would have no effect is refused.
    private static async Task PutPolicyAsync(IamCall call, IdentityRow policy)
    {
        if (await AdminGuard.FindBarAsync(call, policy) is { } bar)
        {
            await call.RequireLevelOfSitesAsync(Feature.Administrators, "A policy with admin actions");
            throw call.Caller.ManagesAdministrators
                ? Malformed($"{bar}. Then repeat this command")
                : IamError.Denied($"Access Denied. A policy with admin actions needs {AdminRoutes.ManageAdministrators}.");
        }

        call.Put(policy);
    }

    private static async Task<JsonNode?> AddAsync(IamCall call, McCall asked)
    {
        string name = asked.Parameter("name");
        call.Target = $"policy {name}";
        if (!IamCall.IsName(name, NameMax))
            throw IamError.Invalid($"A policy name must have 1 to {NameMax} letters, digits or characters of _+=,.@-");
        IdentityRow policy = await call.PeekAsync(IdentityType.IdentityPolicy, name)
            ?? call.New(IdentityType.IdentityPolicy, name);
        if (policy.Name != name)
            throw IamError.Exists($"Names are case-insensitive, and the policy {policy.Name}");
        Write(call, policy, asked.Body);
        await PutPolicyAsync(call, policy);
        return null;
    }

    private static async Task<JsonNode?> RemoveAsync(IamCall call, McCall asked)
    {
        (IdentityRow policy, bool isNew) = await FindAsync(call, asked.Parameter("name"));
        call.Target = $"policy {policy.Name}";
        if (isNew || BuiltInPolicies.Find(policy.Id) is not null)
            throw IamError.Invalid($"The policy {policy.Name} is built in, so it cannot be removed.");
        if ((await PolicyActions.UsersAsync(call, policy.Id)).Count > 0)
            throw new IamError("XMinioIAMPolicyInUse", 400, $"The policy {policy.Name} is in use. Detach it first.");
        call.Delete(policy);
        return null;
    }

    private static async Task<JsonNode?> ListAsync(IamCall call, McCall asked)
    {
        IEnumerable<IdentityRow> all = (await call.ReferringAsync(IdentityType.IdentityPolicy, ""))
            .Concat(StockPolicies.All.Keys.Select(name => OfStock(call, name)));
        return new JsonObject(
            all.DistinctBy(policy => policy.Name).Select(policy => KeyValuePair.Create(policy.Name, TextOf(policy))));
    }

    private static async Task<JsonNode?> InfoAsync(IamCall call, McCall asked)
    {
        (IdentityRow policy, _) = await FindAsync(call, asked.Parameter("name"));
        return asked.Target["v"] != "2" ? TextOf(policy) : new JsonObject
        {
            ["PolicyName"] = policy.Name,
            ["Policy"] = TextOf(policy),
            ["CreateDate"] = McCall.Time(policy.CreatedMs),
            ["UpdateDate"] = McCall.Time(PolicyTexts.Default(policy).CreatedMs),
        };
    }

    private static async Task<JsonNode?> ChangeAsync(IamCall call, McCall asked, bool attaches)
    {
        (IdentityType kind, string holderName) = (asked.Text("user"), asked.Text("group")) switch
        {
            ({ } user, null) => (IdentityType.IdentityUser, user),
            (null, { } group) => (IdentityType.IdentityGroup, group),
            _ => throw IamError.Invalid("Specify either a user or a group."),
        };
        IdentityRow holder = await HolderAsync(call, kind, holderName, asked.IsOfLdap, attaches);
        if (asked.Member("policies") is not { ValueKind: JsonValueKind.Array } names)
            throw IamError.Invalid("Specify at least one policy.");
        var changed = new JsonArray();
        foreach (string name in names.EnumerateArray().Select(name => name.ToString()).Distinct())
        {
            if (attaches
                ? await AttachAsync(call, holder, name)
                : holder.Policies.Remove((await FindAsync(call, name)).Policy.Id))
                changed.Add((JsonNode)name);
        }

        if (changed.Count == 0)
            throw new IamError(IamError.AlreadyApplied, 400, "The policy change is already in effect.");
        Put(call, holder, changed.Select(name => $"{name}"));
        return new JsonObject
        {
            [attaches ? "policiesAttached" : "policiesDetached"] = changed,
            ["updatedAt"] = McCall.Time(call.NowMs)
        };
    }

    private static async Task<JsonNode?> SetAsync(IamCall call, McCall asked)
    {
        string name = asked.Parameter("userOrGroup");
        IdentityType kind = asked.Target["isGroup"] == "true" ? IdentityType.IdentityGroup : IdentityType.IdentityUser;
        string[] policies = [.. (asked.Target["policyName"] ?? "").Split(',', StringSplitOptions.RemoveEmptyEntries).Distinct()];
        IdentityRow holder =
            await HolderAsync(call, kind, name, await McDirectory.IsMeantAsync(call, kind, name), grants: policies.Length > 0);
        holder.Policies.Clear();
        foreach (string policy in policies)
            await AttachAsync(call, holder, policy);
        Put(call, holder, policies);
        return null;
    }

    private static Task<IdentityRow> HolderAsync(IamCall call, IdentityType kind, string name, bool isOfLdap, bool grants)
    {
        if (isOfLdap)
            return grants ? McDirectory.ResolveAsync(call, kind, name) : McDirectory.FindAsync(call, kind, name);
        return kind == IdentityType.IdentityGroup ? McGroups.FindAsync(call, name) : McUsers.FindAsync(call, name);
    }

    // The audit row names the holder and the policies.
    private static void Put(IamCall call, IdentityRow holder, IEnumerable<string> policies)
    {
        string kind = holder.Kind == IdentityType.IdentityGroup ? "group" : "user";
        call.Target =
            $"{kind} {holder.Name}, {string.Join(", ", policies.Select(name => $"policy {name}").DefaultIfEmpty("no policy"))}";
        call.Put(holder);
    }

    // Returns false if he has it already.
    private static async Task<bool> AttachAsync(IamCall call, IdentityRow holder, string name)
    {
        (IdentityRow policy, bool isNew) = await FindAsync(call, name);
        if (holder.Policies.Contains(policy.Id))
            return false;
        if (holder.Policies.Count >= Attachments.AttachedMax)
            throw IamError.Limit($"{holder.Name} can have at most {Attachments.AttachedMax} policies. Merge some of them.");
        if (isNew)
            await StoreStockAsync(call, policy);
        holder.Policies.Add(policy.Id);
        return true;
    }

    private static async Task StoreStockAsync(IamCall call, IdentityRow policy)
    {
        await PutPolicyAsync(call, policy);
        call.MarkImplicit(policy);
    }

    private static async Task<(IdentityRow Policy, bool IsNew)> FindAsync(IamCall call, string name)
    {
        IdentityRow? policy = await call.PeekAsync(IdentityType.IdentityPolicy, name)
            ?? await Attachments.PeekPolicyAsync(call, Arns.BuiltInPolicy + name);
        if (policy is not null || StockPolicies.All.ContainsKey(name))
            return (policy ?? OfStock(call, name), policy is null);
        throw new IamError("XMinioAdminNoSuchPolicy", 404, $"The canned policy does not exist: {name}.");
    }

    // A stock policy becomes a policy of the account when somebody gets it.
    private static IdentityRow OfStock(IamCall call, string name)
    {
        IdentityRow policy = call.New(IdentityType.IdentityPolicy, name);
        Write(call, policy, JsonElement.Parse(StockPolicies.All[name]));
        return policy;
    }

    private static JsonNode? TextOf(IdentityRow policy) => JsonNode.Parse(MinioOriginals.PolicyOf(policy));
}
