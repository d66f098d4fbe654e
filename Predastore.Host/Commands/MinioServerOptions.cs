using System.CommandLine;

namespace Predastore.Host.Commands;

/// <summary>Flags that <c>s3d server</c> accepts because command lines for MinIO have them.</summary>
internal sealed class MinioServerOptions
{
    // The description of each is the advice in its warning.
    private readonly Option[] _withoutEffect =
    [
        .. Hidden<bool>("--access-log stdout prints requests as JSON", "--json"),
        .. Hidden<string[]>("FTP and SFTP are not supported", "--ftp", "--sftp"),
        .. Hidden<string>("use --stop-grace", "--shutdown-timeout"),
        .. Hidden<string>("redirect the output of the server instead", "--log-dir", "--log-size", "--log-prefix"),
        .. Hidden<bool>("remove it", "--no-compat", "--log-compress"),
        .. Hidden<string>(
            "remove it", "--idle-timeout", "--read-header-timeout", "--conn-user-timeout", "--dns-cache-ttl",
            "--max-idle-conns-per-host", "--memlimit", "--send-buf-size", "--recv-buf-size", "--crossdomain-xml"),
    ];

    /// <summary>Turns <c>--quiet server DIR</c> into <c>server --quiet DIR</c>, and leaves other commands unchanged.</summary>
    public static string[] WithServerFirst(RootCommand root, string[] args)
    {
        Command server = root.Subcommands.Single(command => command.Name == "server");
        int at = 0;
        while (at < args.Length && args[at].Split('=', 2) is var parts
            && server.Options.FirstOrDefault(one => one.Name == parts[0] || one.Aliases.Contains(parts[0])) is { } option)
            at += option is Option<bool> || parts.Length > 1 ? 1 : 2;
        return args.ElementAtOrDefault(at) == server.Name ? [server.Name, .. args[..at], .. args[(at + 1)..]] : args;
    }

    public void AddTo(Command command)
    {
        foreach (Option option in _withoutEffect)
            command.Options.Add(option);
    }

    public IEnumerable<string> Warnings(ParseResult result) => _withoutEffect
        .Where(option => result.GetResult(option) is { Implicit: false })
        .Select(option => $"{option.Name} has no effect in Predastore; {option.Description}");

    private static IEnumerable<Option> Hidden<T>(string advice, params string[] names)
        => names.Select(name => new Option<T>(name) { Hidden = true, Description = advice });
}
