using System.Text.RegularExpressions;
using Predastore.Host.Config;
using Predastore.Host.Deployment.Server;
using Predastore.Host.Tests.Commands;
using Predastore.Testing;

namespace Predastore.Host.Tests.Config;

/// <summary>The tables of <c>configuration.md</c> are generated from the rows of the settings.</summary>
public sealed partial class SettingReferenceSpecs
{
    [Fact]
    public void Reference_page_should_have_every_row()
    {
        string path = Path.Combine(Checkout.Root, "docs", "reference", "configuration.md");
        Dictionary<string, string> tables = NodeSetting.Tables.ToDictionary(table => table.Table!, Keys);
        (tables["node"], tables["server"]) = (Variables(NodeSetting.Local), Variables(ServerSetting.Group));

        string page = Generated().Replace(File.ReadAllText(path), place
            => tables.Remove(place.Groups[1].Value, out string? table) ? $"{place.Value.Split('\n')[0]}\n\n{table}\n\n" : "");

        Assert.Empty(tables.Keys);
        if (Environment.GetEnvironmentVariable("WRITE_COMMANDS") == "1")
            File.WriteAllText(path, page);
        Assert.True(
            File.ReadAllText(path) == page,
            "docs/reference/configuration.md is outdated. Regenerate it:\n"
            + "WRITE_COMMANDS=1 dotnet test -c Release tests/Predastore.Host.Tests --filter ReferenceSpecs");
    }

    private static string Keys(SettingGroup table) => Table(
        $"| `[{table.Table}]` | Value | Meaning |",
        from row in table.Rows
        where !row.IsAddress
        select $"| `{row.Key}` | {row.Type.Name} | {Meaning(row, [.. row.FlagNames, .. row.Variables])} |");

    private static string Variables(SettingGroup group) => Table(
        "| Variable | Value | Meaning |",
        from row in @group.Rows
        where row.Variables is not []
        select $"| {Code(row.Variables)} | {row.Type.Name} | {Meaning(row, row.FlagNames)} |");

    private static string Table(string heading, IEnumerable<string> rows)
        => string.Join('\n', [heading, "|---|---|---|", .. rows]);

    private static string Meaning(SettingRow row, string[] overrides) => CommandReference.Cell(
        CommandReference.Prose(row.Help + (row.DefaultText is { } text ? $" Default: {text}." : ""))
        + (row.IfMissing is null ? "" : " Required.") + (overrides is [] ? "" : $" Overridden by {Code(overrides)}."));

    private static string Code(string[] names) => string.Join(", ", names.Select(name => $"`{name}`"));

    [GeneratedRegex(@"<!-- Generated from the settings: (\w+) -->\n\n(\|.*\n)*\n?")]
    private static partial Regex Generated();
}
