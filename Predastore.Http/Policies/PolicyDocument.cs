namespace Predastore.Http.Policies;

/// <summary>What a statement does to the requests it fits.</summary>
public enum PolicyEffect
{
    Allow,
    Deny,
}

/// <summary>
/// A policy text that has been read: its grammar holds, and every value can be compared. Whether it makes sense where it is put is a
/// question for <see cref="PolicyRules"/>, asked once when it is saved: what was saved is read for ever, whatever rules come later.
/// </summary>
public sealed class PolicyDocument
{
    internal PolicyDocument(PolicyText text, IReadOnlyList<PolicyStatement> statements)
    {
        Text = text;
        Statements = statements;
    }

    public PolicyKind Kind => Text.Kind;

    public IReadOnlyList<PolicyStatement> Statements { get; }

    /// <summary>
    /// ARNs of the users and roles that it names, each once. Whoever saves the policy looks up their unique ids and keeps them beside it
    /// (see <see cref="Policy.Compile"/>), so that a later user of the same name inherits nothing.
    /// </summary>
    public IReadOnlyList<string> NamedPrincipals
        => [.. Statements
            .SelectMany(statement => statement.Principals?.Items ?? [])
            .Where(item => item.Name.Kind is PrincipalNameKind.User or PrincipalNameKind.Role)
            .Select(item => item.Name.Text)
            .Distinct()];

    /// <summary>True if a decision can depend on a condition key whose name begins so. In lower case.</summary>
    public bool MayAskFor(string name) => Statements.Any(statement =>
        Array.Exists(statement.Conditions, condition => condition.Key.Name.StartsWith(name, StringComparison.Ordinal)
            || Array.Exists(condition.Values, value => value.Contains(name, StringComparison.OrdinalIgnoreCase)))
        || (statement.Resources is { } resources && Array.Exists(resources.Items, item => item.Text.Contains(name, StringComparison.OrdinalIgnoreCase))));

    internal PolicyText Text { get; }

    /// <summary>Reads a policy.</summary>
    /// <exception cref="PolicyException">It is not one; the message says where, why and what to do.</exception>
    public static PolicyDocument Parse(ReadOnlySpan<byte> text, PolicyKind kind) => new DocumentReader(new PolicyText(text, kind)).Read();
}

/// <summary>A statement of a policy.</summary>
public sealed class PolicyStatement
{
    internal PolicyStatement(int number, string? sid, PolicyEffect effect, PatternList actions)
    {
        Number = number;
        Sid = sid;
        Effect = effect;
        Actions = actions;
    }

    /// <summary>Place in the policy, from 1.</summary>
    public int Number { get; }

    /// <summary>Its name; null if it has none.</summary>
    public string? Sid { get; }

    public PolicyEffect Effect { get; }

    /// <summary>In lower case.</summary>
    internal PatternList Actions { get; }

    /// <summary>Null in policies of an identity.</summary>
    internal PrincipalList? Principals { get; init; }

    /// <summary>Null in trust policies. As in MinIO, a statement of admin actions may omit it too.</summary>
    internal PatternList? Resources { get; init; }

    internal ConditionAt[] Conditions { get; init; } = [];

    internal int Offset { get; init; }

    /// <summary>The variables in its resources and conditions, with the place of each in the text.</summary>
    internal IEnumerable<(ConditionKey Key, bool HasDefault, int Offset)> Variables => (Resources?.Items ?? [])
        .Select(item => (item.Pattern, item.Offset))
        .Concat(Conditions.SelectMany(one => one.Condition.Texts, (one, text) => (Pattern: text, one.Offset)))
        .SelectMany(one => one.Pattern.Variables, (one, variable) => (variable.Key, variable.HasDefault, one.Offset));

    /// <summary>Every key that it tests, or uses as a variable.</summary>
    internal IEnumerable<ConditionKey> Keys => Conditions.Select(one => one.Key).Concat(Variables.Select(one => one.Key));

    /// <summary><c>statement 2 (Sid)</c></summary>
    public override string ToString() => Sid is null ? $"statement {Number}" : $"statement {Number} ({Sid})";
}

/// <summary>Patterns of an element and whether it takes all others instead, as NotAction does.</summary>
internal sealed record PatternList(string Element, bool Not, PatternAt[] Items, int Offset)
{
    public bool Matches(string text, AccessRequest request)
    {
        foreach (PatternAt item in Items)
        {
            if (item.Pattern.Matches(text, request))
                return !Not;
        }

        return Not;
    }

    /// <summary>True if it fits all resources that begin with that of the request, or can fit one if that is enough.</summary>
    public bool MatchesBelow(AccessRequest request, bool oneIsEnough) => Not != Array.Exists(Items, item => oneIsEnough != Not
        ? item.Pattern.CanBeginWith(request.Resource, request)
        : item.Pattern.MatchesAllFrom(request.Resource, request));
}

internal readonly record struct PatternAt(string Text, PatternText Pattern, int Offset);

internal sealed record PrincipalList(bool Not, (PrincipalName Name, int Offset)[] Items, int Offset);

internal sealed record ConditionAt(Condition Condition, ConditionOperator Operator, ConditionKey Key, string[] Values, int Offset)
{
    /// <summary>True if it may hold for one object and fail for the next.</summary>
    public bool DependsOnObject => Array.Exists(ConditionKey.OfObject, name => Key.Name == name
        || Array.Exists(Values, value => value.Contains("${", StringComparison.Ordinal)
            && value.Contains(name, StringComparison.OrdinalIgnoreCase)));
}
