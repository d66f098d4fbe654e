namespace Predastore.Http.Policies;

/// <summary>
/// Whether a bucket policy makes something public, by the rules that AWS publishes: it does unless every Allow is for fixed principals,
/// or tied by a condition to fixed values of a key that strangers cannot choose.
/// </summary>
public static class PublicPolicy
{
    // Keys whose value says who asks, or from where. With a wildcard or a variable in the value it is not known who that is. AWS
    // also counts the id of a KMS key, because that key has a policy of its own. Here everybody may use every key.
    private static readonly string[] FixingKeys =
    [
        "aws:principalaccount", "aws:principalarn", "aws:principalorgid", "aws:sourceaccount", "aws:sourcearn", "aws:sourceowner", "aws:sourcevpc", "aws:sourcevpce",
        "aws:userid", "s3:dataaccesspointaccount", "s3:dataaccesspointarn",
    ];

    /// <summary>The first statement that makes it public; null if it is not.</summary>
    public static PolicyStatement? Find(PolicyDocument document) => document.Statements.FirstOrDefault(IsPublic);

    // Anybody can be a user of an identity provider, so a provider fixes nobody.
    internal static bool IsPublic(PolicyStatement statement)
        => statement.Effect == PolicyEffect.Allow
            && statement.Principals is { } principals
            && Array.Exists(principals.Items, item => item.Name.Kind is PrincipalNameKind.Everybody or PrincipalNameKind.Federated)
            && !Array.Exists(statement.Conditions, IsFixing);

    private static bool IsFixing(ConditionAt condition)
    {
        ConditionOperator operation = condition.Operator;

        // These also hold for a request that does not have the key.
        if (operation.Negated || operation.IfExists || operation.Mode == SetMode.All)
            return false;
        if (condition.Key.Name == "aws:sourceip")
            return operation.Type == ValueType.IpAddress && Array.TrueForAll(condition.Values, value => IpRange.Parse(value) is { IsWide: false });
        return operation.Type is ValueType.String or ValueType.StringIgnoreCase or ValueType.StringLike or ValueType.Arn
            && FixingKeys.Contains(condition.Key.Name)
            && Array.TrueForAll(condition.Values, value => IsFixed(value, condition.Key.Name));
    }

    private static bool IsFixed(string value, string key)
    {
        // Every unsigned request has this id.
        if (key == "aws:userid" && value.Equals(PolicyPrincipal.Anonymous.UserId, StringComparison.OrdinalIgnoreCase))
            return false;

        // Of an access point its account is enough.
        if (key == "s3:dataaccesspointarn" && value.Split(':', 6) is [_, _, _, _, { Length: > 0 } account, _])
            value = account;
        return !value.AsSpan().ContainsAny('*', '?') && !value.Contains("${", StringComparison.Ordinal);
    }
}
