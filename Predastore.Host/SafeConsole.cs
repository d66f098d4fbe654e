using System.Globalization;
using System.Runtime.CompilerServices;
using Predastore.Http.Protocol;
using Spectre.Console;
using Spectre.Console.Rendering;

namespace Predastore.Host;

/// <summary>What <c>TerminalWriter</c> is for plain output, for tables and colours.</summary>
internal static class SafeConsole
{
    /// <summary>Escapes all text that the console draws. Its own colours stay.</summary>
    public static IAnsiConsole Guarded(this IAnsiConsole console)
    {
        console.Pipeline.Attach(new Guard());
        return console;
    }

    /// <summary>
    /// Writes one line, whose values cannot begin another. It is named like the library's on purpose: the compiler takes this one
    /// in all commands, because its namespace is nearer.
    /// </summary>
    public static void MarkupLineInterpolated(this IAnsiConsole console, FormattableString line)
    {
        object?[] values =
            [.. line.GetArguments().Select(value => value is null or IFormattable ? value : SafeText.Line($"{value}"))];
        console.MarkupLineInterpolated(CultureInfo.CurrentCulture, FormattableStringFactory.Create(line.Format, values));
    }

    private sealed class Guard : IRenderHook
    {
        public IEnumerable<IRenderable> Process(RenderOptions options, IEnumerable<IRenderable> renderables)
            => renderables.Select(renderable => new Escaped(renderable));
    }

    private sealed class Escaped(IRenderable inner) : IRenderable
    {
        public Measurement Measure(RenderOptions options, int maxWidth) => inner.Measure(options, maxWidth);

        public IEnumerable<Segment> Render(RenderOptions options, int maxWidth) => inner.Render(options, maxWidth).Select(segment
            => segment.IsControlCode || segment.IsLineBreak ? segment : new Segment(SafeText.Lines(segment.Text), segment.Style));
    }
}
