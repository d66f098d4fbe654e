namespace Predastore.Host.Config;

/// <summary>What a path in a setting is relative to.</summary>
internal enum PathKind
{
    None,

    /// <summary>The file that names it, or the working directory for a flag.</summary>
    File,

    /// <summary>The same, and <see cref="NodeSetting.NodePlaceholder"/> stands for the node number.</summary>
    NodeFile,

    /// <summary>The node directory. It may have the placeholder, and may be <c>stdout</c> or <c>off</c> instead.</summary>
    Log,
}

/// <summary>How the command line takes the flag of a setting.</summary>
internal enum FlagKind
{
    Text,
    Texts,

    /// <summary>A text that may be left out, and is then "on".</summary>
    OnOrText,
    Switch,
    Number,
    Seconds,
    Duration,
    LogLevel,
}

/// <summary>How a value is read, whether a flag, a variable or a file gave it.</summary>
/// <param name="Name">For the manual.</param>
internal abstract record SettingType(string Name)
{
    public PathKind Path { get; init; }

    public FlagKind Flag { get; init; }

    /// <summary>Throws the error of the source if the value is wrong.</summary>
    public abstract object? Read(Given given);
}

/// <inheritdoc/>
internal sealed record SettingType<T>(string Name, Func<Given, T> Parse) : SettingType(Name)
{
    public override object? Read(Given given) => Parse(given);

    /// <summary>The same type with a further step.</summary>
    public SettingType<TNext> Then<TNext>(Func<T, Given, TNext> next)
        => new(Name, given => next(Parse(given), given)) { Path = Path, Flag = Flag };

    /// <summary>The same type with a further rule.</summary>
    public SettingType<T> Where(Func<T, bool> isValid, Func<T, string> problem)
        => Then((value, given) => isValid(value) ? value : throw given.Wrong(problem(value)));
}
