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
    [InlineData("A.Tests.Listed(row: 1)", "NotExecuted", "it is slow: a script runs it", "0 passed, 0 failed, 1 skipped")]
    [InlineData("A.Tests.Listed", "Passed", "", "1 passed, 0 failed, 0 skipped")]
    [InlineData("A.Tests.Listed", "NotExecuted", "strace is missing", "0 passed, 1 failed, 0 skipped")]
    [InlineData("A.Tests.Listed_not", "NotExecuted", "it is slow", "0 passed, 1 failed, 0 skipped")]
    public async Task Skip_should_fail_unless_it_is_listed_with_its_reason(string test, string outcome, string why, string counts)
        => Assert.Equal([counts], await RunAsync([Result(test, outcome, why)], "judge_skips listed advice | count_rows"));

    [Fact]
    public async Task Listed_test_that_does_not_exist_should_be_named()
    {
        string[] rows = await RunAsync([Result("A.Tests.Other", "Passed", "")], "missing_tests listed Predastore.A.Tests");

        Assert.Matches("^failed\t.*\tA.Tests.Listed\tThere is no such test", Assert.Single(rows));
    }

    [Fact]
    public async Task Phases_should_be_listed_by_their_start_even_if_they_fail()
    {
        string[] lines = await RunAsync([], "{ source \"${0%/*}/progress.sh\"; PHASES=phases; SECONDS=3660; "
            + "timed build exit 3; echo $?; phase_row packages 5 >> phases; print_phases < phases; }");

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

    private async Task<string[]> RunAsync(IEnumerable<string> results, string command)
    {
        await File.WriteAllTextAsync(Temp["trx"], $"<TestRun><Results>{string.Concat(results)}</Results></TestRun>");
        await File.WriteAllTextAsync(Temp["skips"], "long: it is slow\n  A.Tests.Listed\n  B.Tests.Listed\n");
        string script = $"source \"$0\"; listed_skips skips > listed; project_rows A trx /dev/null | {command}";
        string library = Path.Combine(Checkout.Root, "scripts", "results.sh");
        var start = new ProcessStartInfo("bash", ["-c", script, library]) { WorkingDirectory = Temp.Path };
        string output = (await ExternalProgram.RunAsync(start, TimeSpan.FromMinutes(3))).Output;
        return output.Split('\n', StringSplitOptions.RemoveEmptyEntries);
    }
}
