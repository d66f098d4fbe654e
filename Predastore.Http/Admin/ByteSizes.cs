using System.Globalization;
using System.Text.RegularExpressions;

namespace Predastore.Http.Admin;

/// <summary>Sizes as people write them: 500GB counts in thousands, and 1.5TiB in steps of 1,024.</summary>
public static partial class ByteSizes
{
    /// <summary>Null unless the text is a size of at least one byte.</summary>
    public static ulong? Parse(string text)
    {
        if (Size().Match(text.ToUpperInvariant()) is not { Success: true, Groups: var parts })
            return null;
        decimal bytes = decimal.Parse(parts["number"].Value, CultureInfo.InvariantCulture);
        int steps = " KMGTP".IndexOf(parts["unit"].Value, StringComparison.Ordinal);
        for (; steps > 0 && bytes <= ulong.MaxValue; steps--)
            bytes *= parts["binary"].Success ? 1024 : 1000;
        return bytes is >= 1 and <= ulong.MaxValue ? (ulong)bytes : null;
    }

    /// <summary>The same for a number of things, such as 20K: it has no fraction and no unit of bytes.</summary>
    public static ulong? ParseCount(string text)
        => text.TrimEnd(['K', 'M', 'G', 'k', 'm', 'g']).All(char.IsAsciiDigit) ? Parse(text) : null;

    [GeneratedRegex(@"^0*(?<number>[0-9]{1,19}(\.[0-9]{1,6})?) ?((?<unit>[KMGTP])(?<binary>I)?)?B?$")]
    private static partial Regex Size();
}
