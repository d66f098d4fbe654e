using System.Diagnostics;
using Predastore.Testing;
using Predastore.Testing.Disk;

namespace Predastore.Host.Tests.Scripts;

/// <summary><c>scripts/results.sh</c>, which decides what a run of the tests says at its end.</summary>
public sealed class ResultsSpecs : FolderSpecs
{
    [Theory]
    [InlineData(1)]
    [InlineData(27)]
    [InlineData(28)]
    [InlineData(200)]
    public async Task Last_sixty_lines_should_name_every_failed_test_and_its_message(int failures)
    {
        IEnumerable<int> numbers = Enumerable.Range(0, failures);
        string more = string.Concat(Enumerable.Repeat("\nmore", 30));

        string[] lines = await RunAsync(
            numbers.Select(n => Result($"A.Tests.Test_{n}_", "Failed", $"&lt;{n}&gt; is wrong{more}")), "print_failures");

        Assert.InRange(lines.Length, 1, 57);
        Assert.All(numbers, n => Assert.Contains(lines, line => line.Contains($"A.Tests.Test_{n}_", StringComparison.Ordinal)));
        Assert.All(numbers, n => Assert.Contains(lines, line => line.Contains($"<{n}> is wrong", StringComparison.Ordinal)));
    }

    [Theory]
    [InlineData("no QUIC", "NotExecuted", "no QUIC", "0 passed, 0 failed, 1 skipped")]
    [InlineData("no QUIC", "Passed", "", "1 passed, 0 failed, 0 skipped")]
    [InlineData("no QUIC", "NotExecuted", "strace is missing", "0 passed, 1 failed, 0 skipped")]
    [InlineData("", "NotExecuted", "", "0 passed, 1 failed, 0 skipped")]
    public async Task Skip_should_fail_unless_it_has_the_allowed_reason(string allowed, string outcome, string why, string counts)
        => Assert.Equal([counts], await RunAsync([Result("A.Tests.B", outcome, why)], $"judge_skips '{allowed}' | count_rows"));

    // The cleanup of a fixture fails after its tests have passed, and only the exit code shows that.
    [Theory]
    [InlineData("Passed", 0, "1 passed, 0 failed")]
    [InlineData("Passed", 1, "1 passed, 1 failed")]
    [InlineData("Failed", 1, "0 passed, 1 failed")]
    [InlineData(null, 0, "0 passed, 1 failed")]
    public async Task Project_should_fail_if_its_run_fails_or_has_no_test(string? outcome, int code, string counts)
        => Assert.Equal(
            [counts + ", 0 skipped"], await RunAsync(outcome is null ? [] : [Result("A.B", outcome, "")], "count_rows", code));

    [Fact]
    public async Task Chosen_test_that_has_not_run_should_be_named()
    {
        await File.WriteAllTextAsync(Temp["chosen"], "Predastore.A.Tests.Ran\nPredastore.A.Tests.Lost\n");

        string[] rows = await RunAsync([Result("A.Tests.Ran(row: 1)", "Passed", "")], "missing_tests chosen");

        Assert.Matches("^failed\t.*\tA.Tests.Lost\t", Assert.Single(rows));
    }

    [Theory]
    [InlineData("Http.Tests Quick", "Tier!=Gate&Tier!=Full&Tier!=Long&Tier!=Script")]
    [InlineData("Http.Tests Quick Gate", "Tier!=Full&Tier!=Long&Tier!=Script")]
    [InlineData("Http.Tests Long", "Tier=Long")]
    [InlineData("Cluster.Tests Quick Gate", "Tier=Quick|Tier=Gate")]
    [InlineData("Cluster.Tests Quick Gate Full", "Tier!=Long&Tier!=Script")]
    public async Task Filter_should_put_a_test_without_a_trait_into_the_default_tier_of_its_project(string asked, string filter)
        => Assert.Equal([filter], await RunAsync([], $"{{ source \"${{0%/*}}/tiers.sh\"; tier_filter {asked}; }}"));

    [Fact]
    public async Task Phase_should_be_printed_beside_its_budget()
    {
        await File.WriteAllTextAsync(Temp["phases"], "quick tests\t0\t61\nbuild\t1\t60\nlint\t2\t5\n");

        string[] lines = await RunAsync(
            [], "{ source \"${0%/*}/progress.sh\"; print_phases 'quick tests=60,build=60' < phases; }");

        Assert.Matches(
            @"budget\|quick tests +0:00 +1:01 +1:00 +over its budget\|build +0:01 +1:00 +1:00\|lint +0:02 +0:05\|",
            string.Join('|', lines));
    }

    [Fact]
    public async Task Phases_should_be_listed_by_their_start_even_if_they_fail()
    {
        string[] lines = await RunAsync([], "{ source \"${0%/*}/progress.sh\"; PHASES=phases; SECONDS=3660; "
            + "timed build exit 3; echo $?; phase_row packages 5 >> phases; print_phases '' < phases; }");

        Assert.Matches(
            @"^3\|--- phases.*\|packages +0:05 +6\d:\d\d\|build +61:\d\d +0:\d\d\|all +0:00 +61:\d\d$", string.Join('|', lines));
    }

    [Theory]
    [InlineData(0, "ok     seed 1\nok     seed 2\n2 passed, 0 failed", "2 passed, 0 failed")]
    [InlineData(1, "ok     seed 1\nFAILED seed 2\n  wrong bytes\n1 passed, 1 failed", "1 passed, 1 failed")]
    [InlineData(124, "ok     seed 1\n1 passed, 0 failed", "1 passed, 1 failed")]
    [InlineData(0, "", "0 passed, 1 failed")]
    public async Task Whole_store_test_should_count_by_its_seeds_and_fail_if_it_breaks_off(int code, string log, string counts)
    {
        await File.WriteAllTextAsync(Temp["log"], log + "\n");
        Assert.Equal([counts + ", 0 skipped"], await RunAsync([], $"whole_store_rows {code} log | count_rows"));
    }

    private static string Result(string test, string outcome, string message) => $"""
        <UnitTestResult testName="Predastore.{test}" duration="00:00:01.5" outcome="{outcome}">
          <Output><ErrorInfo><Message>{message}</Message></ErrorInfo></Output>
        </UnitTestResult>
        """;

    private async Task<string[]> RunAsync(IEnumerable<string> results, string command, int code = 0)
    {
        await File.WriteAllTextAsync(Temp["trx"], $"<TestRun><Results>{string.Concat(results)}</Results></TestRun>");
        string script = $"source \"$0\"; project_rows A trx /dev/null {code} | {command}";
        string library = Path.Combine(Checkout.Root, "scripts", "results.sh");
        var start = new ProcessStartInfo("bash", ["-c", script, library]) { WorkingDirectory = Temp.Path };
        string output = (await ExternalProgram.RunAsync(start, TimeSpan.FromMinutes(3))).Output;
        return output.Split('\n', StringSplitOptions.RemoveEmptyEntries);
    }
}
