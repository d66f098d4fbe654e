using System.Text.RegularExpressions;

namespace Predastore.Host.Config;

/// <summary>The flags in <c>MINIO_OPTS</c>, which MinIO's systemd unit puts on the command line.</summary>
internal sealed partial class MinioOpts(string text)
{
    public const string Variable = "MINIO_OPTS";

    private readonly List<string> _words = [.. Word().Matches(text).Select(word => word.Value)
        .SelectMany(word => word[0] == '-' ? word.Split('=', 2) : [word]).Select(EnvironmentFile.Unquote)];

    /// <summary>Removes a flag, and returns its last value.</summary>
    /// <exception cref="StartupException">The flag has no value.</exception>
    public Given? Take(params string[] names)
    {
        Given? found = null;
        while (_words.FindIndex(word => names.Contains(word)) is >= 0 and int at)
        {
            found = new Given($"{_words[at]} in {Variable}", _words.ElementAtOrDefault(at + 1) ?? "");
            if (found.Text is "" or ['-', ..])
                throw found.Wrong("the value is missing; add it, or remove the flag");
            _words.RemoveRange(at, 2);
        }

        return found;
    }

    /// <summary>A warning about the words that were not taken, unless the command line has them too.</summary>
    public IEnumerable<string> Unused(IEnumerable<string> commandLine) => _words.Except(commandLine).ToArray() is [_, ..] rest
        ? [$"'{string.Join(' ', rest)}' has no effect in {Variable}; put it on the command line"]
        : [];

    [GeneratedRegex("""("[^"]*"|'[^']*'|\S)+""")]
    private static partial Regex Word();
}
