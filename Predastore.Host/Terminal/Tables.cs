using Predastore.Http.Protocol;
using Spectre.Console;

namespace Predastore.Host.Terminal;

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

    /// <summary>Adds a row. Names are the users': a bracket in one is no markup, and a line break begins no row.</summary>
    public static void Row(Table table, params string[] cells)
        => table.AddRow([.. cells.Select(cell => new Text(SafeText.Line(cell)))]);
}
