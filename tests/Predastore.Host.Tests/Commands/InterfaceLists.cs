using System.CommandLine;
using System.CommandLine.Completions;
using System.CommandLine.Parsing;
using System.Text.Json.Serialization.Metadata;
using FeatureLevels = Predastore.Actors.Metadata.FeatureLevels;
using Predastore.Host.Commands;
using Predastore.Http.Admin;

namespace Predastore.Host.Tests.Commands;

/// <summary>Lists what scripts can use of this program. <see cref="CompatibilitySpecs"/> checks those of releases.</summary>
public sealed class InterfaceLists
{
    public const string None = "-";

    private static readonly string[] Parts = ["Request", "Answer"];
    private static readonly string[] Samples = ["1", "1s", "1d", "1GiB", "true", "Warning", "degraded", "2027-01-31T12:00Z"];

    /// <summary>The fields of <c>s3d status --json</c>, with their JSON types.</summary>
    public static IEnumerable<string> StatusFields => Fields("", ClusterStatusJson.Default.ClusterStatus);

    /// <summary>The admin actions, and the fields of their requests and responses.</summary>
    public static IEnumerable<string> AdminFields => AdminContracts.All.SelectMany(action => Parts
        .SelectMany(part => action.GetType().GetProperty(part)?.GetValue(action) is JsonTypeInfo form
            ? Fields("", form).Select(name => $"{action.Name} {part} {name}")
            : [])
        .Prepend(action.Name));

    public static string TextOf(ArgumentArity arity)
        => $"{arity.MinimumNumberOfValues}..{(arity.MaximumNumberOfValues > 1 ? "n" : $"{arity.MaximumNumberOfValues}")}";

    [SkippableFact]
    [Trait("Tier", "Script")]
    public void Lists_of_a_release_should_be_written()
    {
        string? directory = Environment.GetEnvironmentVariable("GOLDEN_LISTS");
        Skip.If(directory is null, "scripts/golden.sh runs it for a release");
        string version = FeatureLevels.Version.Split('+')[0];
        using var runner = new CommandRunner();
        RootCommand root = CommandLine.Create(runner.Context);

        Write("commands", "Every command and option", Options(root, root, []).Prepend(
            "# command | names of an option | number of values | required or optional | words that the release accepts"));
        Write("status-fields", "Every field of 's3d status --json'", StatusFields);
        Write("admin-fields", "Every admin action and its fields", AdminFields);

        void Write(string name, string what, IEnumerable<string> lines) => File.WriteAllLines(
            Path.Combine(directory, $"{name}-{version}.txt"),
            [$"# {what} in release {version}. Never change this file.", .. lines]);
    }

    // The options of a command are listed once, and each alias only with those that it requires.
    private static IEnumerable<string> Options(RootCommand root, Command command, string[] path, bool isAlias = false)
    {
        string name = string.Join(' ', path.Prepend("s3d"));
        if (command.Action is not null)
            yield return string.Join(" | ", name, None, None, None, None);
        foreach (Option option in command.Options.Where(option => option.Required || !isAlias))
            yield return Line([option.Name, .. option.Aliases], option.Arity, option.Required, SampleOf(root, path, option));
        foreach (Argument argument in command.Arguments)
        {
            string sample = argument.Arity.MaximumNumberOfValues > 1 ? "a b" : ChoicesOf(argument).FirstOrDefault("a");
            yield return Line([argument.Name], argument.Arity, argument.Arity.MinimumNumberOfValues > 0, sample);
        }

        foreach (string line in command.Subcommands.SelectMany(child => child.Aliases.Prepend(child.Name)
            .SelectMany(word => Options(root, child, [.. path, word], isAlias || word != child.Name))))
            yield return line;

        string Line(string[] names, ArgumentArity arity, bool isRequired, string sample)
            => string.Join(" | ", name, string.Join(' ', names), TextOf(arity), isRequired ? "required" : "optional", sample);
    }

    private static string SampleOf(RootCommand root, string[] path, Option option)
    {
        if (option.Arity.MinimumNumberOfValues == 0 && option.Arity.MaximumNumberOfValues <= 1)
            return option.Name;
        string sample = $"{option.Name} {ChoicesOf(option).Concat(Samples).First(IsAccepted)}";
        return option.Arity.MaximumNumberOfValues > 1 ? $"{sample} {sample}" : sample;

        // Other errors are about required options that are missing.
        bool IsAccepted(string value) => !root.Parse([.. path, option.Name, value]).Errors
            .Any(error => error.SymbolResult is OptionResult { Tokens.Count: > 0 } or ArgumentResult { Tokens.Count: > 0 });
    }

    private static IEnumerable<string> ChoicesOf(Symbol symbol)
        => symbol.GetCompletions(CompletionContext.Empty).Select(item => item.Label);

    private static IEnumerable<string> Fields(string path, JsonTypeInfo type) => type.Kind switch
    {
        JsonTypeInfoKind.Object => type.Properties.Where(property => property.Get is not null).SelectMany(
            property => Fields($"{path}.{property.Name}".TrimStart('.'), type.Options.GetTypeInfo(property.PropertyType))),
        JsonTypeInfoKind.Enumerable => Fields($"{path}[]", type.Options.GetTypeInfo(type.ElementType!)),
        _ => [$"{path} {JsonTypeOf(Nullable.GetUnderlyingType(type.Type) ?? type.Type)}"],
    };

    private static string JsonTypeOf(Type type) => type switch
    {
        _ when type == typeof(bool) => "boolean",
        { IsPrimitive: true } => "number",
        _ => "string",
    };
}
