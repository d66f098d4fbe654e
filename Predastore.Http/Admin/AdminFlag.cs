namespace Predastore.Http.Admin;

/// <summary>
/// A flag of <c>s3d admin</c> that sets one field of a request. The type of that field and the placeholder decide what it
/// accepts: FILE sends the content of a file, SIZE takes units like GiB, and TIME, WHEN and SECONDS take times or durations.
/// NODE and DISK take a name or a number, and send the number.
/// </summary>
/// <param name="Syntax">Name, aliases and placeholder, like <c>--bucket NAME</c>. <c>NAME...</c> takes a list.</param>
/// <param name="Description">For the help.</param>
/// <param name="Field">A path like <c>proxy.ca</c>. Default: the name of the flag in camel case.</param>
public sealed record AdminFlag(string Syntax, string Description, string? Field = null)
{
    public bool IsRequired { get; init; }

    /// <summary>True where an unset shell variable must not select everything.</summary>
    public bool RefusesEmpty { get; init; }

    /// <summary>True if the spaces around the content of a file are part of it.</summary>
    public bool KeepsSpaces { get; init; }

    /// <summary>For a number. Without one, an absent flag leaves the field out.</summary>
    public long? Default { get; init; }

    /// <summary>The only words that it accepts; empty for any.</summary>
    public IReadOnlyList<string> Choices { get; init; } = [];
}
