using System.Globalization;

namespace Predastore.Host.Config;

/// <summary>
/// TOML tables that can be edited and written again. They keep every key, so a new setting needs no code to be passed on.
/// </summary>
internal sealed class SettingTables
{
    private readonly OrderedDictionary<string, OrderedDictionary<string, object>> _tables = [];

    /// <summary>A string, an int, a bool or a list of strings. Null stands for a missing key.</summary>
    public object? this[string table, string key]
    {
        get => _tables.GetValueOrDefault(table)?.GetValueOrDefault(key);
        set
        {
            if (value is null)
            {
                _tables.GetValueOrDefault(table)?.Remove(key);
                return;
            }

            _tables.TryAdd(table, []);
            _tables[table][key] = value;
        }
    }

    /// <exception cref="ClusterFileException">The text is not TOML, or has a value that no setting has.</exception>
    public static SettingTables Parse(string text, string source, string[]? only = null)
    {
        var tables = new SettingTables();
        foreach ((string name, TomlValue table) in TomlTree.Parse(text, source).Keys)
        {
            if (only?.Contains(name) == false)
                continue;

            // An empty [metrics] switches them on.
            tables._tables[name] = [];
            foreach ((string key, TomlValue value) in (table as TomlTableNode ?? throw Unexpected(table)).Keys)
                tables[name, key] = Read(value);
        }

        return tables;

        object Read(TomlValue value) => value switch
        {
            TomlScalar { Value: long number and >= 0 and <= int.MaxValue } => (int)number,
            TomlScalar { Value: string or bool } scalar => scalar.Value,
            TomlList list => list.Items.Select(item => Read(item) as string ?? throw Unexpected(item)).ToArray(),
            _ => throw Unexpected(value),
        };

        ClusterFileException Unexpected(TomlValue value) => new(source, value.Line, "the line is not a valid setting");
    }

    /// <summary>A TOML string.</summary>
    public static string Quote(string text) => $"\"{string.Concat(text.Select(
        one => one is '"' or '\\' ? $"\\{one}" : char.IsControl(one) ? $"\\u{(int)one:X4}" : $"{one}"))}\"";

    /// <summary>Sets all keys that other tables have. The tables that it replaces lose their other keys.</summary>
    public void Overlay(SettingTables other, Func<string, bool>? replaces = null)
    {
        foreach ((string table, OrderedDictionary<string, object> keys) in other._tables)
        {
            if (replaces?.Invoke(table) == true)
                _tables[table] = [];
            foreach ((string key, object value) in keys)
                this[table, key] = value;
        }
    }

    /// <summary>The tables as TOML, each after an empty line.</summary>
    public string ToToml() => string.Concat(_tables.Select(
        table => $"\n[{table.Key}]\n" + string.Concat(table.Value.Select(pair => $"{pair.Key} = {Format(pair.Value)}\n"))));

    private static string Format(object value) => value switch
    {
        string text => Quote(text),
        bool flag => flag ? "true" : "false",
        int number => number.ToString(CultureInfo.InvariantCulture),
        _ => $"[{string.Join(", ", ((IEnumerable<string>)value).Select(Quote))}]",
    };
}
