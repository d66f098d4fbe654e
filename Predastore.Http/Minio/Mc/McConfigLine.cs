using System.Text.RegularExpressions;
using Predastore.Http.Identity;

namespace Predastore.Http.Minio.Mc;

/// <summary>
/// A line of <c>mc admin config</c>: <c>SUBSYSTEM[:NAME] KEY=VALUE ...</c>. mc joins its arguments without quotes, so an unquoted
/// value lasts until the next key. Errors repeat no value, because it may be a secret.
/// </summary>
/// <param name="Subsystem">Such as <c>notify_webhook</c>.</param>
/// <param name="Name">Null if the line names no target.</param>
/// <param name="Settings">In the order of the line.</param>
internal sealed partial record McConfigLine(string Subsystem, string? Name, IReadOnlyDictionary<string, string> Settings)
{
    /// <summary>What MinIO calls the target without a name.</summary>
    public const string DefaultName = "_";

    private const int CharsMax = 8 << 10;

    /// <exception cref="IamError">The text is malformed.</exception>
    public static McConfigLine Parse(string text)
    {
        text = text.Trim().Replace('\t', ' ');
        if (text.Length > CharsMax || text.Any(char.IsControl) || Head().Match(text) is not { Success: true } head)
            throw IamError.Invalid($"Send one line of at most {CharsMax} characters: SUBSYSTEM[:NAME] KEY=VALUE ...");
        var settings = new Dictionary<string, string>();
        for (int at = head.Length; at < text.Length;)
        {
            if (Setting().Match(text, at) is not { Success: true } setting)
                throw IamError.Invalid($"Column {at + 2}: write KEY=VALUE, or KEY=\"VALUE\" with both quotes.");
            if (!settings.TryAdd(setting.Groups["key"].Value, setting.Groups["value"].Value))
                throw IamError.Invalid($"Column {at + 2}: the key {setting.Groups["key"].Value} is given twice.");
            at += setting.Length;
        }

        return new(head.Groups[1].Value, head.Groups[2].Success ? head.Groups[2].Value : null, settings);
    }

    public string Format() => string.Join(' ', Settings
        .Select(one => one.Value.Any(char.IsWhiteSpace) ? $"{one.Key}=\"{one.Value}\"" : $"{one.Key}={one.Value}")
        .Prepend(Name is null or DefaultName ? Subsystem : $"{Subsystem}:{Name}"));

    [GeneratedRegex("^([a-z_]{1,64})(?::([^ =]{1,128}))?(?= |$)")]
    private static partial Regex Head();

    [GeneratedRegex("""\G +(?<key>[a-z_]{1,64})=(?:"(?<value>.*?)"|'(?<value>.*?)'|(?!["'])(?<value>.*?))(?= +[a-z_]+=|$)""")]
    private static partial Regex Setting();
}
