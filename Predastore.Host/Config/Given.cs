namespace Predastore.Host.Config;

/// <summary>A setting as somebody gave it.</summary>
/// <param name="Source">The flag or the variable, for errors.</param>
/// <param name="Text">Its value.</param>
internal sealed record Given(string Source, string Text)
{
    /// <summary>The members of a list that has commas or spaces between them.</summary>
    public string[] Words => Text.Split([',', ' ', '\n'], StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);

    /// <summary>The value of a switch; null if it is neither on nor off.</summary>
    public bool? Switch => Text.ToLowerInvariant() switch
    {
        "on" or "true" or "yes" or "enabled" or "1" => true,
        "off" or "false" or "no" or "disabled" or "0" => false,
        _ => null,
    };

    /// <summary>The first of these variables that is set and not empty.</summary>
    public static Given? Find(Func<string, string?> environment, params string[] names) => names
        .Select(name => new Given(name, EnvironmentFile.Unquote(environment(name) ?? "")))
        .FirstOrDefault(given => given.Text.Length > 0);

    public StartupException Wrong(string why) => new($"{Source}: {why}", ExitCode.Usage);
}
