using System.Text;
using Predastore.Host.Commands.Admin.Identities;
using Predastore.Http.Admin.Users;
using Spectre.Console;

namespace Predastore.Host.Tests.Client;

public sealed class AuditOutputSpecs
{
    private const string Time = "1970-01-01 00:00:00Z";

    private static readonly AuditEntry Entry = new(
        DateTimeOffset.UnixEpoch, "123456789012", "arn:aws:iam::123456789012:user/backup-operator", "192.168.100.200", "r1",
        "CreateBucket", "a-bucket-with-a-name-that-is-as-long-as-the-rules-of-s3-allow", 48211);

    [Theory]
    [InlineData(80, false)]
    [InlineData(160, false)]
    [InlineData(200, true)]
    public void Pipe_and_wide_terminal_should_get_each_entry_on_one_line(int width, bool isTerminal)
    {
        string[] lines = Print(width, isTerminal);

        Assert.Equal(["Time", "Who", "From", "Action", "What", "Number"], Cells(lines[1]));
        Assert.Equal([Time, Entry.Who, Entry.From, Entry.Action, Entry.Target, "48211"], Cells(lines[3]));

        static string[] Cells(string line) => line.Split('│', StringSplitOptions.TrimEntries)[1..^1];
    }

    [Fact]
    public void Narrow_terminal_should_get_whole_words() => Assert.Equal(
        [
            $"{Time}  CreateBucket  (number 48211)", $"  What: {Entry.Target}", $"  Who:  {Entry.Who}",
            "  From: 192.168.100.200", "To see older entries, add --before 48211",
        ],
        Print(80, isTerminal: true));

    private static string[] Print(int width, bool isTerminal)
    {
        using var writer = new StringWriter();
        IAnsiConsole console = AnsiConsole.Create(
            new AnsiConsoleSettings { Ansi = AnsiSupport.No, Out = new Output(writer, isTerminal, width) });
        console.Profile.Capabilities.Unicode = true;
        AuditCommand.Show(console, new AuditAnswer([Entry], Entry.Number));
        return writer.ToString().TrimEnd().Split('\n');
    }

    private sealed record Output(TextWriter Writer, bool IsTerminal, int Width) : IAnsiConsoleOutput
    {
        public int Height => 24;

        public void SetEncoding(Encoding encoding) => throw new NotSupportedException();
    }
}
