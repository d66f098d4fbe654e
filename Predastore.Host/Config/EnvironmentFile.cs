using System.Text;
using System.Text.RegularExpressions;
using Predastore.Shards;

namespace Predastore.Host.Config;

/// <summary>
/// The file that <c>MINIO_CONFIG_ENV_FILE</c> names: lines like <c>export NAME="value"</c>. As in MinIO, its variables override
/// those of the process, values are not expanded, and the file may be missing.
/// </summary>
internal sealed partial class EnvironmentFile(
    Func<string, string?> environment, string path, Dictionary<string, EnvironmentFile.Entry> values)
{
    public const string Variable = "MINIO_CONFIG_ENV_FILE";

    // MinIO's image sets this name, whether or not the file exists.
    private const string ImageDefault = "config.env";
    private const int BytesMax = 1 << 20;

    public IEnumerable<string> Names => values.Keys;

    /// <summary>True if the variable names a file that does not exist.</summary>
    public bool IsMissing { get; private init; }

    /// <summary>Names what has no effect, and what may not be meant as it is read.</summary>
    public IEnumerable<string> Warnings => Names.Select(CommentIn).Prepend(WithoutEffect).OfType<string>();

    private string? WithoutEffect { get; init; }

    /// <summary>Says where a value seems to end in a comment; null if it does not. It is kept: a password may have a #.</summary>
    public string? CommentIn(string name) => values.GetValueOrDefault(name) is { HasComment: true } entry
        ? $"{path}:{entry.Line}: the # and the text after it are part of {name}; "
            + "put a comment on a line of its own, or quote the value"
        : null;

    /// <summary>Says where systemd would give a unit another value from this file; null if it would not.</summary>
    public string? EscapeIn(string name) => values.GetValueOrDefault(name) is { HasEscape: true } entry
        ? $"{path}:{entry.Line}: systemd removes backslashes and inner quotes from {name}, but s3d keeps them; "
            + "write the value that the server uses in single quotes"
        : null;

    /// <summary>Looks up a variable in the file, and then in the process.</summary>
    public string? Find(string name) => values.GetValueOrDefault(name)?.Value ?? environment(name);

    /// <exception cref="StartupException">The file exists, and cannot be read or parsed.</exception>
    public static EnvironmentFile Load(Func<string, string?> environment)
    {
        string path = Unquote(environment(Variable) ?? "");
        if (path is "" || (path is ImageDefault && !File.Exists(path)))
            return new(environment, path, []) { IsMissing = path is not "" };
        try
        {
            if (new FileInfo(path) is { Exists: true, Length: > BytesMax })
                throw new IOException($"it has more than {BytesMax} bytes");
            Dictionary<string, Entry> all = Parse(TextFile.Read(path));
            string others = string.Join(", ", all.Keys.Where(name => !IsSetting(name)));
            return new(environment, path, all.Where(pair => IsSetting(pair.Key)).ToDictionary())
            {
                WithoutEffect = others is "" ? null : $"{path} cannot set {others}; use the environment of the process",
            };
        }
        catch (IOException error) when (error is FileNotFoundException or DirectoryNotFoundException)
        {
            return new(environment, path, [])
            {
                IsMissing = true,
                WithoutEffect = $"{Variable}: {path} does not exist; mount the file, or unset the variable",
            };
        }
        catch (TextFileException error)
        {
            throw new StartupException($"{Variable}: {path}:{error.Line}: {error.Message}", ExitCode.Usage);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            throw new StartupException($"{Variable}: cannot read {path}: {error.Message}", ExitCode.Usage);
        }
    }

    /// <exception cref="TextFileException">A line is invalid. The message does not quote it: it may hold a secret.</exception>
    public static Dictionary<string, Entry> Parse(string text)
    {
        Dictionary<string, Entry> found = [];
        string[] lines = text.Replace("\r\n", "\n", StringComparison.Ordinal).Split('\n');
        for (int at = 0; at < lines.Length; at++)
        {
            (int number, string line) = (at + 1, lines[at].Trim());
            if (line is "" or ['#' or ';', ..])
                continue;
            if (!Assignment().IsMatch(line))
                line = JoinContinued(lines, ref at);
            if (Assignment().Match(line) is not { Success: true, Groups: var parts } || line.Contains('\0'))
                throw new TextFileException(number, "write the line as NAME=value or NAME=\"value\", or begin it with #");
            (string quote, string value) = (parts["q"].Value, parts["value"].Value);
            bool hasEscape = (quote is not "'" && value.Contains('\\')) || (quote is [var inner] && value.Contains(inner));
            found[parts["name"].Value] = new(value, number, quote is "" && Comment().IsMatch(line), hasEscape);
        }

        return found;
    }

    /// <summary>Removes the white space and the pair of quotes that <c>docker --env-file</c> leaves around a value.</summary>
    public static string Unquote(string value) => value.Trim() switch
    {
        [('"' or '\'') and var open, .. var inner, var close] when open == close && !inner.Contains(open) => inner,
        var plain => plain,
    };

    // In a file for systemd, a backslash continues a quoted value on the next line.
    private static string JoinContinued(string[] lines, ref int at)
    {
        var joined = new StringBuilder();
        for (; lines[at].EndsWith('\\') && at + 1 < lines.Length; at++)
            joined.Append(lines[at].AsSpan(..^1));
        return joined.Append(lines[at]).ToString().Trim();
    }

    // Libraries read their variables, such as HTTPS_PROXY, from the process.
    private static bool IsSetting(string name) => name != Variable && name.Split('_') is ["MINIO" or "S3D", _, ..];

    [GeneratedRegex("""^(export\s+)?(?<name>[\w.-]+)\s*=(?>\s*)((?<q>["'])(?<value>.*?)\k<q>(\s+#.*)?|(?!["'])(?<value>.*))$""")]
    private static partial Regex Assignment();

    [GeneratedRegex(@"\s#")]
    private static partial Regex Comment();

    /// <summary>A value and the line on which it begins.</summary>
    /// <param name="HasComment">True if a shell would read its end as a comment.</param>
    /// <param name="HasEscape">True if it has a backslash or a quote that systemd may not take literally.</param>
    internal sealed record Entry(string Value, int Line, bool HasComment, bool HasEscape);
}
