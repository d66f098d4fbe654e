using System.Globalization;
using System.Text.RegularExpressions;
using Microsoft.Extensions.Logging;
using Predastore.Actors.Hosting;

namespace Predastore.Host.Features.Support;

/// <summary>A log entry as its fixed words and those values that <see cref="Redaction"/> shows. Immutable.</summary>
/// <param name="Kind">The level, the class and the template, which are the same for all entries of one statement.</param>
/// <param name="Parts">Redacted text, each with the original if that may be one of the <see cref="KnownNames"/>.</param>
internal sealed partial record RedactedLine(DateTimeOffset Time, string Kind, (string Text, string? Name)[] Parts)
{
    private const string TemplateKey = "{OriginalFormat}";
    private const int NameCharsMax = 160;

    public static RedactedLine Of<TState>(DateTimeOffset time, LogLevel level, string category, TState state, Exception? error)
    {
        (string? template, Dictionary<string, object?> values) = Split(category, state);
        string start = $"{level} {category[(category.LastIndexOf('.') + 1)..]}: ";
        List<(string, string?)> parts = [(start, null)];

        // The split alternates between fixed words and placeholders.
        foreach ((int at, string piece) in Placeholder().Split(template ?? "").Index())
            parts.Add(at % 2 == 0 ? (piece, null) : Fill(piece.Split(':', 2), values));
        if (template is null)
            parts.Add((Redaction.OfText(state?.ToString() ?? ""), null));
        if ((error ?? (state as ActorLine)?.Cause) is { } cause)
            parts.Add((Redaction.Of(cause), null));
        return new(time, start + template, [.. parts]);
    }

    public string ToText(KnownNames names)
        => Time.UtcDateTime.ToString("yyyy-MM-dd'T'HH:mm:ss.fff'Z '", CultureInfo.InvariantCulture)
        + string.Concat(Parts.Select(part => part.Name is { } name && names.Has(name) ? name : part.Text));

    // The generator of [LoggerMessage] accepts only constant templates. A call like LogError($"...") has values in its template,
    // and so may any library.
    private static (string? Template, Dictionary<string, object?> Values) Split<TState>(string category, TState state)
    {
        Dictionary<string, object?> values = new(StringComparer.OrdinalIgnoreCase);
        if (state is ActorLine actor)
            return (actor.Template, actor.Arguments.Index().ToDictionary(one => $"{one.Index}", one => one.Item));
        bool isTrusted = category.StartsWith("Predastore.", StringComparison.Ordinal)
            || category.StartsWith("Microsoft.AspNetCore.", StringComparison.Ordinal);
        if (!isTrusted || typeof(TState).Name == "FormattedLogValues"
            || state is not IEnumerable<KeyValuePair<string, object?>> pairs)
            return (null, values);
        foreach ((string name, object? value) in pairs)
            values[name] = value;
        return (values.GetValueOrDefault(TemplateKey) as string, values);
    }

    private static (string, string?) Fill(string[] placeholder, Dictionary<string, object?> values)
    {
        if (!values.TryGetValue(placeholder[0], out object? value))
            return (Redaction.Withheld, null);
        return value is string text
            ? (Redaction.OfText(text), text.Length <= NameCharsMax ? text : null)
            : (Redaction.OfType(value, placeholder.ElementAtOrDefault(1)) ?? Redaction.Withheld, null);
    }

    [GeneratedRegex(@"\{([^{}]+)\}")]
    private static partial Regex Placeholder();
}
