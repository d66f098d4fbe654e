using System.Globalization;
using System.Net;
using Microsoft.Extensions.Logging;
using Predastore.Http.Logs;
using Predastore.Http.Protocol;
using Predastore.Shards.Disk;

namespace Predastore.Host.Config;

/// <summary>The types of the settings in <see cref="NodeSetting"/>.</summary>
internal static class SettingTypes
{
    public static readonly SettingType<string> Text = new("text", given => given.Text);

    public static readonly SettingType<bool> Switch =
        new("true or false", given => given.Switch ?? throw given.Wrong("write on or off")) { Flag = FlagKind.Switch };

    public static readonly SettingType<string[]> List = new("list", given => given.Words) { Flag = FlagKind.Texts };

    public static readonly SettingType<int> Port = Number(1, ushort.MaxValue, "is not a port") with { Name = "port" };

    public static readonly SettingType<string?> File =
        new("file", given => (given as GivenInFile)?.Beside(given.Text) ?? given.Text) { Path = PathKind.File };

    public static readonly SettingType<string?> NodeFile = File with { Path = PathKind.NodeFile };

    public static readonly SettingType<string?> LogFile = new("file, stdout or off", given
        => given is GivenInFile or { Text: "off" or AccessLog.StandardOutput } ? given.Text
        : given.Text is "" ? throw given.Wrong("specify a file, stdout or off") : Path.GetFullPath(given.Text))
    { Path = PathKind.Log };

    // A variable names one file, whose name may have a comma or a space.
    public static readonly SettingType<string[]> KeyFiles = new("files", given => given.Repeats?.Contains("") == true
        ? throw new StartupException($"{given.Source} is empty; specify a file", ExitCode.Usage)
        : given.Repeats ?? [given.Text])
    { Flag = FlagKind.Texts };

    public static readonly SettingType<string?> ListenHost = new("address", given => given switch
    {
        _ when HostAddress.IsWildcard(given.Text) || HostAddress.IsValid(given.Text) => given.Text,
        GivenInFile => throw given.Wrong($"bind \"{given.Text}\" is not an address; write an IP address, or \"0.0.0.0\" for all"),
        _ => throw new StartupException(
            $"{given.Source} {given.Text} is not an address; write an IP address, or 0.0.0.0 for all"),
    });

    public static readonly SettingType<Uri?> ServerUrl = new("URL", given => Urls.TryParse(given.Text, out Uri? url)
        && url is { Scheme: "http" or "https", PathAndQuery: "/", UserInfo: "", Fragment: "" }
        ? url
        : throw given.Wrong($"\"{given.Text}\" is not a server URL; write it like https://s3.example.com, without a path"));

    public static readonly SettingType<string[]> Origins = new("list", given
        => given is not GivenInFile && given.Text == "off" ? [] : Array.ConvertAll(given.Words, origin => IsOrigin(origin)
            ? origin
            : throw given.Wrong(
                $"\"{origin}\" is not an origin; write *, or the scheme and host of a page like https://*.example.com")));

    public static readonly SettingType<IPNetwork[]> Proxies =
        List.Then((words, given) => Array.ConvertAll(words, word => ProxyRanges.Parse(word, given)));

    public static readonly SettingType<DiskReserve?> Reserve =
        new("size or percentage", given => DiskReserveText.Parse(given.Text, given.Wrong));

    public static readonly SettingType<TransportChoice> TransportKind = new("auto, quic or tls", given => given.Text switch
    {
        "auto" => TransportChoice.Auto,
        "quic" => TransportChoice.Quic,
        "tls" => TransportChoice.Tls,
        var other => throw given.Wrong($"transport kind \"{other}\" is not known; use \"auto\", \"quic\" or \"tls\""),
    });

    public static readonly SettingType<LogLevel> Severity =
        new("level", given => Enum.Parse<LogLevel>(given.Text)) { Flag = FlagKind.LogLevel };

    public static readonly SettingType<uint[]> Ids = List.Then((words, _) => Array.ConvertAll(words, Id));

    /// <summary>The number of a node or a disk. A name is 0 until the input has looked it up.</summary>
    public static uint Id(string text) => new NumberOrName("", text).Number ?? 0;

    public static SettingType<int> Number(int min, int max, string problem = "is out of range", string unit = "")
        => new(FormattableString.Invariant($"{min} to {max:N0}"), given => given is GivenInFile key ? key.Number(min, max)
            : int.TryParse(given.Text, CultureInfo.InvariantCulture, out int number) && number >= min && number <= max ? number
            : throw new StartupException($"{given.Source} {given.Text} {problem}; it must be between {min} and {max}{unit}"))
        { Flag = FlagKind.Number };

    public static SettingType<int?> Optional(SettingType<int> type) => type.Then((number, _) => (int?)number);

    public static SettingType<string?> Optional(SettingType<string> type) => type.Then((text, _) => (string?)text);

    /// <summary>Text that is sent in an HTTP header.</summary>
    public static SettingType<string?> HeaderValue(string key) => Optional(Text.Where(
        text => text.All(one => one is > ' ' and <= '~'),
        _ => $"{key} must be printable ASCII without spaces, because it is sent in a header"));

    /// <summary>A variable with a few words to choose from. The function returns null for any other.</summary>
    public static SettingType<T> Choice<T>(string first, string second, Func<string, T?> parse)
        where T : struct => new($"{first} or {second}", given => parse(given.Text)
            ?? throw new StartupException($"{given.Source} is '{given.Text}'; set it to '{first}' or '{second}'"));

    /// <summary>A domain applies on every port, so a variable that was written for MinIO loses its port.</summary>
    public static SettingType<string[]> DomainList(string example) => List.Then((words, given) => Array.ConvertAll(words, word =>
    {
        if (given is not GivenInFile && word.Split(':') is [var name, var port] && ushort.TryParse(port, out _))
            word = name;
        return HostAddress.IsDomain(word) ? word.ToLowerInvariant() : throw given.Wrong(given is GivenInFile
            ? $"\"{word}\" is not a valid domain name; write it like \"{example}\""
            : $"\"{word}\" is not a domain; write it like {example}, without a scheme");
    }));

    private static bool IsOrigin(string origin) => origin == "*"
        || (origin.Split("://") is [{ Length: > 0 }, { Length: > 0 } host] && !host.Contains('/', StringComparison.Ordinal)
            && origin.Count('*') <= 1 && origin.All(one => one is > ' ' and <= '~'));
}
