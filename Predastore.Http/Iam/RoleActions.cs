using System.Xml.Linq;
using Predastore.Actors.Metadata;
using Predastore.Http.Identity;
using Predastore.Http.Policies;
using Predastore.Http.PolicyRows;

namespace Predastore.Http.Iam;

/// <summary>Roles.</summary>
internal static class RoleActions
{
    private const int SessionSecondsMin = 3600;
    private const int SessionSecondsMax = 43_200;

    public static readonly IReadOnlyDictionary<string, IamAction> All = new Dictionary<string, IamAction>
    {
        ["CreateRole"] = CreateAsync,
        ["GetRole"] = async call => [await ShowAsync(call, await FindAsync(call))],
        ["ListRoles"] = async call =>
        {
            call.Require(Arns.Of(IdentityType.IdentityRole, call.Account, "/", ""));
            (List<IdentityRow> roles, IEnumerable<XElement> end) = await Paging.PageAsync(call, IdentityType.IdentityRole);
            return [IamXml.List("Roles", await ContentAsync(call, roles), content => content), .. end];
        },
        ["UpdateRole"] = Named.Change(FindAsync, (call, role) =>
        {
            role.SessionSecondsMax = (uint)call.Number("MaxSessionDuration", (int)role.SessionSecondsMax, SessionSecondsMin, SessionSecondsMax);
            role.Description = call.Has("Description") ? call.Description() : role.Description;
        }),
        ["UpdateRoleDescription"] = async call =>
        {
            IdentityRow role = await FindAsync(call);
            role.Description = call.Description();
            call.Put(role);
            return [await ShowAsync(call, role)];
        },
        ["UpdateAssumeRolePolicy"] = async call =>
        {
            IdentityRow role = await FindAsync(call);
            await SetTrustAsync(call, role, call.Needed("PolicyDocument"));
            call.Put(role);
            return [];
        },
        ["DeleteRole"] = async call =>
        {
            IdentityRow role = await FindAsync(call);
            Named.RequireBare(role);
            call.Delete(role);
            return [];
        },
    };

    /// <summary>Says who may assume a role.</summary>
    public static async Task SetTrustAsync(IamCall call, IdentityRow role, string text)
    {
        role.Document = PolicyActions.Checked(text, PolicyKind.Trust);
        (role.Principals, string? missing) = await PolicyPrincipals.FindAsync(
            call.Gate.Store, PolicyDocument.Parse(role.Document.Span, PolicyKind.Trust), call.Account, call.Cancel);
        if (missing is not null)
            throw new IamError("MalformedPolicyDocument", 400, $"Invalid principal in policy: \"AWS\":\"{missing}\"");
    }

    private static Task<IdentityRow> FindAsync(IamCall call) => call.FindAsync(IdentityType.IdentityRole, call.Needed("RoleName"));

    private static async Task<XElement> ShowAsync(IamCall call, IdentityRow role)
        => new("Role", (await ContentAsync(call, [role]))[0], role.Tags.Count > 0 ? IamXml.Tags(role.Tags) : null);

    private static async Task<List<object?[]>> ContentAsync(IamCall call, List<IdentityRow> roles)
    {
        Boundaries boundaries = await Boundaries.FindAsync(call, roles);
        Dictionary<string, string> arns = await PolicyPrincipals.ArnsAsync(
            call.Gate.Store, roles.Select(role => role.Principals), call.Cancel);
        return roles.ConvertAll(role => new object?[]
        {
            new XElement("Path", role.Path), new XElement("RoleName", role.Name), new XElement("RoleId", role.Id),
            new XElement("Arn", Arns.Of(role)), IamXml.Time("CreateDate", role.CreatedMs),
            IamXml.Policy("AssumeRolePolicyDocument", PolicyPrincipals.Show(role.Document.Span, role.Principals, arns)),
            IamXml.Text("Description", role.Description), new XElement("MaxSessionDuration", role.SessionSecondsMax),
            boundaries.Show(role),
        });
    }

    private static async Task<object?[]> CreateAsync(IamCall call)
    {
        string name = call.NeededName("RoleName"), path = call.Path();
        IdentityRow role = await Named.NewAsync(call, IdentityType.IdentityRole, name, path);
        role.Description = call.Description();
        await SetTrustAsync(call, role, call.Needed("AssumeRolePolicyDocument"));
        role.SessionSecondsMax = (uint)call.Number("MaxSessionDuration", SessionSecondsMin, SessionSecondsMin, SessionSecondsMax);
        role.Boundary = call["PermissionsBoundary"] is { } arn ? (await Attachments.FindPolicyAsync(call, arn)).Id : "";
        role.Tags.AddRange(call.Tags());
        call.Put(role);
        return [await ShowAsync(call, role)];
    }
}
