using Predastore.Http.Tests.Wire;

namespace Predastore.Http.Tests.Rights.Draws;

/// <summary>A request, and what AWS's reference says that it needs.</summary>
/// <param name="Call">As the owner would send it.</param>
/// <param name="Effects">What it does or shows. The first one decides about the request as a whole, except in a batch.</param>
internal sealed record Attempt(S3Call Call, params Effect[] Effects)
{
    /// <summary>Fields of a form, which is signed in its body; null for other requests.</summary>
    public (string Name, string Value)[]? Form { get; init; }
}

/// <summary>One thing that a request does if the caller has all these rights.</summary>
/// <param name="Changes">Names of the rows that change then.</param>
internal sealed record Effect(Need[] Needs, params string[] Changes)
{
    /// <summary>Whether the answer says that it was done.</summary>
    public Func<RawAnswer, bool> IsShown { get; init; } = answer => answer.Status != 403;

    /// <summary>Whether it is due, given what the rules say of each need. The default asks for all of them.</summary>
    public Func<Verdict[], bool> IsDue { get; init; } = verdicts => verdicts.All(verdict => verdict == Verdict.Allowed);
}

/// <summary>One right.</summary>
/// <param name="Said">
/// Condition keys that the request has for this action, which an administrator would give to an explanation.
/// </param>
internal sealed record Need(string Action, string Resource, params (string Key, string Value)[] Said)
{
    /// <summary>Value of the stored object's tag, if the action has that key.</summary>
    public string? StoredClass { get; init; }
}

internal enum Verdict
{
    NotAllowed,
    Denied,
    Allowed,
}
