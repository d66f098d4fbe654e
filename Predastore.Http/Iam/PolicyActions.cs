using System.Security.Cryptography;
using System.Text;
using System.Xml.Linq;
using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Http.Identity;
using Predastore.Http.Policies;
using Predastore.Http.PolicyRows;

namespace Predastore.Http.Iam;

/// <summary>Managed policies and their versions.</summary>
internal static class PolicyActions
{
    private const int NameMax = 128;
    private const int VersionsMax = 5;

    /// <summary>Of all versions of a policy, with their white space: they are one row.</summary>
    private const int VersionsBytesMax = 192 << 10;

    private const string AsPermissions = "PermissionsPolicy", AsBoundary = "PermissionsBoundary";

    public static readonly IReadOnlyDictionary<string, IamAction> All = new Dictionary<string, IamAction>
    {
        ["CreatePolicy"] = CreateAsync,
        ["GetPolicy"] = async call =>
        {
            IdentityRow policy = await NamedAsync(call);
            object?[] content = Content(policy, await UsersAsync(call, policy.Id));
            return [new XElement("Policy", content, policy.Tags.Count > 0 ? IamXml.Tags(policy.Tags) : null)];
        },
        ["DeletePolicy"] = async call =>
        {
            IdentityRow policy = await OwnAsync(call);
            if ((await UsersAsync(call, policy.Id)).Count > 0)
                throw IamError.DeleteConflict("Cannot delete a policy attached to entities.");
            if (policy.Versions.Count > 1)
                throw IamError.DeleteConflict("This policy has more than one version. Before you delete a policy, you must delete the policy's versions.");
            call.Delete(policy);
            return [];
        },
        ["ListPolicies"] = ListAsync,
        ["ListEntitiesForPolicy"] = ListEntitiesAsync,
        ["CreatePolicyVersion"] = async call =>
        {
            IdentityRow policy = await OwnAsync(call);
            RequireUnchanged(call, PolicyTexts.Default(policy).Text);
            ByteString text = Checked(call.Needed("PolicyDocument"), PolicyKind.Identity);
            if (policy.Versions.Count >= VersionsMax)
                throw IamError.Limit("A managed policy can have up to 5 versions. Before you create a new version, you must delete an existing version.");
            var version = new PolicyVersion { Number = ++policy.LastVersion, CreatedMs = call.NowMs, Text = text };
            policy.Versions.Add(version);
            if (SizeOf(policy) is > VersionsBytesMax and int size)
            {
                throw IamError.Limit(
                    $"The versions of {policy.Name} would have {size} bytes, and the limit is {VersionsBytesMax}. "
                    + "Delete a version first, or remove whitespace.");
            }

            if (call["SetAsDefault"] == "true")
                policy.DefaultVersion = version.Number;
            call.Put(policy);
            return [new XElement("PolicyVersion", Content(policy, version))];
        },
        ["GetPolicyVersion"] = async call =>
        {
            IdentityRow policy = await NamedAsync(call);
            PolicyVersion version = Version(call, policy);
            return [new XElement("PolicyVersion", IamXml.Policy("Document", version.Text.Span), Content(policy, version))];
        },
        ["ListPolicyVersions"] = async call =>
        {
            IdentityRow policy = await NamedAsync(call);
            return Paging.List(call, "Versions", [.. policy.Versions.Reverse()], version => Content(policy, version));
        },
        ["DeletePolicyVersion"] = Named.Change(OwnAsync, (call, policy) =>
        {
            PolicyVersion version = Version(call, policy);
            if (version.Number == policy.DefaultVersion)
                throw IamError.DeleteConflict("Cannot delete the default version of a policy.");
            policy.Versions.Remove(version);
        }),
        ["SetDefaultPolicyVersion"] = Named.Change(
            OwnAsync, (call, policy) => policy.DefaultVersion = Version(call, policy).Number),
    };

    /// <summary>The policy of the account that <c>PolicyArn</c> names.</summary>
    /// <exception cref="IamError">AccessDenied for a built-in one: nobody can change it.</exception>
    public static async Task<IdentityRow> OwnAsync(IamCall call)
    {
        IdentityRow policy = await NamedAsync(call);
        return policy.Account == call.Account ? policy : throw IamError.Denied(
            $"The policy {policy.Id} is built in and cannot be changed.");
    }

    /// <summary>The text of a policy that is to be saved.</summary>
    /// <exception cref="IamError">MalformedPolicyDocument.</exception>
    public static ByteString Checked(string text, PolicyKind kind)
    {
        byte[] bytes = Encoding.UTF8.GetBytes(text);
        try
        {
            PolicyDocument document = PolicyDocument.Parse(bytes, kind);
            if (kind == PolicyKind.Trust)
                PolicyRules.CheckTrustPolicy(document);
            else
                PolicyRules.CheckIdentityPolicy(document);
            return ByteString.CopyFrom(bytes);
        }
        catch (PolicyException error)
        {
            throw IamError.Malformed(error);
        }
    }

    /// <summary>An editor sends the hash of the text that it has opened, so that saving cannot undo a later revocation.</summary>
    /// <param name="current">The text in force; null if the policy is gone.</param>
    /// <exception cref="IamError">PolicyChanged.</exception>
    public static void RequireUnchanged(IamCall call, ByteString? current)
    {
        if (call.Has("IfSha256")
            && (current is null || call["IfSha256"] != Convert.ToHexStringLower(SHA256.HashData(current.Span))))
        {
            throw new IamError("PolicyChanged", 409, $"Somebody has {(current is null ? "deleted" : "changed")} this policy "
                + "since you opened it, so nothing was saved. Copy your text, and open the policy again.");
        }
    }

    /// <summary>Puts a new text in force. If the policy has too many versions, or too large ones, the oldest go.</summary>
    public static void Renew(IdentityRow policy, ByteString text, long nowMs)
    {
        while (policy.Versions.Count >= VersionsMax || SizeOf(policy) + text.Length > VersionsBytesMax)
            policy.Versions.Remove(policy.Versions.First(version => version.Number != policy.DefaultVersion));
        policy.Versions.Add(new PolicyVersion { Number = ++policy.LastVersion, CreatedMs = nowMs, Text = text });
        policy.DefaultVersion = policy.LastVersion;
    }

    private static async Task<IdentityRow> NamedAsync(IamCall call)
    {
        string arn = call.Needed("PolicyArn");
        IdentityRow? policy = await Attachments.PeekPolicyAsync(call, arn);
        await call.RequireAsync(arn, policy);
        return policy ?? throw IamError.NoSuchEntity($"Policy {arn}");
    }

    private static int SizeOf(IdentityRow policy) => policy.Versions.Sum(version => version.Text.Length);

    private static async Task<object?[]> CreateAsync(IamCall call)
    {
        string name = call.NeededName("PolicyName", NameMax), path = call.Path();
        IdentityRow policy = await Named.NewAsync(call, IdentityType.IdentityPolicy, name, path);
        policy.Description = call.Description();
        (policy.DefaultVersion, policy.LastVersion) = (1, 1);
        policy.Versions.Add(new PolicyVersion { Number = 1, CreatedMs = call.NowMs, Text = Checked(call.Needed("PolicyDocument"), PolicyKind.Identity) });
        policy.Tags.AddRange(call.Tags());
        call.Put(policy);
        return [new XElement("Policy", Content(policy, []), policy.Tags.Count > 0 ? IamXml.Tags(policy.Tags) : null)];
    }

    private static async Task<object?[]> ListAsync(IamCall call)
    {
        call.Require(Arns.Of(IdentityType.IdentityPolicy, call.Account, "/", ""));
        string scope = call.OneOf("Scope", "All", "AWS", "Local") ?? "All";
        string? usage = call.OneOf("PolicyUsageFilter", AsPermissions, AsBoundary);
        bool onlyUsed = usage is not null || call["OnlyAttached"] == "true";
        List<IdentityRow> users = await UsersAsync(call, "");
        List<IdentityRow> all = scope == "AWS" ? [] : await call.ReferringAsync(IdentityType.IdentityPolicy, "");
        if (scope != "Local")
            all.AddRange(BuiltInPolicies.All.Select(Attachments.RowOf));
        all.RemoveAll(policy => !Paging.HasPath(call, policy) || (onlyUsed && !users.Exists(user => Uses(user, policy, usage))));
        return Paging.List(call, "Policies", all, policy => Content(policy, users));
    }

    private static async Task<object?[]> ListEntitiesAsync(IamCall call)
    {
        IdentityRow policy = await NamedAsync(call);
        string? kind = call.OneOf("EntityFilter", "User", "Role", "Group", "LocalManagedPolicy", "AWSManagedPolicy");
        string? usage = call.OneOf("PolicyUsageFilter", AsPermissions, AsBoundary);
        List<IdentityRow> users = await UsersAsync(call, policy.Id);
        users.RemoveAll(row => !Uses(row, policy, usage) || !Paging.HasPath(call, row) || (kind is not null && !Is(row, kind)));
        (IdentityRow[] page, IEnumerable<XElement> end) = Paging.Cut(call, users);
        return [Of("Group"), Of("User"), Of("Role"), .. end];

        XElement Of(string name) => IamXml.List(
            $"Policy{name}s", page.Where(row => Is(row, name)),
            row => new object[] { new XElement(name + "Name", row.Name), new XElement(name + "Id", row.Id) });

        static bool Is(IdentityRow row, string name)
            => string.Equals(Arns.NameOf(row.Kind), name, StringComparison.OrdinalIgnoreCase);
    }

    // Without a usage, either counts.
    private static bool Uses(IdentityRow row, IdentityRow policy, string? usage)
        => (usage != AsBoundary && row.Policies.Contains(policy.Id)) || (usage != AsPermissions && row.Boundary == policy.Id);

    /// <summary>Everybody who has a policy, also as his boundary.</summary>
    public static async Task<List<IdentityRow>> UsersAsync(IamCall call, string policy)
    {
        var found = new List<IdentityRow>();
        foreach (IdentityType kind in (IdentityType[])[IdentityType.IdentityGroup, IdentityType.IdentityRole, IdentityType.IdentityUser])
            found.AddRange(await call.ReferringAsync(kind, policy));
        return found;
    }

    private static object?[] Content(IdentityRow policy, List<IdentityRow> users) =>
    [
        new XElement("PolicyName", policy.Name), new XElement("PolicyId", policy.Id), new XElement("Arn", Attachments.ArnOf(policy)),
        new XElement("Path", policy.Path), new XElement("DefaultVersionId", $"v{policy.DefaultVersion}"),
        new XElement("AttachmentCount", users.Count(user => Uses(user, policy, AsPermissions))),
        new XElement("PermissionsBoundaryUsageCount", users.Count(user => Uses(user, policy, AsBoundary))),
        IamXml.Flag("IsAttachable", true), IamXml.Text("Description", policy.Description),
        IamXml.Time("CreateDate", policy.CreatedMs), IamXml.Time("UpdateDate", policy.Versions.Max(version => version.CreatedMs)),
    ];

    private static object[] Content(IdentityRow policy, PolicyVersion version) =>
    [
        new XElement("VersionId", $"v{version.Number}"), IamXml.Flag("IsDefaultVersion", version.Number == policy.DefaultVersion),
        IamXml.Time("CreateDate", version.CreatedMs),
    ];

    private static PolicyVersion Version(IamCall call, IdentityRow policy)
    {
        string id = call.Needed("VersionId");
        return policy.Versions.FirstOrDefault(version => $"v{version.Number}" == id)
            ?? throw IamError.NoSuchEntity($"Version {id} of the policy {policy.Name}");
    }
}
