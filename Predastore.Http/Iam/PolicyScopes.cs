using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Http.Policies;
using Predastore.Http.PolicyRows;

namespace Predastore.Http.Iam;

/// <summary>
/// Gives each new policy text its scope. Admin actions take effect only if an administrator has written them. An edit never
/// enables those that were already in the policy, nor a policy that somebody else may have attached.
/// </summary>
internal static class PolicyScopes
{
    public static PolicyScope NeededBy(ByteString text) => (PolicyScope)ScopedActions.ScopeOf(StatementsOf(text));

    /// <exception cref="Identity.IamError">An older node or site would misread the row.</exception>
    public static async Task AssignAsync(IamCall call, IdentityRow row, IdentityRow? old)
    {
        if (row.ClusterPolicies.Except(old?.ClusterPolicies ?? []).FirstOrDefault() is { } arn)
            await call.RequireLevelOfSitesAsync(Feature.Administrators, $"The policy {arn}");
        if (row is { Kind: IdentityType.IdentityKey, Document.IsEmpty: false } && row.Document != old?.Document)
            await RequireReadableAsync(call, row.Document);
        foreach (PolicyVersion version in row.Versions)
            version.Scope = await OfAsync(call, version, old);
        foreach (NamedPolicy inline in row.Inline)
        {
            NamedPolicy? before = old?.Inline.FirstOrDefault(one => one.Name == inline.Name);
            if (before?.Text == inline.Text)
                inline.Scope = before.Scope;
            else
                inline.Scope = await OfNewAsync(call, inline.Text, before?.Text, before?.Scope ?? default, mayEnable: true);
        }
    }

    /// <summary>The scope with which a version of a managed policy is stored.</summary>
    public static async Task<PolicyScope> OfAsync(IamCall call, PolicyVersion version, IdentityRow? old)
    {
        if (old is null)
            return await OfNewAsync(call, version.Text, null, default, mayEnable: true);
        if (old.Versions.Any(one => one.Number == version.Number && one.Text == version.Text))
            return version.Scope;
        PolicyVersion before = PolicyTexts.Default(old);
        bool mayEnable = AdminIdentities.IsEnabled(old)
            || (NeededBy(version.Text) == PolicyScope.Cluster && (await PolicyActions.UsersAsync(call, old.Id)).Count == 0);
        return await OfNewAsync(call, version.Text, before.Text, before.Scope, mayEnable);
    }

    private static async Task<PolicyScope> OfNewAsync(
        IamCall call, ByteString text, ByteString? before, PolicyScope scopeBefore, bool mayEnable)
    {
        await RequireReadableAsync(call, text);
        PolicyScope needed = NeededBy(text), neededBefore = before is null ? default : NeededBy(before);
        if (needed == PolicyScope.Account || call.Caller.CopiesPolicies
            || (scopeBefore == PolicyScope.Account && await call.LevelOfSitesAsync() < Feature.Administrators))
            return PolicyScope.Account;
        if (needed == PolicyScope.Cluster && call.Caller.ManagesAdministrators && mayEnable
            && (scopeBefore == PolicyScope.Cluster || neededBefore != PolicyScope.Cluster))
            return PolicyScope.Cluster;

        // In an older policy, rewind:* meant rewind:Read.
        bool wasIdle = scopeBefore == PolicyScope.Account && before is not null && MatchesRestore(before);
        return (wasIdle ? SpellsRestore(text) : MatchesRestore(text)) ? PolicyScope.Restores : PolicyScope.Account;
    }

    private static async Task RequireReadableAsync(IamCall call, ByteString text)
    {
        if (StatementsOf(text).Any(statement => statement.Resources is null))
            await call.RequireLevelOfSitesAsync(Feature.Administrators, "A statement without a Resource");
        if (SpellsRestore(text))
            await call.RequireLevelOfSitesAsync(Feature.Administrators, RewindAction.Restore);
    }

    private static bool MatchesRestore(ByteString text)
        => StatementsOf(text).Any(statement => ScopedActions.Names(statement, RewindAction.Restore));

    public static bool SpellsRestore(ByteString text)
        => StatementsOf(text).SelectMany(ScopedActions.Allowed).Any(item => RewindAction.IsRestore(item.Text));

    private static IReadOnlyList<PolicyStatement> StatementsOf(ByteString text)
        => PolicyTexts.Read(text.Span, PolicyKind.Identity).Statements;
}
