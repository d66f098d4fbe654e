using System.CommandLine;
using System.Numerics;
using System.Text;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;
using Predastore.Host.Client;
using Predastore.Host.Commands.Admin.Identities;
using Predastore.Host.Config;
using Predastore.Http.Admin;
using Predastore.Shards;

namespace Predastore.Host.Commands.Admin;

/// <summary>The options for the flags that a contract declares. They fill a JSON object, which the contract parses.</summary>
internal sealed class RequestOptions(AdminContract action, TimeProvider time, IEnumerable<AdminFlag>? flags = null)
{
    private const string Node = "NODE", Disk = "DISK";

    private readonly Bound[] _bound = [.. (flags ?? action.Flags).Select(flag => Bind(flag, action.RequestForm, time))];

    public IEnumerable<Option> Options => _bound.Select(one => one.Option);

    /// <exception cref="StartupException">A value is wrong, or a file cannot be read.</exception>
    public TRequest Read<TRequest>(ParseResult result) => Parse<TRequest>(ValuesIn(result));

    /// <summary>The same for a contract whose flags may have the name of a node or a disk.</summary>
    public async Task<TRequest> ReadAsync<TRequest>(ParseResult result, NameLookup names)
    {
        Dictionary<Bound, JsonNode?> values = ValuesIn(result);
        foreach ((Bound one, JsonNode? value) in values.Where(one => one.Key.Option.HelpName is Node or Disk).ToArray())
        {
            List<JsonNode> numbers = [];
            foreach (JsonNode? word in value is JsonArray list ? [.. list] : new[] { value })
            {
                var given = new NumberOrName(one.Option.Name, (string)word!);
                numbers.Add(await (one.Option.HelpName == Node ? names.NodeAsync(given) : names.DiskAsync(given)));
            }

            values[one] = value is JsonArray ? new JsonArray([.. numbers]) : numbers[0];
        }

        return Parse<TRequest>(values);
    }

    /// <summary>The parser's own lookup by name throws, because <c>site</c> is in the command tree twice.</summary>
    public static bool IsGiven(ParseResult result, string flag)
        => result.GetResult(result.CommandResult.Command.Options.Single(option => option.Name == flag)) is { Implicit: false };

    /// <summary>The text of the file that a flag names. Spaces around a pasted secret are not part of it.</summary>
    public static string Content(string flag, string path, bool keepsSpaces = false)
    {
        try
        {
            string all = TextFile.Read(path);
            return (keepsSpaces ? all.TrimEnd('\n') : all.Trim()) is { Length: > 0 } text ? text : throw Empty(flag, path);
        }
        catch (Exception error) when (
            error is IOException or UnauthorizedAccessException or TextFileException or ArgumentException)
        {
            throw new StartupException($"cannot read {flag} {path}: {error.Message}", ExitCode.Usage);
        }
    }

    private static StartupException Empty(string flag, string path) => new($"{flag} {path} is empty", ExitCode.Usage);

    private static Bound Bind(AdminFlag flag, JsonTypeInfo form, TimeProvider time)
    {
        string[] words = flag.Syntax.Split(' ');
        string name = words[0];
        string? value = words[^1][0] == '-' ? null : words[^1].TrimEnd('.');
        string[] path = (flag.Field ?? string.Concat(
            name[2..].Split('-').Select((word, at) => at == 0 ? word : char.ToUpperInvariant(word[0]) + word[1..]))).Split('.');
        Type type = path.Aggregate(form, (parent, field)
            => parent.Options.GetTypeInfo(parent.Properties.Single(one => one.Name == field).PropertyType)).Type;
        type = Nullable.GetUnderlyingType(type) ?? type;
        return value switch
        {
            null => As(new Option<bool>(name), on => on),
            "FILE" => As(new Option<string>(name), file
                => Content(name, file, flag.KeepsSpaces) is var text && text.Trim() != "" ? text : throw Empty(name, file)),
            Node or Disk when type == typeof(uint) => As(new Option<string>(name), word => word),
            "SIZE" when name.EndsWith("-per-second", StringComparison.Ordinal) => As(SizeOption.OfRate(name), bytes => bytes),
            "SIZE" => As(SizeOption.Create(name, ""), bytes => bytes),
            "SECONDS" => Number(new Option<uint>(name) { CustomParser = DurationOption.Seconds<uint> }),
            _ when type == typeof(DateTimeOffset) => As(new Option<string>(name), text => Time(text, takesAge: value == "WHEN")),
            _ when type == typeof(string) => As(new Option<string>(name), text => text),
            "TIME" => As(DurationOption.Create(name, ""), span => (long)span!.Value.TotalSeconds),
            _ when type == typeof(int) => Number(new Option<int>(name)),
            _ when type == typeof(uint) => Number(new Option<uint>(name)),
            _ when type == typeof(long) => Number(new Option<long>(name)),
            _ when type == typeof(ulong) => Number(new Option<ulong>(name)),
            _ when type == typeof(IReadOnlyList<string>) || value is Node or Disk
                => As(new Option<string[]>(name), all => new JsonArray([.. all.Select(one => (JsonNode)one)])),
            _ => throw new NotSupportedException($"{name} cannot set a field of the type {type}."),
        };

        Bound Number<T>(Option<T> option)
            where T : INumber<T>
        {
            if (flag.Default is { } number)
                option.DefaultValueFactory = _ => T.CreateChecked(number);
            return As(option, given => decimal.CreateChecked(given));
        }

        Bound As<T>(Option<T> option, Func<T, JsonNode?> json)
        {
            (option.Description, option.HelpName, option.Required) = (flag.Description, value, flag.IsRequired);
            option.AllowMultipleArgumentsPerToken = flag.Syntax.EndsWith("...", StringComparison.Ordinal);
            foreach (string alias in words.Skip(1).Where(word => word[0] == '-'))
                option.Aliases.Add(alias);
            if (flag.Choices.Count > 0)
                option.AcceptOnlyFromAmong([.. flag.Choices]);
            if (flag.RefusesEmpty)
                IdentityVerb.NotEmpty(option);
            return new(flag, option, path, result => json(result.GetValue(option)!));
        }

        DateTimeOffset Time(string text, bool takesAge)
            => TimeText.TryParse(text, out DateTimeOffset at)
                || (takesAge && TimeText.TryParseSince(text, time.GetUtcNow(), out at))
                ? at
                : throw new StartupException(
                    $"{name} must be {(takesAge ? "an age such as 90m or 2h, or " : "")}{TimeText.Syntax}, and not '{text}'",
                    ExitCode.Usage);
    }

    private Dictionary<Bound, JsonNode?> ValuesIn(ParseResult result) => _bound
        .Where(one => result.GetResult(one.Option) is { } given && (!given.Implicit || one.Flag.Default is not null))
        .ToDictionary(one => one, one => one.Value(result));

    private TRequest Parse<TRequest>(Dictionary<Bound, JsonNode?> values)
    {
        var request = new JsonObject();
        foreach ((Bound one, JsonNode? value) in values)
        {
            JsonNode parent = one.Path[..^1].Aggregate((JsonNode)request, (node, name) => node[name] ??= new JsonObject());
            parent[one.Path[^1]] = value;
        }

        try
        {
            return (TRequest)action.Validate(Encoding.UTF8.GetBytes(request.ToJsonString()));
        }
        catch (AdminException wrong)
        {
            throw new StartupException(wrong.Message, ExitCode.Usage);
        }
    }

    private sealed record Bound(AdminFlag Flag, Option Option, string[] Path, Func<ParseResult, JsonNode?> Value);
}
