namespace Predastore.Http.Policies;

/// <summary>
/// Finds conditions and variables whose keys never have a value. Policies written for AWS name such keys, so they are stored.
/// But a Deny with one may never apply, and a negated one always does.
/// </summary>
internal static class IdleConditions
{
    /// <summary>The idle conditions of a statement, with the place of each in the text and a sentence about it.</summary>
    public static IEnumerable<(int Offset, string Text)> Find(PolicyStatement statement)
    {
        foreach (ConditionAt condition in statement.Conditions)
        {
            if (Cause(statement, condition.Key) is not { } cause)
                continue;
            string effect = condition.Condition.HoldsWithoutValue ? "the condition is "
                + "always true" : "the statement never applies";
            yield return (condition.Offset,
                $"The condition key {condition.Key} in {statement} never has a value, because {cause}. So {effect}");
        }

        foreach ((ConditionKey key, bool hasDefault, int offset) in statement.Variables.Distinct())
        {
            if (!hasDefault && Cause(statement, key) is { } cause)
            {
                yield return (offset,
                    $"The variable ${{{key}}} in {statement} never has a value, because {cause}. So it matches nothing");
            }
        }
    }

    /// <summary>A claim begins with the address of its provider, and a key of another service with one word.</summary>
    public static bool IsClaim(ConditionKey key) => ServiceOf(key).AsSpan().ContainsAny('.', ':', '/');

    private static string ServiceOf(ConditionKey key) => key.Name[..Math.Max(0, key.Name.LastIndexOf(':'))];

    private static string? Cause(PolicyStatement statement, ConditionKey key)
    {
        const string Unknown = "Predastore does not support it";
        string service = ServiceOf(key);
        if (service is "iam" or "sts")
            return IamConditionKeys.CanHaveValue(key) ? null : Unknown;
        if (service == "jwt")
            return $"{Unknown}: write PROVIDER:CLAIM, such as login.example.org:groups";
        if (service is not ("aws" or "s3"))
            return IsClaim(key) || DirectoryKeys.Has(key) ? null : Unknown;
        if (!S3ConditionKeys.CanHaveValue(key, action: null))
            return Unknown;
        return service == "aws" || statement.Actions.Not || S3Actions.All.Concat(RewindAction.Forms).Any(HasIt)
            ? null
            : "no request for these actions has it";

        bool HasIt(S3Action action) => S3ConditionKeys.CanHaveValue(key, action)
            && Array.Exists(statement.Actions.Items, item => item.Pattern.Matches(action.InLowerCase, null));
    }
}
