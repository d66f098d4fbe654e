namespace Predastore.Http.Policies;

/// <summary>
/// The admin actions and <c>rewind:Restore</c>. Nobody may gain them through an upgrade or an import. So an Allow grants one only
/// through a pattern that spells out its service, and only in a policy whose stored scope covers it. A Deny needs neither.
/// </summary>
internal static class ScopedActions
{
    public const string Admin = "admin:";

    public static bool IsAdmin(string action) => action.StartsWith(Admin, StringComparison.OrdinalIgnoreCase);

    /// <summary>The scope that a policy needs to allow an action.</summary>
    public static ActionScope ScopeOf(string action) => IsAdmin(action) ? ActionScope.Cluster
        : RewindAction.IsRestore(action) ? ActionScope.Restores
        : ActionScope.Account;

    /// <summary>The scope with which all Allows of a policy take effect.</summary>
    public static ActionScope ScopeOf(IEnumerable<PolicyStatement> statements)
        => statements.SelectMany(Allowed).Any(item => IsAdmin(item.Text)) ? ActionScope.Cluster
            : statements.Any(statement => Names(statement, RewindAction.Restore)) ? ActionScope.Restores
            : ActionScope.Account;

    /// <summary>True for an Allow with a pattern that matches the action and spells out its service.</summary>
    public static bool Names(PolicyStatement statement, string action) => Allowed(statement).Any(item
        => (IsAdmin(item.Text) || RewindAction.IsOfService(item.Text)) && item.Pattern.Matches(action.ToLowerInvariant(), null));

    /// <summary>The patterns in the Action of an Allow.</summary>
    public static IEnumerable<PatternAt> Allowed(PolicyStatement statement)
        => statement is { Effect: PolicyEffect.Allow, Actions.Not: false } ? statement.Actions.Items : [];

    /// <summary>
    /// Whether the Resource of a statement covers an admin action. That applies to the whole cluster, so an Allow for some
    /// buckets grants nothing, and a Deny that names the action for some buckets denies it for all.
    /// </summary>
    public static bool CoversCluster(PolicyStatement statement)
    {
        if (statement.Resources is not { } resources)
            return true;
        bool listsAll = Array.Exists(resources.Items,
            item => !item.Pattern.HasVariables && item.Pattern.MatchesAllFrom(S3Arn.Prefix, null!));
        return statement.Effect == PolicyEffect.Allow ? listsAll && !resources.Not
            : listsAll != resources.Not || (!statement.Actions.Not && statement.Actions.Items.Any(item => IsAdmin(item.Text)));
    }

    /// <summary>True for a Deny that applies to some admin action if its conditions hold.</summary>
    public static bool CanDenyAdmin(PolicyStatement statement)
        => statement.Effect == PolicyEffect.Deny && CoversCluster(statement)
            && AdminRoutes.Actions.Any(action => statement.Actions.Matches(action.ToLowerInvariant(), null!));

    /// <summary>Why a pattern of an admin action has no effect; null if it has one.</summary>
    public static string? FindIdle(PolicyStatement statement, PatternAt item) => item switch
    {
        _ when !IsAdmin(item.Text) => null,
        _ when !AdminRoutes.Actions.Any(action => item.Pattern.Matches(action.ToLowerInvariant(), null))
            => "Predastore has no such admin action",
        _ when !CoversCluster(statement) => "admin actions apply to the whole cluster; write \"Resource\": \"*\"",
        _ => null,
    };
}
