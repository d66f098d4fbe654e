using System.CommandLine;
using System.Globalization;
using Microsoft.Extensions.Logging;
using Predastore.Host.Config;

namespace Predastore.Host.Commands;

/// <summary>The flags of some settings, for one command.</summary>
internal sealed class SettingFlags(params IEnumerable<SettingRow> settings)
{
    private readonly OrderedDictionary<SettingRow, Option?> _options =
        new(settings.Select(row => KeyValuePair.Create(row, row.Flag is "" ? null : Create(row))));

    public Option this[SettingRow row] => _options[row]!;

    public void AddTo(Command command)
    {
        foreach (Option option in _options.Values.OfType<Option>())
            command.Options.Add(option);
    }

    /// <summary>Reads the flags, and the variables of the settings that have none on the command line.</summary>
    /// <exception cref="StartupException">A value is wrong.</exception>
    public SettingValues Read(ParseResult result, Func<string, string?> environment)
        => SettingValues.Read(_options.Keys, row => Find(result, row) ?? Given.Find(environment, row.Variables));

    /// <summary>Null if the command line lacks the flag.</summary>
    public Given? Find(ParseResult result, SettingRow row)
    {
        if (_options.GetValueOrDefault(row) is not { } option || result.GetResult(option) is not { Implicit: false } found)
            return null;
        object value = found.GetValueOrDefault<object>();
        string[]? repeats = value is Array values ? [.. values.Cast<object>().Select(TextOf)] : null;
        return new Given(option.Name, repeats is null ? TextOf(value) : string.Join(' ', repeats)) { Repeats = repeats };

        static string TextOf(object value)
            => Convert.ToString(value is TimeSpan time ? (long)time.TotalMilliseconds : value, CultureInfo.InvariantCulture)!;
    }

    private static Option Create(SettingRow row)
    {
        (string name, string[] aliases) = (row.FlagNames[0], row.FlagNames[1..]);
        Option option = row.Type.Flag switch
        {
            FlagKind.Texts => new Option<string[]>(name, aliases),
            FlagKind.OnOrText => new Option<string?>(name, aliases)
            {
                Arity = ArgumentArity.ZeroOrOne,
                CustomParser = result => result.Tokens is [var token] ? token.Value : "on",
            },
            FlagKind.Switch => new Option<bool>(name, aliases),
            FlagKind.Number => new Option<int?>(name, aliases),
            FlagKind.Seconds => new Option<int?>(name, aliases) { CustomParser = result => DurationOption.Seconds<int>(result) },
            FlagKind.Duration => DurationOption.Create(name, ""),
            FlagKind.LogLevel => new Option<LogLevel?>(name, aliases),
            _ => new Option<string?>(name, aliases),
        };
        string[] overridden
            = [.. row.Variables.Take(1).Select(variable => $"${variable}"), .. row.Key is null ? [] : new[] { row.Name }];
        option.HelpName = row.Flag.Split(' ').FirstOrDefault(word => !word.StartsWith('-'));
        option.Description = row.Help + (row.DefaultText is { } text ? $" Default: {text}." : "")
            + (overridden is [] ? "" : $" Overrides {string.Join(" and ", overridden)}.");
        return option;
    }
}
