using System.CommandLine;
using System.CommandLine.Parsing;
using System.Globalization;
using System.Numerics;
using Predastore.Shards;

namespace Predastore.Host.Commands;

/// <summary>Flags that take a duration, like <c>100ms</c>. All of them use <see cref="DurationText"/>.</summary>
internal static class DurationOption
{
    /// <summary>It needs the unit, because <c>--slower 500</c> could mean ms as well as s.</summary>
    public static Option<TimeSpan?> Create(string name, string description, int daysMax = 1) => new(name)
    {
        Description = description,
        HelpName = "TIME",
        CustomParser = result =>
        {
            string text = result.Tokens[0].Value;
            if (DurationText.TryParse(text, out TimeSpan duration) && duration <= TimeSpan.FromDays(daysMax))
                return duration;
            string limit = daysMax == 1 ? "24h" : $"{daysMax}d";
            result.AddError($"{name} {text} is not a duration of at most {limit}; write {DurationText.Syntax}");
            return null;
        },
    };

    /// <summary>The parser of a flag whose value is in seconds: a bare number, or a duration with its unit.</summary>
    /// <typeparam name="T">If it is an integer type, fractions of a second are refused.</typeparam>
    public static T Seconds<T>(ArgumentResult result)
        where T : struct, INumber<T>
    {
        string text = result.Tokens[0].Value, flag = (result.Parent as OptionResult)?.Option.Name ?? result.Argument.Name;
        if (T.TryParse(text, CultureInfo.InvariantCulture, out T seconds))
            return seconds;
        bool isDuration = DurationText.TryParse(text, out TimeSpan duration);
        seconds = T.CreateSaturating(duration.TotalSeconds);
        if (!isDuration || double.CreateSaturating(seconds) != duration.TotalSeconds)
            result.AddError($"{flag} {text} is not a valid duration; write whole seconds like 90, or a unit like 15m, 4h or 1d");
        return seconds;
    }
}
