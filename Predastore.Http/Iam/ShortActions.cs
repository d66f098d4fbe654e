using System.Text.Json.Nodes;
using System.Xml.Linq;
using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Http.Identity;
using Predastore.Http.Policies;
using Predastore.Http.PolicyRows;
using Predastore.Http.Settings;
using Predastore.Shards;

namespace Predastore.Http.Iam;

/// <summary>What takes several calls of the IAM API, in one: a user with his rights and key, and his end. Only for administrators.</summary>
internal static class ShortActions
{
    private const string BucketRights = "bucket-rights";

    private static readonly string[] Reading = ["s3:GetObject", "s3:GetObjectVersion", "s3:GetObjectTagging", "s3:GetObjectAttributes", "s3:ListBucket", "s3:ListBucketVersions", "s3:GetBucketLocation"];
    private static readonly string[] Writing = ["s3:PutObject", "s3:PutObjectTagging", "s3:DeleteObject", "s3:AbortMultipartUpload", "s3:ListMultipartUploadParts", "s3:ListBucketMultipartUploads"];

    public static readonly IReadOnlyDictionary<string, IamAction> All = new Dictionary<string, IamAction>
    {
        ["AddUser"] = AddUserAsync,
        ["SetUser"] = SetUserAsync,
        ["AllowGroup"] = AllowGroupAsync,
        ["DisallowGroup"] = Named.Delete(GroupRoles.FindAsync),
        ["RemoveUser"] = RemoveUserAsync,
        ["SetUserStatus"] = async call =>
        {
            IdentityRow user = await call.FindAsync(IdentityType.IdentityUser, call.Needed("UserName"));
            string status = call.Needed("Status");
            if (status is not ("Active" or "Inactive"))
                throw IamError.Invalid("Status must be Active or Inactive.");
            await UserStatus.SetUserAsync(call, user, isDisabled: status == "Inactive");
            await EnableCreatedAsync(call, user);
            return [];
        },
        ["AddKey"] = AddKeyAsync,
        ["RemoveKey"] = Named.Delete(KeyAsync),
        ["SetKeyStatus"] = async call =>
        {
            IdentityRow key = await KeyAsync(call);
            KeyActions.SetStatus(call, key);
            await EnableCreatedAsync(call, key);
            return [];
        },
        ["AddGroup"] = async call =>
        {
            string name = call.NeededName("GroupName", 128);
            IdentityRow group = await Named.NewAsync(call, IdentityType.IdentityGroup, name);
            XElement remarks = await GiveRightsAsync(call, group);
            call.Put(group);
            return [remarks];
        },
        ["RemoveGroup"] = async call =>
        {
            IdentityRow group = await call.FindAsync(IdentityType.IdentityGroup, call.Needed("GroupName"));

            // The members of an LDAP group keep its id, because the group can get a row again.
            List<IdentityRow> members =
                group.Directory is null ? await call.ReferringAsync(IdentityType.IdentityUser, group.Id) : [];
            foreach (IdentityRow user in members)
            {
                user.Groups.Remove(group.Id);
                call.Put(user);
            }

            call.Delete(group);
            return [];
        },
        ["SetPolicy"] = SetPolicyAsync,
        ["GetPolicyDocument"] = GetPolicyAsync,
        ["GrantRights"] = async call =>
        {
            IdentityRow row = call["GroupName"] is { } group
                ? await DirectoryRows.FindHolderAsync(call, IdentityType.IdentityGroup, group)
                : await DirectoryRows.FindHolderAsync(call, IdentityType.IdentityUser, call.Needed("UserName"));
            XElement remarks = await GiveRightsAsync(call, row);
            call.Put(row);
            return [remarks];
        },
        ["RevokePolicy"] = async call =>
        {
            IdentityRow row = await HolderAsync(call);
            string name = call.Needed("PolicyName");
            if (row.Inline.FirstOrDefault(inline => inline.Name == name) is { } inline)
                row.Inline.Remove(inline);
            else if (!row.Policies.Remove((await PolicyAsync(call, name)).Id))
                throw IamError.NoSuchEntity($"The policy {name} of {row.Name}");
            call.Put(row);
            return [];
        },
    };

    private static async Task EnableCreatedAsync(IamCall call, IdentityRow creator)
    {
        if (call.Has(creator.Inactive ? "WithCreated" : Revocation.Parameter))
            throw IamError.Invalid($"{Revocation.Parameter} is for the status Inactive, and WithCreated for Active.");
        if (call.OneOf("WithCreated", "true", "false") == "true")
            await Revocation.UndoAsync(call, creator);
    }

    private static async Task<object?[]> AddUserAsync(IamCall call)
    {
        string name = call.NeededName("UserName");
        IdentityRow user = await Named.NewAsync(call, IdentityType.IdentityUser, name);
        foreach (string group in call.Members("Groups"))
            user.Groups.Add((await call.PeekAsync(IdentityType.IdentityGroup, group) ?? throw IamError.NoSuchEntity($"The group {group}")).Id);
        XElement remarks = await GiveRightsAsync(call, user);
        call.Put(user);
        (IdentityRow key, string secret) = KeyActions.New(call, user);
        call.Put(key);
        return [.. Secret(name, key, secret), remarks];
    }

    private static async Task<object?[]> SetUserAsync(IamCall call)
    {
        string name = call.NeededName("UserName");
        call.Require(Arns.Of(IdentityType.IdentityUser, call.Account, "/", name));
        IdentityRow user = await GivenUsers.FindOrAddAsync(call, name);
        await GivenUsers.SetKeyAsync(call, user, call.Needed("AccessKeyId"), call.Needed("SecretAccessKey"));
        return [await ReplaceRightsAsync(call, user)];
    }

    private static async Task<object?[]> AllowGroupAsync(IamCall call)
    {
        IdentityRow role = await GroupRoles.FindOrAddAsync(call);
        return [new XElement("Arn", Arns.Of(role)), await ReplaceRightsAsync(call, role)];
    }

    private static async Task<XElement> ReplaceRightsAsync(IamCall call, IdentityRow row)
    {
        row.Policies.Clear();
        if (row.Inline.FirstOrDefault(inline => inline.Name == BucketRights) is { } old)
            row.Inline.Remove(old);
        XElement remarks = await GiveRightsAsync(call, row);
        call.Put(row);
        return remarks;
    }

    private static async Task<object?[]> RemoveUserAsync(IamCall call)
    {
        await GivenUsers.RemoveAsync(call, await call.FindAsync(IdentityType.IdentityUser, call.Needed("UserName")));
        return [];
    }

    private static async Task<object?[]> AddKeyAsync(IamCall call)
    {
        IdentityRow owner = call["UserName"] is { } name
            ? await DirectoryRows.FindHolderAsync(call, IdentityType.IdentityUser, name)
            : new IdentityRow { Kind = IdentityType.IdentityAccount, Id = call.Account, Name = "root" };
        if (owner.Kind == IdentityType.IdentityAccount)
            call.Require(Arns.Of(owner));
        (string? id, string? given) = call["AccessKeyId"] is null ? default((string?, string?)) : AccountActions.GivenKey(call);
        if (id is not null && (await call.FindAsync(IdentityType.IdentityKey, [id])).Count > 0)
            throw IamError.Exists($"The access key {id}");
        (IdentityRow key, string secret) = KeyActions.New(call, owner, id, given);
        key.Description = call.Description();
        if (Buckets(call) is { } policy)
            key.Document = policy;
        await KeyLimits.ApplyAsync(call, key, old: null);
        await KeyActions.PutAsync(call, key);
        return [.. Secret(owner.Name, key, secret), key.ExpiresMs == 0 ? null : IamXml.List(
            "Remarks", [TimeText.Format(key.ExpiresMs)], end => $"The key expires at {end}, like the one that created it.")];
    }

    private static object?[] Secret(string user, IdentityRow key, string secret)
        => [new XElement("UserName", user), new XElement("AccessKeyId", key.Id), new XElement("SecretAccessKey", secret)];

    private static async Task<IdentityRow> KeyAsync(IamCall call)
    {
        string id = call.Needed("AccessKeyId");
        call.Target = $"access key {id}";
        return (await call.FindAsync(IdentityType.IdentityKey, [id])).Find(key => key.Account == call.Account)
            ?? throw IamError.NoSuchEntity($"The access key {id} in account {call.Account}");
    }

    private static Task<IdentityRow> HolderAsync(IamCall call) => call["GroupName"] is { } group
        ? call.FindAsync(IdentityType.IdentityGroup, group)
        : call.FindAsync(IdentityType.IdentityUser, call.Needed("UserName"));

    private static async Task<IdentityRow> PolicyAsync(IamCall call, string name, bool attaches = false)
    {
        if (name.StartsWith("arn:", StringComparison.Ordinal))
            return await Attachments.FindPolicyAsync(call, name);
        return await call.PeekAsync(IdentityType.IdentityPolicy, name)
            ?? (call.Caller.StockPolicies is { } stock ? await stock(call, name, attaches) : null)
            ?? await Attachments.PeekPolicyAsync(call, Arns.BuiltInPolicy + name)
            ?? throw IamError.NoSuchEntity($"The policy {name}");
    }

    private static async Task<object?[]> GetPolicyAsync(IamCall call)
    {
        string name = call.Needed("PolicyName");
        if ((call["UserName"], call["GroupName"]) is (not null, not null))
            throw IamError.Invalid("Specify either a user or a group.");
        if ((call["UserName"] ?? call["GroupName"]) is not null)
        {
            IdentityRow holder = await HolderAsync(call);
            NamedPolicy inline = holder.Inline.FirstOrDefault(one => one.Name == name)
                ?? throw IamError.NoSuchEntity($"The inline policy {name} of {holder.Name}");
            return [new XElement("PolicyDocument", inline.Text.ToStringUtf8())];
        }

        IdentityRow policy = await PolicyAsync(call, name);
        return
        [
            new XElement("Arn", Attachments.ArnOf(policy)),
            new XElement("PolicyDocument", PolicyTexts.Default(policy).Text.ToStringUtf8()),
            await RemarksAsync(call, holder: null, policy),
        ];
    }

    // Returns what the policies that it attaches say in vain.
    private static async Task<XElement> GiveRightsAsync(IamCall call, IdentityRow row)
    {
        var policies = new List<IdentityRow>();
        foreach (string name in call.Members("Policies").Distinct())
            policies.Add(await PolicyAsync(call, name, attaches: true));
        row.Policies.AddRange([.. policies.Select(policy => policy.Id).Except(row.Policies)]);

        NamedPolicy? old = row.Inline.FirstOrDefault(inline => inline.Name == BucketRights);
        if (Buckets(call, old) is { } text)
        {
            if (old is null)
                row.Inline.Add(new NamedPolicy { Name = BucketRights, Text = text });
            else
                old.Text = text;
        }

        return await RemarksAsync(call, row, [.. policies]);
    }

    private static async Task<XElement> RemarksAsync(IamCall call, IdentityRow? holder, params IdentityRow[] policies)
    {
        List<string?> remarks = [];
        foreach (IdentityRow policy in policies)
        {
            PolicyDocument document = PolicyTexts.Read(PolicyTexts.Default(policy).Text.Span, PolicyKind.Identity);
            remarks.AddRange(PolicyRules.FindIdle(document, BucketSettings.Actions)
                .Select(remark => $"{remark.Text} ({policy.Name}, line {remark.Place.Line}, column {remark.Place.Column})"));
            remarks.AddRange((await IdleClaims.FindAsync(call, document, holder)).Select(text => $"{text} ({policy.Name})"));
            if (BuiltInPolicies.Find(Arns.BuiltInPolicy + policy.Name) is { Scope: PolicyScope.Cluster, Arn: var arn }
                && arn != policy.Id)
                remarks.Add($"{policy.Name} is a policy of this account. For the built-in one, specify {arn}");
            remarks.Add(await AdminGuard.FindBarAsync(call, policy));
        }

        return IamXml.List("Remarks", remarks.OfType<string>(), remark => remark);
    }

    // A policy for the buckets that the call names, and for those of the policy before; null if it names none.
    private static ByteString? Buckets(IamCall call, NamedPolicy? before = null)
    {
        var statements = new List<JsonNode?>();
        Add(call.Members("MayRead"), Reading);
        Add(call.Members("MayWrite"), [.. Reading, .. Writing]);
        statements.AddRange(call.Members("MayRestore").Select(bucket => Protocol.ResourceName.IsValidBucket(bucket)
            ? Allow(RewindAction.Restore, S3Arn.Bucket(bucket))
            : throw IamError.Invalid($"{bucket} is not a bucket name. To limit restores to a prefix, give it to --may-write.")));
        if (statements.Count == 0)
            return null;
        if (before is not null)
        {
            JsonArray old = JsonNode.Parse(before.Text.Span)!["Statement"]!.AsArray();
            statements.InsertRange(0, old.Select(statement => statement?.DeepClone()));
        }

        var policy = new JsonObject { ["Version"] = "2012-10-17", ["Statement"] = new JsonArray([.. statements]) };
        return PolicyActions.Checked(policy.ToJsonString(), PolicyKind.Identity);

        void Add(IEnumerable<string> places, string[] actions)
        {
            foreach (string place in places)
                statements.AddRange(Place(place, actions));
        }
    }

    // A place is a bucket, BUCKET/FOLDER/ or BUCKET/PREFIX*: then only keys that begin so may be listed and used.
    private static IEnumerable<JsonObject> Place(string place, string[] actions)
    {
        string[] names = place.Split('/', 2);
        if (!Protocol.ResourceName.IsValidBucket(names[0]))
            throw IamError.Invalid($"{place} is neither a bucket name nor BUCKET/PREFIX.");
        string prefix = PatternText.Escape(names.ElementAtOrDefault(1) switch
        {
            null or "" => "",
            [.., '/'] and var folder => folder,
            [.. var start, '*'] => start,
            _ => throw IamError.Invalid($"{place} is ambiguous. Write {ShellText.Word(place + "/")} for that folder, or "
                + $"{ShellText.Word(place + "*")} for all keys that begin so, also in other folders."),
        });
        ILookup<bool, string> ofBucket = actions.ToLookup(action => S3Actions.Find(action)!.Resource == S3ResourceType.Bucket);
        yield return Allow(ListOf(ofBucket[false]), S3Arn.Object(names[0], prefix + "*"));
        if (prefix.Length == 0)
        {
            yield return Allow(ListOf(ofBucket[true]), S3Arn.Bucket(names[0]));
            yield break;
        }

        JsonObject listing = Allow(
            ListOf(ofBucket[true].Where(action => action.StartsWith("s3:List", StringComparison.Ordinal))), S3Arn.Bucket(names[0]));
        listing["Condition"] = new JsonObject { ["StringLike"] = new JsonObject { ["s3:prefix"] = prefix + "*" } };
        yield return listing;
        yield return Allow("s3:GetBucketLocation", S3Arn.Bucket(names[0]));

        static JsonArray ListOf(IEnumerable<string> actions) => new([.. actions.Select(action => (JsonNode)action)]);
    }

    private static JsonObject Allow(JsonNode action, string resource)
        => new() { ["Effect"] = "Allow", ["Action"] = action, ["Resource"] = resource };

    private static async Task<object?[]> SetPolicyAsync(IamCall call)
    {
        string name = call.NeededName("PolicyName", 128);
        call.Require(Arns.Of(IdentityType.IdentityPolicy, call.Account, "/", name));
        IdentityRow policy = await call.PeekAsync(IdentityType.IdentityPolicy, name)
            ?? call.New(IdentityType.IdentityPolicy, name);

        ByteString text = PolicyActions.Checked(call.Needed("PolicyDocument"), PolicyKind.Identity);
        PolicyActions.Renew(policy, text, call.NowMs);
        call.Put(policy);
        return [new XElement("Arn", Arns.Of(policy)), await RemarksAsync(call, holder: null, policy)];
    }
}
