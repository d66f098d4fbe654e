namespace Predastore.Http.Policies;

/// <summary>One key of one operator of a statement, compiled.</summary>
/// <param name="name">The operator as the policy has it.</param>
/// <param name="operation">The operator.</param>
/// <param name="key">The key.</param>
/// <param name="values">What the policy compares it with; at least one.</param>
internal sealed class Condition(string name, ConditionOperator operation, ConditionKey key, ConditionValue[] values)
{
    /// <summary>True if it holds for a request that does not have the key.</summary>
    public bool HoldsWithoutValue => operation switch
    {
        { Type: ValueType.Null } => Array.Exists(values, value => value.IsTrue),
        { Mode: SetMode.All } => true,
        { Mode: SetMode.Any } => false,
        _ => operation.IfExists || operation.Negated,
    };

    /// <summary>Its values, if it compares texts with their case; else null.</summary>
    public PatternText[]? Patterns => values[0].Pattern is null ? null : [.. values.Select(value => value.Pattern!)];

    /// <summary>The parts of its values that can have variables.</summary>
    public IEnumerable<PatternText> Texts => values.SelectMany(value => value.Texts);

    public bool Holds(AccessRequest request)
    {
        KeyValues found = request.Find(key);
        if (found.Count == 0)
            return HoldsWithoutValue;
        if (operation.Type == ValueType.Null)
            return Array.Exists(values, value => !value.IsTrue);

        // A plain operator has one value before it. Should there be several, one that fits is enough, and one that must not fit is too many.
        bool all = operation.Mode == SetMode.All || (operation.Mode == SetMode.Plain && operation.Negated);
        for (int at = 0; at < found.Count; at++)
        {
            if (Fits(found[at], request) != all)
                return !all;
        }

        return all;
    }

    public override string ToString() => $"{name} {key}";

    private bool Fits(string there, AccessRequest request)
    {
        foreach (ConditionValue value in values)
        {
            if (value.Matches(there, request))
                return !operation.Negated;
        }

        return operation.Negated;
    }
}
