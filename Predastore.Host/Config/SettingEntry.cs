using System.Text.RegularExpressions;

namespace Predastore.Host.Config;

/// <summary>One setting, with its value as TOML. A table without keys is an entry with an empty key.</summary>
internal sealed partial record SettingEntry(string Table, string Key, string Value)
{
    private const string Hidden = "(hidden)";

    public string Name => $"[{Table}] {Key}".TrimEnd();

    /// <summary>Without secrets.</summary>
    public override string ToString() => Key switch
    {
        "" => Name,
        "token" => $"{Name} = {Hidden}",
        _ => $"{Name} = {Credentials().Replace(Value, Hidden)}",
    };

    [GeneratedRegex("(?<=://)[^/]*(?=@)")]
    private static partial Regex Credentials();
}
