using System.Globalization;

namespace Predastore.Http.Policies;

/// <summary>A value of a condition, read once as what its operator compares.</summary>
internal abstract class ConditionValue
{
    private static readonly string[] DateFormats =
        ["yyyy-MM-dd'T'HH:mm:ss.FFFFFFFK", "yyyy-MM-dd'T'HH:mmK", "yyyy-MM-dd", "yyyy-MM", "yyyy"];

    /// <summary>True for the text <c>true</c>; of a value for <c>Null</c> and <c>Bool</c>.</summary>
    public virtual bool IsTrue => false;

    /// <summary>Null unless it is a text that is compared with its case.</summary>
    public virtual PatternText? Pattern => null;

    /// <summary>Its parts that can have variables.</summary>
    public virtual IEnumerable<PatternText> Texts => Pattern is { } pattern ? [pattern] : [];

    /// <summary>True if a request's value fits. A value that cannot be read as the type fits nothing.</summary>
    public abstract bool Matches(string there, AccessRequest request);

    /// <param name="operation">What it is a value of.</param>
    /// <param name="text">As the policy has it.</param>
    /// <param name="variables">False for policies of 2008.</param>
    /// <exception cref="FormatException">It is no such value; the message says what would be.</exception>
    public static ConditionValue Parse(ConditionOperator operation, string text, bool variables) => operation.Type switch
    {
        ValueType.String => new Text(PatternText.Parse(text, variables, wildcards: false), false),
        ValueType.StringIgnoreCase => new Text(PatternText.Parse(text, variables, wildcards: false), true),
        ValueType.StringLike => new Like(PatternText.Parse(text, variables, wildcards: true)),
        ValueType.Arn => new Arn(ArnPattern.Parse(text, variables)),
        ValueType.Number => new Number(operation.Comparison, NumberOf(text) ?? throw new FormatException($"\"{text}\" is not a number")),
        ValueType.Date => new Date(
            operation.Comparison, DateOf(text) ?? throw new FormatException($"\"{text}\" is not a date; write it as 2026-01-31T12:00:00Z, or as seconds since 1970")),
        ValueType.Bool or ValueType.Null => new Truth(text.ToUpperInvariant() switch
        {
            "TRUE" => true,
            "FALSE" => false,
            _ => throw new FormatException($"\"{text}\" must be \"true\" or \"false\""),
        }),
        ValueType.Binary => new Binary(BytesOf(text) ?? throw new FormatException($"\"{text}\" is not base64")),
        _ => new Network(IpRange.Parse(text) ?? throw new FormatException($"\"{text}\" is not an IP address or range; write it as 203.0.113.0/24 or 2001:db8::/32")),
    };

    private static decimal? NumberOf(string text)
        => decimal.TryParse(text, NumberStyles.AllowLeadingSign | NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out decimal number) ? number : null;

    private static DateTimeOffset? DateOf(string text)
    {
        // Four digits are a year, more are seconds since 1970.
        if (text.Length > 4 && long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out long seconds))
            return seconds <= DateTimeOffset.MaxValue.ToUnixTimeSeconds() ? DateTimeOffset.FromUnixTimeSeconds(seconds) : null;
        return DateTimeOffset.TryParseExact(text, DateFormats, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out DateTimeOffset date) ? date : null;
    }

    private static byte[]? BytesOf(string text)
    {
        byte[] bytes = new byte[text.Length];
        return Convert.TryFromBase64String(text, bytes, out int length) ? bytes[..length] : null;
    }

    private static bool Fits(Comparison comparison, int order) => comparison switch
    {
        Comparison.Equal => order == 0,
        Comparison.Less => order < 0,
        Comparison.LessOrEqual => order <= 0,
        Comparison.Greater => order > 0,
        _ => order >= 0,
    };

    private sealed class Text(PatternText text, bool ignoreCase) : ConditionValue
    {
        public override PatternText? Pattern => ignoreCase ? null : text;

        public override IEnumerable<PatternText> Texts => [text];

        public override bool Matches(string there, AccessRequest request) => text.Is(there, ignoreCase, request);
    }

    private sealed class Like(PatternText pattern) : ConditionValue
    {
        public override PatternText Pattern => pattern;

        public override bool Matches(string there, AccessRequest request) => pattern.Matches(there, request);
    }

    private sealed class Arn(ArnPattern pattern) : ConditionValue
    {
        public override IEnumerable<PatternText> Texts => pattern.Parts;

        public override bool Matches(string there, AccessRequest request) => pattern.Matches(there, request);
    }

    private sealed class Number(Comparison comparison, decimal here) : ConditionValue
    {
        public override bool Matches(string there, AccessRequest request) => NumberOf(there) is { } number && Fits(comparison, number.CompareTo(here));
    }

    private sealed class Date(Comparison comparison, DateTimeOffset here) : ConditionValue
    {
        public override bool Matches(string there, AccessRequest request) => DateOf(there) is { } date && Fits(comparison, date.CompareTo(here));
    }

    private sealed class Truth(bool here) : ConditionValue
    {
        public override bool IsTrue => here;

        public override bool Matches(string there, AccessRequest request) => bool.TryParse(there, out bool truth) && truth == here;
    }

    private sealed class Binary(byte[] here) : ConditionValue
    {
        public override bool Matches(string there, AccessRequest request) => BytesOf(there) is { } bytes && bytes.AsSpan().SequenceEqual(here);
    }

    private sealed class Network(IpRange range) : ConditionValue
    {
        public override bool Matches(string there, AccessRequest request) => IpRange.Parse(there) is { IsOne: true } address && range.Contains(address);
    }
}
