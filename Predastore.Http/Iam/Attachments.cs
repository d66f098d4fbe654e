using System.Xml.Linq;
using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Http.Identity;
using Predastore.Http.Policies;
using Predastore.Http.PolicyRows;

namespace Predastore.Http.Iam;

/// <summary>Policies of users, groups and roles: attached, inline, and their boundaries.</summary>
internal static class Attachments
{
    /// <summary>Managed policies that an identity may have.</summary>
    public const int AttachedMax = 20;

    private const int NameMax = 128;

    /// <summary>Each for a kind of identity.</summary>
    public static IEnumerable<KeyValuePair<string, IamAction>> All =>
        Of("User", IdentityType.IdentityUser).Concat(Of("Group", IdentityType.IdentityGroup)).Concat(Of("Role", IdentityType.IdentityRole))
            .Concat(BoundariesOf("User", IdentityType.IdentityUser)).Concat(BoundariesOf("Role", IdentityType.IdentityRole));

    /// <summary>A policy by its ARN, one of the account or a built-in one.</summary>
    /// <exception cref="IamError">NoSuchEntity.</exception>
    public static async Task<IdentityRow> FindPolicyAsync(IamCall call, string arn)
        => await PeekPolicyAsync(call, arn) ?? throw IamError.NoSuchEntity($"Policy {arn}");

    /// <summary>The same; null if there is none.</summary>
    public static async Task<IdentityRow?> PeekPolicyAsync(IamCall call, string arn)
    {
        if (BuiltInPolicies.Find(arn) is { } builtIn)
            return RowOf(builtIn);
        return Arns.TryParse(arn, out IdentityType kind, out string account, out string name) && kind == IdentityType.IdentityPolicy && account == call.Account
            && await call.PeekAsync(kind, name) is { } row && ArnOf(row) == arn
            ? row
            : null;
    }

    public static IdentityRow RowOf(BuiltInPolicy policy) => new()
    {
        Kind = IdentityType.IdentityPolicy, Id = policy.Arn, Name = policy.Name, Path = "/", Description = policy.Description, DefaultVersion = 1,
        Versions = { new PolicyVersion { Number = 1, Text = ByteString.CopyFromUtf8(policy.Text), Scope = policy.Scope } },
    };

    public static string ArnOf(IdentityRow policy) => BuiltInPolicies.Find(policy.Id)?.Arn ?? Arns.Of(policy);

    private static IEnumerable<KeyValuePair<string, IamAction>> Of(string name, IdentityType kind)
    {
        yield return new($"Attach{name}Policy", async call =>
        {
            IdentityRow row = await FindAsync(call), policy = await FindPolicyAsync(call, call.Needed("PolicyArn"));
            if (row.Policies.Contains(policy.Id))
                return [];
            if (row.Policies.Count >= AttachedMax)
                throw IamError.Limit($"Cannot exceed quota for PoliciesPer{name}: {AttachedMax}");
            row.Policies.Add(policy.Id);
            call.Put(row);
            return [];
        });
        yield return new($"Detach{name}Policy", async call =>
        {
            string arn = call.Needed("PolicyArn");
            IdentityRow row = await FindAsync(call), policy = await FindPolicyAsync(call, arn);
            if (!row.Policies.Remove(policy.Id))
                throw IamError.NoSuchEntity($"Policy {arn} of the {Arns.NameOf(kind)} {row.Name}");
            call.Put(row);
            return [];
        });
        yield return new($"ListAttached{name}Policies", async call =>
        {
            IdentityRow row = await FindAsync(call);
            List<IdentityRow> policies = await call.FindAsync(IdentityType.IdentityPolicy, row.Policies);
            policies.AddRange(row.Policies.Select(BuiltInPolicies.Find).OfType<BuiltInPolicy>().Select(RowOf));
            return Paging.List(call, "AttachedPolicies", policies.FindAll(policy => Paging.HasPath(call, policy)),
                policy => new object[] { new XElement("PolicyName", policy.Name), new XElement("PolicyArn", ArnOf(policy)) });
        });
        yield return new($"Put{name}Policy", Named.Change(FindAsync, (call, row) =>
        {
            string policy = call.NeededName("PolicyName", NameMax);
            ByteString text = PolicyActions.Checked(call.Needed("PolicyDocument"), PolicyKind.Identity);
            NamedPolicy? old = row.Inline.FirstOrDefault(inline => inline.Name == policy);
            PolicyActions.RequireUnchanged(call, old?.Text);
            if (old is not null)
                old.Text = text;
            else
                row.Inline.Add(new NamedPolicy { Name = policy, Text = text });
            if (row.Inline.Sum(inline => inline.Text.Length) > PolicyBytesMax)
                throw IamError.Limit($"Maximum policy size of {PolicyBytesMax} bytes exceeded for {Arns.NameOf(kind)} {row.Name}");
        }));
        yield return new($"Get{name}Policy", async call =>
        {
            IdentityRow row = await FindAsync(call);
            NamedPolicy policy = InlineOf(call, row);
            return [new XElement(name + "Name", row.Name), new XElement("PolicyName", policy.Name), IamXml.Policy("PolicyDocument", policy.Text.Span)];
        });
        yield return new($"List{name}Policies", async call =>
        {
            IdentityRow row = await FindAsync(call);
            return Paging.List(call, "PolicyNames", [.. row.Inline.Select(policy => policy.Name).Order(StringComparer.OrdinalIgnoreCase)], policy => policy);
        });
        yield return new($"Delete{name}Policy", Named.Change(FindAsync, (call, row) => row.Inline.Remove(InlineOf(call, row))));

        Task<IdentityRow> FindAsync(IamCall call) => call.FindAsync(kind, call.Needed(name + "Name"));

        NamedPolicy InlineOf(IamCall call, IdentityRow row)
        {
            string policy = call.Needed("PolicyName");
            return row.Inline.FirstOrDefault(inline => inline.Name == policy)
                ?? throw IamError.NoSuchEntity($"The {Arns.NameOf(kind)} policy with name {policy}");
        }
    }

    /// <summary>Bytes of all inline policies of one identity.</summary>
    private const int PolicyBytesMax = 64 << 10;

    private static IEnumerable<KeyValuePair<string, IamAction>> BoundariesOf(string name, IdentityType kind)
    {
        yield return new($"Put{name}PermissionsBoundary", async call =>
        {
            IdentityRow row = await call.FindAsync(kind, call.Needed(name + "Name"));
            row.Boundary = (await FindPolicyAsync(call, call.Needed("PermissionsBoundary"))).Id;
            call.Put(row);
            return [];
        });
        yield return new($"Delete{name}PermissionsBoundary", Named.Change(
            call => call.FindAsync(kind, call.Needed(name + "Name")), (_, row) => row.Boundary = ""));
    }
}
