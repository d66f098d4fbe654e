namespace Predastore.Host.Config;

/// <summary>The value of a setting as a flag or a variable gave it, not parsed yet.</summary>
/// <param name="source">The flag or the variable, for errors.</param>
/// <param name="text">Its value.</param>
internal class Given(string source, string text)
{
    public string Source => source;

    public virtual string Text => text;

    /// <summary>The values of a flag that may be repeated; null for any other source.</summary>
    public string[]? Repeats { get; init; }

    public bool IsFlag => this is not GivenInFile && source is ['-', ..];

    /// <summary>The members of a list. In a variable, they have commas or spaces between them.</summary>
    public virtual string[] Words
        => Repeats ?? Text.Split([',', ' ', '\n'], StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);

    /// <summary>The value of a switch; null if it is neither on nor off.</summary>
    public virtual bool? Switch => Text.ToLowerInvariant() switch
    {
        "on" or "true" or "yes" or "enabled" or "1" => true,
        "off" or "false" or "no" or "disabled" or "0" => false,
        _ => null,
    };

    /// <summary>The first of these variables that is set and not empty.</summary>
    public static Given? Find(Func<string, string?> environment, params string[] names) => names
        .Select(name => new Given(name, EnvironmentFile.Unquote(environment(name) ?? "")))
        .FirstOrDefault(given => given.Text.Length > 0);

    public virtual Exception Wrong(string why) => new StartupException($"{Source}: {why}", ExitCode.Usage);
}

/// <summary>The value of a key in a TOML file. Reading it as another type than it has is an error that names its line.</summary>
internal sealed class GivenInFile(TomlSection table, string key) : Given($"{table.File}:{table.LineOf(key)}", "")
{
    public string Key => key;

    public override string Text => table.OptionalString(key)!;

    public override string[] Words => [.. table.OptionalStrings(key)];

    public override bool? Switch => table.OptionalBool(key, false);

    /// <summary>The value for <see cref="SettingTables"/>, as it was written.</summary>
    public object Written => SettingTables.ValueOf(table.ValueOf(key), table.File);

    public int Number(int min, int max) => table.OptionalInt(key, min, max)!.Value;

    /// <summary>Resolves a path against the directory of the file.</summary>
    public string Beside(string path) => Path.GetFullPath(path, Path.GetDirectoryName(Path.GetFullPath(table.File))!);

    public override Exception Wrong(string why) => table.Error(key, why);
}
