using System.Diagnostics.CodeAnalysis;

namespace Predastore.Http.Admin;

/// <summary>Checks the values of an admin request, and prepares those of a response.</summary>
internal static class AdminValues
{
    /// <exception cref="AdminException">The rule does not hold.</exception>
    public static void Require([DoesNotReturnIf(false)] bool holds, string rule)
    {
        if (!holds)
            throw new AdminException(AdminFault.Invalid, rule);
    }

    /// <summary>A row has an empty text where a response has null.</summary>
    public static string? OrNull(string text) => text.Length > 0 ? text : null;
}
