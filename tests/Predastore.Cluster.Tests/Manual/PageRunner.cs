using System.Diagnostics;
using System.Text.RegularExpressions;
using Predastore.Testing;
using Xunit.Abstractions;

namespace Predastore.Cluster.Tests.Manual;

/// <summary>
/// Runs the <c>sh</c> blocks of a page of the manual, and compares their output with what the page shows. A test selects each
/// block by a few of its words, and ends with <see cref="AssertComplete"/>, so a block that is added to the page must be tested.
/// </summary>
internal sealed partial class PageRunner(string page, ITestOutputHelper output) : IDisposable
{
    // Each repetition starts a process, which takes CPU time from the servers.
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    private readonly List<PageStep> _remaining = PageStep.Parse(Read(page));
    private readonly Stopwatch _clock = Stopwatch.StartNew();
    private string _pages = $"docs/{page}";

    public PageShell Shell { get; } = new();

    /// <summary>Text in commands and output, such as an address, and what the test uses instead.</summary>
    public Dictionary<string, string> Replacements { get; } = [];

    /// <summary>Patterns of output that differs between runs, such as keys. Dates and times are always ignored.</summary>
    public List<string> Varying { get; } = [];

    /// <summary>The text of a page below <c>docs</c>.</summary>
    public static string Read(string name) => File.ReadAllText(Path.Combine(Checkout.Root, "docs", name));

    /// <summary>Adds the blocks of another page, or only those that contain some words.</summary>
    public void Include(string other, string only = "")
    {
        _pages += $" or docs/{other}";
        _remaining.AddRange(PageStep.Parse(Read(other)).Where(step => step.Commands.Contains(only, StringComparison.Ordinal)));
    }

    /// <summary>Takes a block that the test runs in its own way, or whose output is only an illustration.</summary>
    public string CommandsOf(string words) => Take(words).Commands;

    /// <summary>Repeats commands that change nothing until their output contains a text, and returns that output.</summary>
    public Task<string> WaitForAsync(string commands, string text) => WaitForOutputAsync(
        new PageStep(commands, $"...{text}..."), async () => (await Shell.RunAsync(commands)).Output);

    /// <summary>Runs the first remaining block that contains <paramref name="words"/>, and returns its output.</summary>
    public async Task<string> RunAsync(string words, int exitCode = 0)
    {
        PageStep step = Take(words);
        string actual = await TypeAsync(step.Commands, exitCode);
        if (MissingLine(step, actual) is { } line)
            Assert.Fail(Mismatch(step, line, actual));
        return actual;
    }

    /// <summary>Repeats a block that changes nothing, such as a status command, until it prints what the page shows.</summary>
    public Task RepeatAsync(string words)
    {
        PageStep step = Take(words);
        return WaitForOutputAsync(step, async () => (await Shell.RunAsync(step.Commands)).Output);
    }

    /// <summary>Starts a block that keeps running, such as a server, and waits for the output that the page shows.</summary>
    public async Task StartAsync(string words)
    {
        PageStep step = Take(words);
        string outputFile = await Shell.StartAsync(step.Commands);
        await WaitForOutputAsync(step, () => File.ReadAllTextAsync(outputFile));
    }

    /// <summary>Leaves out a block that a test cannot run, such as the build.</summary>
    public void Omit(string words) => Take(words);

    /// <summary>Runs commands that are not on the page, and returns their output.</summary>
    public async Task<string> TypeAsync(string commands, int exitCode = 0)
    {
        (int actualCode, string actual) = await Shell.RunAsync(commands);
        Log(commands, actual);
        Assert.True(actualCode == exitCode, $"{commands}\nended with exit code {actualCode} instead of {exitCode}:\n{actual}");
        return actual;
    }

    /// <summary>Skips the test if the AWS CLI is not installed.</summary>
    public async Task RequireAwsCliAsync() => Skip.If(
        (await Shell.RunAsync("command -v aws")).ExitCode != 0, "The AWS CLI is not installed. scripts/clients.sh downloads it.");

    public void AssertComplete() => Assert.Empty(_remaining.Select(step => step.Commands));

    public void Dispose() => Shell.Dispose();

    private PageStep Take(string words)
    {
        int index = _remaining.FindIndex(step => step.Commands.Contains(words, StringComparison.Ordinal));
        Assert.True(index >= 0, $"{_pages} has no further sh block with '{words}'.");
        PageStep step = _remaining[index];
        _remaining.RemoveAt(index);
        return new PageStep(Localize(step.Commands), Localize(step.Output));

        string Localize(string text)
            => Replacements.Aggregate(text, (result, pair) => result.Replace(pair.Key, pair.Value, StringComparison.Ordinal));
    }

    private async Task<string> WaitForOutputAsync(PageStep step, Func<Task<string>> read)
    {
        Assert.NotEmpty(step.Output);
        string actual = "";
        try
        {
            await Poll.UntilAsync(
                async () => MissingLine(step, actual = await read()) is null, PageShell.Limit, interval: Interval);
        }
        catch (TimeoutException)
        {
            Assert.Fail(Mismatch(step, MissingLine(step, actual), actual));
        }

        Log(step.Commands, actual);
        return actual;
    }

    private void Log(string commands, string actual)
        => output.WriteLine($"[{_clock.Elapsed.TotalSeconds:0} s] $ {commands.Trim()}\n{actual}");

    private string? MissingLine(PageStep step, string actual) => PageStep.FirstMissingLine(Mask(step.Output), Mask(actual));

    private string Mask(string text)
        => Varying.Aggregate(Time().Replace(text, "*"), (result, pattern) => Regex.Replace(result, pattern, "*"));

    private string Mismatch(PageStep step, string? line, string actual)
        => $"{_pages} shows the line\n{line}\nfor\n{step.Commands}\nbut the output was:\n{actual}";

    [GeneratedRegex(@"\d{4}-\d\d-\d\d([ T]\d\d:\d\d(:\d\d(\.\d+)?)?)?")]
    private static partial Regex Time();
}
