using System.Text.RegularExpressions;

namespace Predastore.Host.Config;

/// <summary>One setting, with its value as TOML. A table without keys is an entry with an empty key.</summary>
internal sealed partial record SettingEntry(string Table, string Key, string Value)
{
    private const string Hidden = "(hidden)";

    public string Name => $"[{Table}] {Key}".TrimEnd();

    /// <summary>A value without the credentials of the URLs in it, or nothing of a secret.</summary>
    public static string Hide(string value, bool isSecret) => isSecret ? Hidden : Credentials().Replace(value, Hidden);

    /// <summary>Without secrets.</summary>
    public override string ToString()
        => Key is "" ? Name : $"{Name} = {Hide(Value, NodeSetting.All.Any(row => row.IsSecret && row.Name == Name))}";

    [GeneratedRegex("(?<=://)[^/]*(?=@)")]
    private static partial Regex Credentials();
}
