using Predastore.Http.Logs;

namespace Predastore.Host.Config;

/// <summary>
/// The values of settings, each with its source. A flag, the variables and each file are one layer, and <see cref="Over"/> is the
/// only place that decides between layers. Immutable.
/// </summary>
internal sealed class SettingValues
{
    public static readonly SettingValues None = new([], []);

    private readonly OrderedDictionary<SettingRow, Entry> _entries = [];
    private readonly (SettingGroup Group, TomlSection Section)[] _tables;

    // A later entry replaces an earlier one, and keeps its place.
    private SettingValues(IEnumerable<Entry> entries, IEnumerable<(SettingGroup, TomlSection)> tables)
    {
        foreach (Entry entry in entries)
            _entries[entry.Row] = entry;
        _tables = [.. tables];
    }

    /// <summary>The settings that some layer has set.</summary>
    public IEnumerable<SettingRow> Rows => _entries.Keys;

    /// <summary>Reads flags or variables. The function returns the one that counts for a row; only that is parsed.</summary>
    /// <exception cref="StartupException">A value is wrong.</exception>
    public static SettingValues Read(IEnumerable<SettingRow> rows, Func<SettingRow, Given?> find) => new(
        from row in rows let given = find(row) where given is not null select Entry.Of(row, given, row.Type.Read(given)), []);

    /// <summary>Takes some tables of a file. Only <see cref="Checked"/> looks at their values.</summary>
    /// <exception cref="ClusterFileException">One of their names is no table.</exception>
    public static SettingValues InFile(TomlSection root, IEnumerable<SettingGroup> groups)
    {
        (SettingGroup Group, TomlSection Section)[] tables =
        [
            .. from known in groups
               let section = root.OptionalTable(known.Table!)
               where section is not null
               orderby section.Line
               select (known, section),
        ];
        return new(
            from table in tables
            from key in table.Section.Keys
            from row in table.Group.Rows.Where(one => one.Key == key)
            let given = new GivenInFile(table.Section, key)
            select new Entry(row, given, new(() => row.Type.Read(given))),
            tables);
    }

    public T Of<T>(SettingRow<T> row) => (T)ValueOf(row)!;

    public object? ValueOf(SettingRow row) => _entries.TryGetValue(row, out Entry? entry) ? entry.Value.Value : row.DefaultValue;

    public bool Has(SettingRow row) => _entries.ContainsKey(row);

    /// <summary>True if a file has this table, even an empty one.</summary>
    public bool Has(SettingGroup table) => _tables.Any(one => one.Group == table);

    /// <summary>Null for the default of the row.</summary>
    public Given? SourceOf(SettingRow row) => _entries.GetValueOrDefault(row)?.Given;

    /// <summary>An error that names the source of a value.</summary>
    public Exception Wrong(SettingRow row, string why) => _entries[row].Given.Wrong(why);

    /// <summary>An error that names the table which lacks a key.</summary>
    public Exception Missing(SettingRow row, string hint)
        => _tables.Last(one => one.Group == row.Group).Section.Missing(row.Key!, hint);

    /// <summary>Returns these values, once all that files have given is valid.</summary>
    /// <exception cref="ClusterFileException">A value is wrong, unknown or missing, or two contradict each other.</exception>
    public SettingValues Checked()
    {
        foreach ((SettingGroup group, TomlSection section) in _tables)
        {
            foreach (SettingRow row in group.Rows)
                _ = Has(row) || row.IfMissing is null ? ValueOf(row) : throw Missing(row, row.IfMissing);
            section.Done(group.Rows.Select(row => row.Key!));
            group.Rules?.Invoke(this);
        }

        return this;
    }

    /// <summary>These values, and those of a lower layer where this one is silent.</summary>
    public SettingValues Over(SettingValues lower)
    {
        SettingValues kept = lower.Without(group => Has(group) && !group.MergesByKey);
        return new(kept._entries.Values.Concat(_entries.Values.Select(WithLowerDomains)), kept._tables.Concat(_tables));

        Entry WithLowerDomains(Entry entry) => entry.Row == NodeSetting.Domains && entry.Given is not GivenInFile
            ? Entry.Of(entry.Row, entry.Given, kept.Of(NodeSetting.Domains).Union(Of(NodeSetting.Domains)).ToArray())
            : entry;
    }

    /// <summary>Replaces a value with one that an input has worked out.</summary>
    public SettingValues With<T>(SettingRow<T> row, T value, string source)
        => new(_entries.Values.Append(Entry.Of(row, new Given(source, SettingRow.Show(value)), value)), _tables);

    /// <summary>Gives a setting the default of an input, unless a layer has set it.</summary>
    public SettingValues OrDefault<T>(SettingRow<T> row, T value, string source) => Has(row) ? this : With(row, value, source);

    public SettingValues Without(Func<SettingGroup, bool> drops)
        => new(_entries.Values.Where(entry => !drops(entry.Row.Group)), _tables.Where(table => !drops(table.Group)));

    public SettingValues WithoutRows(Func<SettingRow, bool> drops)
        => new(_entries.Values.Where(entry => !drops(entry.Row)), _tables);

    /// <summary>The same with the paths of one node. All are absolute, and a log that is off has none.</summary>
    public SettingValues ForNode(uint node, string folder)
    {
        return new(_entries.Values.Select(entry => Entry.Of(entry.Row, entry.Given, Resolve(entry))), _tables);

        object? Resolve(Entry entry) => (entry.Row.Type.Path, entry.Value.Value) switch
        {
            (PathKind.File, string path) when !BackupTable.IsBucket(path) => Path.GetFullPath(path),
            (PathKind.NodeFile, string path) => OfNode(Path.GetFullPath(path)),
            (PathKind.Log, "off") => null,
            (PathKind.Log, string path and not AccessLog.StandardOutput) => Path.GetFullPath(OfNode(path), folder),
            (_, var value) => value,
        };

        string OfNode(string path) => path.Replace(NodeSetting.NodePlaceholder, $"{node}", StringComparison.Ordinal);
    }

    /// <summary>What another host or a later command can take: the keys of the shared tables, except addresses.</summary>
    public SettingTables ToTables()
    {
        var tables = new SettingTables();
        foreach (SettingGroup group in _tables.Select(table => table.Group).Intersect(NodeSetting.Tables))
            tables.Add(group.Table!);
        foreach (Entry entry in _entries.Values.Where(one => NodeSetting.Tables.Contains(one.Row.Group) && !one.Row.IsAddress))
            tables[entry.Row] = entry.Written;
        return tables;
    }

    private sealed record Entry(SettingRow Row, Given Given, Lazy<object?> Value)
    {
        // The value of a file is not parsed for this, because it may be wrong only on this host.
        public object? Written => Given is not GivenInFile key ? SettingRow.Plain(Value.Value)
            : Row.Type.Path is PathKind.File or PathKind.NodeFile && key.Written is string path && !BackupTable.IsBucket(path)
            ? key.Beside(path)
            : key.Written;

        public static Entry Of(SettingRow row, Given given, object? value) => new(row, given, new(value));
    }
}
