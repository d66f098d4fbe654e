using System.CommandLine;

namespace Predastore.Host.Commands;

/// <summary>Options that several commands share.</summary>
internal static class CommonOptions
{
    public static Option<bool> Switch(string name, string description) => new(name) { Description = description };

    public static Option<bool> Json() => Switch("--json", "Print the result as JSON.");

    public static Option<bool> Yes() => Switch("--yes", "Do not ask for confirmation.");

    public static Option<bool> AllowReducedRedundancy(string description)
        => new("--allow-reduced-redundancy", "--fewer") { Description = description };
}
