using System.Reflection;
using Xunit;

namespace Predastore.Testing;

/// <summary>
/// Every test project compiles this file. The scripts choose tests by their trait, so a test with a misspelled tier would run
/// nowhere, and one with two tiers would run where it must not.
/// </summary>
[Trait("Tier", "Quick")]
public sealed class TierSpecs
{
    [Fact]
    public void Every_test_should_belong_to_exactly_one_tier()
    {
        const string Declaration = "TIERS=(";
        string[] known = File.ReadLines(Path.Combine(Checkout.Root, "scripts", "tiers.sh"))
            .Single(line => line.StartsWith(Declaration, StringComparison.Ordinal))[Declaration.Length..^1].Split(' ');

        var tests = (
            from type in typeof(TierSpecs).Assembly.GetTypes()
            from method in type.GetMethods()
            where method.IsDefined(typeof(FactAttribute))
            select (Name: $"{type.FullName}.{method.Name}", Tiers: TiersOf(method).Concat(TiersOf(type)).ToArray())).ToArray();

        // A test without the trait has the default tier of its project.
        string[] wrong = [.. tests.Where(test => test.Tiers.Length > 1 || test.Tiers.Except(known).Any())
            .Select(test => $"{test.Name}: {string.Join(", ", test.Tiers)}")];
        Assert.True(tests.Length > 1, "it has found no other test");
        Assert.True(wrong.Length == 0, $"Name one of {string.Join(", ", known)}, once:\n{string.Join('\n', wrong)}");
    }

    private static IEnumerable<string> TiersOf(MemberInfo? member) => member is null ? [] : member.CustomAttributes
        .Where(trait => trait.AttributeType == typeof(TraitAttribute) && trait.ConstructorArguments[0].Value is "Tier")
        .Select(trait => $"{trait.ConstructorArguments[1].Value}")
        .Concat(TiersOf((member as Type)?.BaseType));
}
