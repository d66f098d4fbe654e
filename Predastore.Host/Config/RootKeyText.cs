using Predastore.Shards;

namespace Predastore.Host.Config;

/// <summary>A generated root secret in the text that a start prints. A log gets only the way to it. Pure.</summary>
/// <param name="Key">Its source is a <c>root.key</c> or a cluster file.</param>
/// <param name="IsShown">True for a terminal.</param>
internal sealed record RootKeyText(RootKey Key, bool IsShown)
{
    /// <summary>The command that prints it, if its file is encrypted.</summary>
    public string? Command { get; init; }

    /// <summary>The secret, or where it is.</summary>
    public string ForReader => IsShown ? Key.Secret : Command is null ? $"in {Key.Source}" : $"printed by {Command}";

    /// <summary>A word for a shell that expands to the secret.</summary>
    public string ForShell
        => IsShown ? ShellText.Word(Key.Secret) : $"$({Command ?? $"sed -n '{Script}' {ShellText.Word(Key.Source)}"})";

    private string Script => Path.GetExtension(Key.Source) is ".toml"
        ? """/^secret_access_key = /{s/.*= "\(.*\)".*/\1/p;q;}"""
        : $"s/^{RootKey.Password}=//p";
}
