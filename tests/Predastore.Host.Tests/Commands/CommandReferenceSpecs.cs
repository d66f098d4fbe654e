using Predastore.Host.Commands;
using Predastore.Testing;

namespace Predastore.Host.Tests.Commands;

public sealed class CommandReferenceSpecs
{
    [Fact]
    public void Reference_page_should_match_the_command_tree()
    {
        using var runner = new CommandRunner();
        string path = Path.Combine(Checkout.Root, "docs", "reference", "commands.md");
        string byHand = File.ReadAllText(path).Split(CommandReference.Marker)[0];
        string page = byHand + CommandReference.Marker + new CommandReference(CommandLine.Create(runner.Context)).Write();
        if (Environment.GetEnvironmentVariable("WRITE_COMMANDS") == "1")
            File.WriteAllText(path, page);
        Assert.True(
            File.ReadAllText(path) == page,
            "docs/reference/commands.md is outdated. Regenerate it:\n"
            + "WRITE_COMMANDS=1 dotnet test -c Release tests/Predastore.Host.Tests --filter CommandReferenceSpecs");
    }
}
