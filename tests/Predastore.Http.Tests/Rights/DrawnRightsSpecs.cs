using System.Globalization;
using Predastore.Http.Tests.Iam;
using Predastore.Http.Tests.Rights.Draws;
using Predastore.Testing;
using Xunit.Abstractions;

namespace Predastore.Http.Tests.Rights;

/// <summary>
/// Draws callers, policies on every side, and requests to every route. Four witnesses must agree on each: the server's answer,
/// the rows of the store, the explanation for administrators, and the literal reading of the rules. RIGHTS_DRAWS sets the number
/// of draws, and RIGHTS_SEED the first seed.
/// </summary>
[Trait("Tier", "Full")]
public sealed class DrawnRightsSpecs(ITestOutputHelper output)
{
    private const int DisagreementsShown = 5, OfEachAnswerMin = 5, MoreDrawsMax = 6_000;

    [Fact]
    public async Task Answer_store_explanation_and_rules_should_agree()
    {
        int draws = Number("RIGHTS_DRAWS") ?? 2_000, first = Number("RIGHTS_SEED") ?? Seeds.Next() % 1_000_000;
        await using FakeProvider login = await FakeProvider.StartAsync();
        var outcomes = new List<Outcome>();
        for (int seed = first; outcomes.Count < draws + (Gaps(outcomes).Any() ? MoreDrawsMax : 0); seed++)
            outcomes.AddRange(await Drawing.RunAsync(seed, login));

        Outcome[] wrong = [.. outcomes.Where(outcome => outcome.Disagreement is not null)];
        int allowed = outcomes.Count(outcome => outcome.IsAllowed);
        output.WriteLine($"{outcomes.Count} draws from seed {first}: {allowed} allowed, {wrong.Length} wrong");
        foreach (IGrouping<string, Outcome> kind in wrong.GroupBy(outcome => $"{outcome.Caller} {outcome.Route?.Name}"))
            output.WriteLine($"{kind.Count()} of this kind: {kind.First().Disagreement!.Split('\n')[0]}");
        Assert.True(wrong.Length == 0, string.Join("\n", wrong.Take(DisagreementsShown).Select(outcome => outcome.Disagreement)));
        Assert.Empty(Gaps(outcomes));
    }

    /// <summary>Few seeds draw a policy with s3:prefix and a route that is not implemented.</summary>
    [Fact]
    public async Task Key_of_an_object_should_be_a_prefix_only_for_the_right_to_list()
    {
        var door = new PolicyDoor();
        await door.InitializeAsync();
        try
        {
            const string IfPrefix = """, "Condition": {"StringEquals": {"s3:prefix": "k"}}""";
            await door.SetPolicyAsync(PolicyDoor.Statement("Allow", "s3:*", IfPrefix));
            Assert.Equal((404, "NoSuchKey"), await door.AskAsync(null, "GET", "k"));
            Assert.Equal((403, "AccessDenied"), await door.AskAsync(null, "GET", "k", "annotation"));
        }
        finally
        {
            await door.DisposeAsync();
        }
    }

    // Draws that are all denied, or that leave a route out, would prove nothing. Some callers are rarely allowed.
    private static IEnumerable<string> Gaps(List<Outcome> outcomes) =>
    [
        .. Drawing.AllRoutes.Except(outcomes.Select(outcome => outcome.Route)).Select(route => $"no draw of {route!.Name}"),
        .. from kind in Enum.GetValues<CallerKind>()
           from isAllowed in (bool[])[true, false]
           where outcomes.Count(outcome => (outcome.Caller, outcome.IsAllowed) == (kind, isAllowed)) < OfEachAnswerMin
           select $"{kind} is too rarely {(isAllowed ? "allowed" : "denied")}",
    ];

    private static int? Number(string variable)
        => Environment.GetEnvironmentVariable(variable) is { Length: > 0 } text
            ? int.Parse(text, CultureInfo.InvariantCulture)
            : null;
}
