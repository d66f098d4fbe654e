using System.Globalization;
using System.Text.Json;

namespace Predastore.Http.Protocol.Forms;

/// <summary>One condition of a form's policy.</summary>
/// <param name="Match"><c>eq</c>, <c>starts-with</c> or <c>content-length-range</c>. A condition with any other word never holds.</param>
/// <param name="Field"><c>$</c> and the name of a field, which has no case. For a range, the smallest size of the file.</param>
/// <param name="Value">What the field must be or begin with. For a range, the largest size of the file.</param>
internal sealed record FormCondition(string Match, string Field, string Value)
{
    private const string Equal = "eq";
    private const string StartsWith = "starts-with";
    private const string Range = "content-length-range";

    /// <summary>The field that it is about; null for none.</summary>
    public string? FieldName => !IsRange && Field.StartsWith('$') ? Field[1..] : null;

    /// <summary>True if it bounds the size of the file.</summary>
    public bool IsRange => Match.Equals(Range, StringComparison.OrdinalIgnoreCase);

    /// <summary>The bounds of the file's size, in bytes; null if they are no numbers.</summary>
    public (long Min, long Max)? Bounds => long.TryParse(Field, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out long min)
        && long.TryParse(Value, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out long max) ? (min, max) : null;

    /// <summary>True if the fields fulfil it. A missing field counts as empty.</summary>
    public bool Holds(FormFields fields)
    {
        if (IsRange)
            return Bounds is not null;
        if (FieldName is not { } name)
            return false;
        string text = fields[name] ?? "";
        if (Match.Equals(Equal, StringComparison.OrdinalIgnoreCase))
            return text == Value;
        if (!Match.Equals(StartsWith, StringComparison.OrdinalIgnoreCase))
            return false;

        // Check each type of a list, because "image/png, text/html" begins with "image/" and is not only an image.
        return name.Equals("Content-Type", StringComparison.OrdinalIgnoreCase)
            ? text.Split(',', StringSplitOptions.TrimEntries).All(type => type.StartsWith(Value, StringComparison.Ordinal))
            : text.StartsWith(Value, StringComparison.Ordinal);
    }

    /// <summary>As the policy has it, or would have it if it were written as a list.</summary>
    public override string ToString() => IsRange && Bounds is not null
        ? $"[\"{Match}\", {Field}, {Value}]"
        : $"[\"{Match}\", \"{JsonEncodedText.Encode(Field, Plain)}\", \"{JsonEncodedText.Encode(Value, Plain)}\"]";

    /// <summary>The condition of a property: the field must have this value.</summary>
    public static FormCondition Of(string field, string value) => new(Equal, "$" + field, value);

    private static System.Text.Encodings.Web.JavaScriptEncoder Plain => System.Text.Encodings.Web.JavaScriptEncoder.UnsafeRelaxedJsonEscaping;
}
