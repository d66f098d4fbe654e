using System.Globalization;
using System.Text.RegularExpressions;

namespace Predastore.Cluster.Tests.Harness;

/// <summary>What whoever runs the tests asked for by environment variables.</summary>
internal static class TestVariables
{
    /// <summary>The folder into which <c>scripts/clients.sh</c> downloads.</summary>
    public static string Clients => Environment.GetEnvironmentVariable("PREDASTORE_CLIENTS")
        ?? Path.Combine(Environment.GetFolderPath(Environment.SpecialFolder.UserProfile), ".cache", "predastore", "clients");

    /// <summary>True if the regular expression in a variable matches a value, or the variable is not set.</summary>
    public static bool Chooses(string name, string value)
        => Regex.IsMatch(value, Environment.GetEnvironmentVariable(name) ?? "", RegexOptions.IgnoreCase);

    /// <summary>The number in a variable, or another one where it is not set.</summary>
    /// <exception cref="FormatException">It is no number.</exception>
    public static int Number(string name, int otherwise) =>
        Environment.GetEnvironmentVariable(name) is { Length: > 0 } text ? int.Parse(text, CultureInfo.InvariantCulture) : otherwise;
}
