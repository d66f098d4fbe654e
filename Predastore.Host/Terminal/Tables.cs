using Predastore.Http.Protocol;
using Spectre.Console;

namespace Predastore.Host.Terminal;

/// <summary>A column of <see cref="Tables.Of"/>.</summary>
internal sealed record TableField<T>(string Title, Func<T, string> Cell)
{
    /// <summary>True if a narrow terminal may break its cells into lines.</summary>
    public bool Wraps { get; init; }
}

/// <summary>Where tables for people go, and how they look.</summary>
internal static class Tables
{
    private const int WidthWithoutTerminal = 160;

    public static IAnsiConsole ConsoleFor(CommandContext context)
    {
        if (context.Out is TerminalWriter terminal && terminal.Inner == Console.Out && !Console.IsOutputRedirected)
            return AnsiConsole.Create(new AnsiConsoleSettings()).Guarded();
        IAnsiConsole console = AnsiConsole.Create(new AnsiConsoleSettings
        {
            Ansi = AnsiSupport.No,
            ColorSystem = ColorSystemSupport.NoColors,
            Out = new AnsiConsoleOutput(context.Out),
        });
        // A pipe has no width; at the default of 80 columns the tables break.
        console.Profile.Width = WidthWithoutTerminal;
        return console;
    }

    public static Table New(params string[] columns)
    {
        var table = new Table { Border = TableBorder.Rounded };
        foreach (string column in columns)
            table.AddColumn(new TableColumn(column).NoWrap());
        return table;
    }

    /// <summary>A table with a row for each item. It leaves out the columns that are empty in all rows.</summary>
    public static Table Of<T>(IReadOnlyList<T> items, params TableField<T>[] fields)
    {
        TableField<T>[] shown = [.. fields.Where(one => items.Count == 0 || items.Any(item => one.Cell(item) != ""))];
        Table table = New([.. shown.Select(one => one.Title)]);
        foreach ((TableColumn column, TableField<T> one) in table.Columns.Zip(shown))
            column.NoWrap = !one.Wraps;
        foreach (T item in items)
            Row(table, [.. shown.Select(one => one.Cell(item))]);
        return table;
    }

    /// <summary>Adds a row. Names are the users': a bracket in one is no markup, and a line break begins no row.</summary>
    public static void Row(Table table, params string[] cells)
        => table.AddRow([.. cells.Select(cell => new Text(SafeText.Line(cell)))]);
}
