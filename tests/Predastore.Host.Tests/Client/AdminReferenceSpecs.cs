using System.Text.RegularExpressions;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Users;
using Predastore.Testing;
using Xunit;

namespace Predastore.Host.Tests.Client;

public sealed partial class AdminReferenceSpecs
{
    [Fact]
    public void Reference_page_should_say_what_the_contracts_say()
    {
        string path = Path.Combine(Checkout.Root, "docs", "reference", "admin-api.md"), page = new AdminReference().Write();
        if (Environment.GetEnvironmentVariable("WRITE_ADMIN_API") == "1")
            File.WriteAllText(path, page);
        Assert.True(
            File.ReadAllText(path) == page,
            "docs/reference/admin-api.md is outdated. Regenerate it:\n"
            + "WRITE_ADMIN_API=1 dotnet test -c Release tests/Predastore.Host.Tests --filter AdminReferenceSpecs");
    }

    [Fact]
    public void Reference_page_should_document_exactly_the_admin_only_identity_actions()
    {
        IEnumerable<string> documented = ActionRow().Matches(IdentityActionReference.Text).Select(row => row.Groups[1].Value);
        Assert.Equal(IdentityAdmin.AdminOnlyActions.Order(StringComparer.Ordinal), documented.Order(StringComparer.Ordinal));
    }

    [Theory]
    [InlineData("Iam/AccountActions.cs")]
    [InlineData("Iam/ShortActions.cs")]
    [InlineData("Iam/GroupRoles.cs")]
    [InlineData("Iam/EncryptionKeyActions.cs")]
    [InlineData("Admin/Users/LimitActions.cs")]
    public void Reference_page_should_name_every_parameter_that_identity_actions_read(string file)
    {
        string source = File.ReadAllText(Path.Combine(Checkout.Root, "Predastore.Http", file));
        string[] parameters = [.. ParameterRead().Matches(source).Select(read => read.Groups[1].Value).Distinct()];
        Assert.NotEmpty(parameters);
        Assert.All(parameters, name => Assert.Contains($"`{name}`", IdentityActionReference.Text, StringComparison.Ordinal));
    }

    [Fact]
    public void Console_should_ask_only_for_declared_actions()
    {
        string folder = Path.Combine(Checkout.Root, "Predastore.Http", "Console", "Page");
        string[] asked = [.. Directory.EnumerateFiles(folder, "*.js", SearchOption.AllDirectories)
            .SelectMany(file => Call().Matches(File.ReadAllText(file))).Select(call => call.Groups[1].Value)];
        Assert.Contains("traffic", asked);
        Assert.Empty(asked.Except(AdminContracts.All.Select(contract => contract.Name)));
    }

    [GeneratedRegex(@"\badmin\('([^']+)'")]
    private static partial Regex Call();

    [GeneratedRegex(@"^\| `(\w+)` \|", RegexOptions.Multiline)]
    private static partial Regex ActionRow();

    [GeneratedRegex(@"\bcall(?:\[|, |\.(?:Needed|NeededName|Members)\()""(\w+)""")]
    private static partial Regex ParameterRead();
}
