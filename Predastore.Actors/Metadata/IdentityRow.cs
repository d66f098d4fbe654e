namespace Predastore.Actors.Metadata;

/// <content>The parts of a row that belong to <see cref="Feature.Administrators"/>.</content>
public sealed partial class IdentityRow
{
    /// <summary>The ARNs of its built-in admin policies. To an older node, an unknown policy denies everything.</summary>
    public IEnumerable<string> ClusterPolicies
        => Policies.Append(Boundary).Where(id => id.StartsWith("arn:aws:iam::aws:policy/Cluster", StringComparison.Ordinal));

    internal bool AffectsAdministration => Delegated || ClusterPolicies.Any()
        || Inline.Any(policy => policy.Scope != default) || Versions.Any(version => version.Scope != default);
}
