using System.Xml.Linq;
using Predastore.Actors.Metadata;
using Predastore.Http.Identity;
using Predastore.Http.PolicyRows;

namespace Predastore.Http.Iam;

/// <summary>The boundaries of some users or roles. A row holds the id of the policy, and callers know it by its ARN.</summary>
internal sealed class Boundaries(Dictionary<string, string> arns)
{
    public static async Task<Boundaries> FindAsync(IamCall call, params IEnumerable<IdentityRow> rows)
    {
        IEnumerable<string> ids = rows.Select(row => row.Boundary).Where(id => id.Length > 0 && BuiltInPolicies.Find(id) is null);
        return new(
            (await call.FindAsync(IdentityType.IdentityPolicy, ids.Distinct())).ToDictionary(policy => policy.Id, Arns.Of));
    }

    /// <summary>Null for a row without a boundary.</summary>
    public string? ArnOf(IdentityRow row) => row.Boundary.Length == 0 ? null : arns.GetValueOrDefault(row.Boundary, row.Boundary);

    /// <summary>The boundary as answers show it; null for none.</summary>
    public XElement? Show(IdentityRow row) => ArnOf(row) is not { } arn ? null
        : new("PermissionsBoundary", new XElement("PermissionsBoundaryType", "Policy"),
            new XElement("PermissionsBoundaryArn", arn));
}
