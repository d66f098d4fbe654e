using System.Globalization;

namespace Predastore.Host.Config;

/// <summary>TOML tables that can be edited and written again.</summary>
internal sealed class SettingTables
{
    private readonly OrderedDictionary<string, OrderedDictionary<string, object>> _tables = [];

    public bool IsEmpty => _tables.Count == 0;

    public IEnumerable<string> Names => _tables.Keys;

    public IEnumerable<SettingEntry> Entries => _tables.SelectMany(table => table.Value
        .Select(pair => new SettingEntry(table.Key, pair.Key, Format(pair.Value))).DefaultIfEmpty(new(table.Key, "", "")));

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

            Add(table);
            _tables[table][key] = value;
        }
    }

    public object? this[SettingRow row]
    {
        get => this[row.Group.Table!, row.Key!];
        set => this[row.Group.Table!, row.Key!] = value;
    }

    /// <exception cref="ClusterFileException">The text is not TOML, or has a value that no setting has.</exception>
    public static SettingTables Parse(string text, string source)
    {
        var tables = new SettingTables();
        foreach ((string name, TomlValue table) in TomlTree.Parse(text, source).Keys)
        {
            tables.Add(name);
            foreach ((string key, TomlValue value) in (table as TomlTableNode ?? throw Unexpected(table, source)).Keys)
                tables[name, key] = ValueOf(value, source);
        }

        return tables;
    }

    /// <exception cref="ClusterFileException">No setting has such a value.</exception>
    public static object ValueOf(TomlValue value, string source) => value switch
    {
        TomlScalar { Value: long number and >= 0 and <= int.MaxValue } => (int)number,
        TomlScalar { Value: string or bool } scalar => scalar.Value,
        TomlList list => list.Items.Select(item => ValueOf(item, source) as string ?? throw Unexpected(item, source)).ToArray(),
        _ => throw Unexpected(value, source),
    };

    /// <summary>Adds a table without keys. An empty <c>[metrics]</c> switches them on.</summary>
    public void Add(string table) => _tables.TryAdd(table, []);

    public void Remove(string table) => _tables.Remove(table);

    /// <summary>A TOML string.</summary>
    public static string Quote(string text) => $"\"{string.Concat(text.Select(
        one => one is '"' or '\\' ? $"\\{one}" : char.IsControl(one) ? $"\\u{(int)one:X4}" : $"{one}"))}\"";

    /// <summary>Sets all keys that other tables have.</summary>
    public void Overlay(SettingTables other)
    {
        foreach ((string table, OrderedDictionary<string, object> keys) in other._tables)
        {
            foreach ((string key, object value) in keys)
                this[table, key] = value;
        }
    }

    /// <summary>A line with a minus for each old value, and with a plus for each new one. Secrets are hidden.</summary>
    public IEnumerable<string> DiffTo(SettingTables next) => Entries.Except(next.Entries).Select(old => (old.Name, $"- {old}"))
        .Concat(next.Entries.Except(Entries).Select(added => (added.Name, $"+ {added}")))
        .OrderBy(line => line.Name, StringComparer.Ordinal).Select(line => line.Item2);

    /// <summary>Puts these tables in the place of one table of a text. If it can, it keeps the comments of the others.</summary>
    public string ReplaceIn(string toml, string table)
        => $"{new SettingAssignment(table, null, null).ApplyTo(toml).TrimEnd()}\n{ToToml()}".TrimStart();

    /// <summary>The tables as TOML, each after an empty line.</summary>
    public string ToToml() => string.Concat(_tables.Select(
        table => $"\n[{table.Key}]\n" + string.Concat(table.Value.Select(pair => $"{pair.Key} = {Format(pair.Value)}\n"))));

    /// <summary>A value of the indexer as TOML.</summary>
    public static string Format(object value) => value switch
    {
        string text => Quote(text),
        bool flag => flag ? "true" : "false",
        int number => number.ToString(CultureInfo.InvariantCulture),
        _ => $"[{string.Join(", ", ((IEnumerable<string>)value).Select(Quote))}]",
    };

    private static ClusterFileException Unexpected(TomlValue value, string source)
        => new(source, value.Line, "the line is not a valid setting");
}
