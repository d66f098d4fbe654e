using System.Text.RegularExpressions;
using Xunit;

namespace Predastore.Host.Tests.Client;

public sealed partial class AdminReferenceSpecs
{
    [Fact]
    public void Reference_page_should_say_what_the_contracts_say()
    {
        string path = Path.Combine(Repository.Root, "docs", "admin-api.md"), page = new AdminReference().Write();
        if (Environment.GetEnvironmentVariable("WRITE_ADMIN_API") == "1")
            File.WriteAllText(path, page);
        Assert.True(
            File.ReadAllText(path) == page,
            "docs/admin-api.md is outdated. Write it anew:\n"
            + "WRITE_ADMIN_API=1 dotnet test -c Release tests/Predastore.Host.Tests --filter AdminReferenceSpecs");
    }

    [Fact]
    public void Console_should_ask_only_for_declared_actions()
    {
        string folder = Path.Combine(Repository.Root, "Predastore.Http", "Console", "Page");
        string[] asked = [.. Directory.EnumerateFiles(folder, "*.js", SearchOption.AllDirectories)
            .SelectMany(file => Call().Matches(File.ReadAllText(file))).Select(call => call.Groups[1].Value)];
        Assert.Contains("traffic", asked);
        Assert.Empty(asked.Except(AdminReference.Contracts.Select(contract => contract.Name)));
    }

    [GeneratedRegex(@"\badmin\('([^']+)'")]
    private static partial Regex Call();
}
