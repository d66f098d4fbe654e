using System.CommandLine;
using System.CommandLine.Invocation;
using Predastore.Host.Terminal;

namespace Predastore.Host.Commands.Help;

/// <summary>
/// Prints <c>--help</c>. The help of System.CommandLine has no examples, and sorts aliases before the standard name.
/// </summary>
internal sealed class PrintHelp(CommandContext context, RootCommand root) : SynchronousCommandLineAction
{
    private const int SyntaxColumnsMax = 30, TextColumnsMin = 30;

    /// <summary>Help is also shown when required options are missing.</summary>
    public override bool ClearsParseErrors => true;

    public override int Invoke(ParseResult parseResult)
    {
        Print(parseResult.CommandResult.Command, HelpText.PathOf(parseResult.CommandResult));
        return 0;
    }

    public void Print(Command command, string path)
    {
        int width = Tables.ConsoleFor(context).Profile.Width;
        foreach (string line in Wrap(command.Description ?? "", width))
            context.Out.WriteLine(line);
        Section("Usage", HelpText.Usage(command, path));
        Section("Aliases", command.Aliases);
        int indent = IndentOf(HelpText.Children(command).Select(HelpText.RowOf));
        foreach (CommandGroup group in CommandGroups.Of(command, path))
            Section(group.Title, Columns(group.Commands.Select(HelpText.RowOf), width, indent));
        Section("Arguments", Columns(HelpText.Arguments(command), width));
        Section(command == root ? "Options without a command, for cluster files" : "Options",
            Columns(HelpText.Options(command), width));
        Section("Connection options", Columns(HelpText.ConnectionOptions(command), width));
        Section("Examples", new CommandExamples(root).ForHelp(command, path));
    }

    private void Section(string title, IEnumerable<string> lines)
    {
        string body = string.Concat(lines.Select(line => $"  {line}\n"));
        if (body.Length > 0)
            context.Out.Write($"\n{title}:\n{body}");
    }

    private static int IndentOf(IEnumerable<HelpRow> rows)
        => rows.Select(row => row.Syntax.Length).Where(length => length <= SyntaxColumnsMax).DefaultIfEmpty().Max() + 2;

    // A syntax that is too long for the first column gets a line of its own.
    private static IEnumerable<string> Columns(IEnumerable<HelpRow> source, int width, int? sharedIndent = null)
    {
        HelpRow[] rows = [.. source];
        int indent = sharedIndent ?? IndentOf(rows);
        foreach (HelpRow row in rows)
        {
            string left = row.Syntax;
            if (left.Length > SyntaxColumnsMax)
            {
                yield return left;
                left = "";
            }

            foreach (string line in Wrap(row.Description, Math.Max(TextColumnsMin, width - indent - 2)))
            {
                yield return left.PadRight(indent) + line;
                left = "";
            }
        }
    }

    private static IEnumerable<string> Wrap(string text, int width)
    {
        while (text.Length > width && text.LastIndexOf(' ', width) is > 0 and int space)
        {
            yield return text[..space];
            text = text[(space + 1)..];
        }

        yield return text;
    }
}
