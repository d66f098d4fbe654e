using System.Collections;
using System.Globalization;
using Predastore.Shards;

namespace Predastore.Host.Config;

/// <summary>The settings of one TOML table, or settings that only flags and variables set.</summary>
/// <param name="table">Null for the latter.</param>
internal sealed class SettingGroup(string? table = null)
{
    public string? Table => table;

    public List<SettingRow> Rows { get; } = [];

    /// <summary>Refuses values of the table that contradict each other.</summary>
    public Action<SettingValues>? Rules { get; init; }

    /// <summary>
    /// False if the table of a host's own file replaces the shared one as a whole, so that the credentials of one file never go
    /// to a server that the other names.
    /// </summary>
    public bool MergesByKey { get; init; }

    /// <summary>The <see cref="SettingRow.Guard"/> of all its rows.</summary>
    public string? Guard { get; init; }

    /// <summary>The feature level from which the shared settings may have the table.</summary>
    public uint Level { get; init; }
}

/// <summary>All that the program knows about one setting. Creating a row adds it to its group.</summary>
internal abstract class SettingRow
{
    protected SettingRow(SettingGroup group, string? key, SettingType type)
    {
        (Group, Key, Type) = (group, key, type);
        group.Rows.Add(this);
    }

    public SettingGroup Group { get; }

    /// <summary>Null if no file sets it.</summary>
    public string? Key { get; }

    public SettingType Type { get; }

    public string Name => Key is null ? FlagNames.Concat(Variables).First() : $"[{Group.Table}] {Key}";

    /// <summary>For <c>--help</c> and the manual.</summary>
    public required string Help { get; init; }

    /// <summary>The flag with its aliases and the name of its value, like <c>--certs-dir -S DIR</c>.</summary>
    public string Flag { get; init; } = "";

    public string[] FlagNames => [.. Flag.Split(' ').Where(word => word.StartsWith('-'))];

    /// <summary>The first that is set wins.</summary>
    public string[] Variables { get; init; } = [];

    /// <summary>The default in words, where it is not just the value of <see cref="SettingRow{T}.Default"/>.</summary>
    public string? DefaultText { get => field ?? (DefaultValue is null or false or Array ? null : Show(DefaultValue)); init; }

    /// <summary>Makes the key required in its table. It says what to add.</summary>
    public string? IfMissing { get; init; }

    /// <summary>
    /// What a refusal calls the setting if a change of its shared value needs access to a host; null if the root key is enough.
    /// A path always needs that, because it could make a node send its master key to a server, or overwrite it.
    /// </summary>
    public string? Guard { get => field ?? Group.Guard ?? (Type.Path is PathKind.None ? null : Name); init; }

    /// <summary>The feature level from which the shared settings may have the key. Older nodes refuse it.</summary>
    public uint Level { get; init; }

    public bool IsSecret { get; init; }

    /// <summary>True if it says where one host listens. Only a cluster file has such a key, and hosts never share it.</summary>
    public bool IsAddress { get; init; }

    /// <summary>True if it accepts a loss, and so must not cover a later loss after a restart within the process.</summary>
    public bool IsForOneStart { get; init; }

    public abstract object? DefaultValue { get; }

    /// <summary>A parsed value as <see cref="SettingTables"/> take it.</summary>
    public static object? Plain(object? value) => value switch
    {
        null or string or int or bool => value,
        Uri url => url.OriginalString,
        Enum word => $"{word}".ToLowerInvariant(),
        TimeSpan duration => DurationText.Format((long)duration.TotalSeconds),
        TimeOnly time => time.ToString("HH:mm", CultureInfo.InvariantCulture),
        IEnumerable items => items.Cast<object>().Select(item => $"{Plain(item)}").ToArray(),
        _ => $"{value}",
    };

    /// <summary>A parsed value as TOML; empty for none.</summary>
    public static string Show(object? value) => Plain(value) is { } plain ? SettingTables.Format(plain) : "";
}

/// <inheritdoc/>
internal sealed class SettingRow<T>(SettingGroup group, string? key, SettingType<T> type) : SettingRow(group, key, type)
{
    public SettingRow(SettingGroup group, SettingType<T> type)
        : this(group, null, type)
    {
    }

    public T Default { get; init; } = default!;

    public override object? DefaultValue => Default;
}
