using System.CommandLine;
using System.Globalization;
using System.Text.RegularExpressions;

namespace Predastore.Host.Terminal;

/// <summary>Sizes as people write them: 500GB counts in thousands, and 1.5TiB in steps of 1,024.</summary>
internal static partial class ByteSizes
{
    /// <summary>A flag that takes a size. It is 0 if it is not given.</summary>
    public static Option<long> Flag(string name, string description) => new(name)
    {
        Description = description,
        HelpName = "SIZE",
        CustomParser = given =>
        {
            long? bytes = Parse(given.Tokens[0].Value);
            if (bytes is null)
                given.AddError($"{name} must be a size of at least one byte, such as 1000000, 500GB or 1.5TiB, and not '{given.Tokens[0].Value}'");
            return bytes ?? 0;
        },
    };

    /// <summary>Null unless the text is a size of at least one byte.</summary>
    public static long? Parse(string text)
    {
        if (Size().Match(text.ToUpperInvariant()) is not { Success: true, Groups: var parts })
            return null;
        decimal bytes = decimal.Parse(parts["number"].Value, CultureInfo.InvariantCulture);
        for (int steps = " KMGTP".IndexOf(parts["unit"].Value, StringComparison.Ordinal); steps > 0 && bytes <= long.MaxValue; steps--)
            bytes *= parts["binary"].Success ? 1024 : 1000;
        return bytes is >= 1 and <= long.MaxValue ? (long)bytes : null;
    }

    [GeneratedRegex(@"^(?<number>[0-9]{1,19}(\.[0-9]{1,6})?) ?((?<unit>[KMGTP])(?<binary>I)?)?B?$")]
    private static partial Regex Size();
}
