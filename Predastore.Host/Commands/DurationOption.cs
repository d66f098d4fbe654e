using System.CommandLine;
using System.Globalization;

namespace Predastore.Host.Commands;

/// <summary>A flag that takes a time with its unit, like <c>100ms</c>.</summary>
internal static class DurationOption
{
    public static Option<TimeSpan?> Create(string name, string description) => new(name)
    {
        Description = description,
        HelpName = "TIME",
        CustomParser = result =>
        {
            string text = result.Tokens[0].Value, number = text.TrimEnd('m', 's', 'h');
            double unitMs = text[number.Length..] switch { "ms" => 1, "s" => 1000, "m" => 60_000, "h" => 3_600_000, _ => 0 };
            if (unitMs > 0 && double.TryParse(number, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out double value)
                && value * unitMs is >= 0 and <= TimeSpan.MillisecondsPerDay)
                return TimeSpan.FromMilliseconds(value * unitMs);
            result.AddError($"{name} {text} is not a time of at most 24h; write one number with ms, s, m or h, like 100ms, 1.5s, 90m or 4h");
            return null;
        },
    };
}
