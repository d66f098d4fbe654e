using System.Reflection;
using System.Text.RegularExpressions;
using Predastore.Testing;
using Xunit;

namespace Predastore.Simulation.Tests;

public sealed partial class KnownLimitSpecs
{
    [Fact]
    public void Manual_should_state_exactly_the_limits_that_the_checkers_allow()
    {
        string manual = File.ReadAllText(Path.Combine(Checkout.Root, "docs", "reference", "limitations.md"));
        string section = manual.Split("\n## Exceptions in the simulations\n")[1].Split("\n## ")[0];
        IEnumerable<string> declared = typeof(KnownLimit).Assembly.GetTypes()
            .SelectMany(type => type.GetFields(BindingFlags.Static | BindingFlags.Public | BindingFlags.NonPublic))
            .Where(field => field.FieldType == typeof(KnownLimit))
            .Select(field => ((KnownLimit)field.GetValue(null)!).Name);

        Assert.Equal(
            TableRow().Matches(section).Select(row => row.Groups[1].Value).Order(StringComparer.Ordinal),
            declared.Order(StringComparer.Ordinal));
    }

    [Fact]
    public void Range_should_count_the_seeds_that_need_a_limit()
    {
        var limit = new KnownLimit("odd");
        SeedRange range = SeedRange.Parse("1-5");

        range.Run(seed => limit.Allows(seed % 2 == 1) && limit.Allows(true) ? seed : 0, _ => "", DateTime.MaxValue);

        Assert.Equal("Seeds by allowed exception: odd 3", range.UsedLimits);
    }

    [GeneratedRegex(@"^\| `([^`]+)` \| \S", RegexOptions.Multiline)]
    private static partial Regex TableRow();
}
