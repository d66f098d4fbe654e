using System.Text.RegularExpressions;
using Predastore.Actors.Metadata;
using Predastore.Actors.Problems;
using Predastore.Host.Features.Monitoring;
using Predastore.Testing;

namespace Predastore.Host.Tests.Monitoring;

/// <summary>The alert rules and the troubleshooting page are written from the table of problems.</summary>
public sealed class ProblemReferenceSpecs
{
    internal const string RulesMarker = "  # The rest is generated from the table of problems.\n";
    private const string PageMarker = "<!-- The rest is generated from the table of problems. -->\n";

    [Fact]
    public void Every_problem_should_have_an_alert_rule() => Compare(
        "config/monitoring/alerts.yml", RulesMarker,
        "  - name: predastore-problems\n    rules:\n" + string.Join('\n', ProblemKinds.All.Select(RuleOf)));

    [Fact]
    public void Every_problem_should_have_a_troubleshooting_entry()
        => Compare(
            "docs/guides/troubleshooting.md", PageMarker, "\n" + string.Join('\n', ProblemKinds.All.Select(EntryOf).Order()));

    [Fact]
    public void Codes_should_never_change_or_disappear()
    {
        string[] codes = [.. ProblemKinds.All.Select(kind => kind.Code)];

        Assert.Empty(GoldenCodes("problem-codes*.txt").Except(codes));
        Assert.Distinct(codes);
        Assert.Distinct(ProblemKinds.All.Select(kind => kind.AlertName));
        Assert.All(codes, code => Assert.Matches(@"\A[a-z]+(-[a-z]+)*\z", code));
    }

    [Fact]
    public void Migration_should_have_only_the_codes_that_all_nodes_know()
    {
        Problem tooLarge = ProblemKinds.MigrationTooLarge.Of("migrations", "It does not fit.");

        Assert.Contains(RunningMigrations.AtLevel(tooLarge, Feature.Reclaim - 1).Code, GoldenCodes("problem-codes.txt"));
        Assert.Equal(tooLarge, RunningMigrations.AtLevel(tooLarge, Feature.Reclaim));
    }

    // A cause that stands later in the table is still null when its effect is created.
    [Fact]
    public void Causes_should_exist_and_titles_should_be_plain_text()
    {
        Assert.All(ProblemKinds.All, kind => Assert.All(kind.Causes, Assert.NotNull));
        Assert.All(ProblemKinds.All, kind => Assert.Matches(@"\A[A-Z][A-Za-z ,]+\z", kind.Title));
    }

    private static string[] GoldenCodes(string files) =>
    [
        .. Directory.GetFiles(Path.Combine(Checkout.Root, "tests/Predastore.Host.Tests/golden"), files)
            .SelectMany(File.ReadLines),
    ];

    private static void Compare(string file, string marker, string generated)
    {
        string path = Path.Combine(Checkout.Root, file);
        string wanted = File.ReadAllText(path).Split(marker)[0] + marker + generated;
        if (Environment.GetEnvironmentVariable("WRITE_PROBLEMS") == "1")
            File.WriteAllText(path, wanted);
        Assert.True(
            File.ReadAllText(path) == wanted,
            $"{file} is outdated. Regenerate it:\n"
            + "WRITE_PROBLEMS=1 dotnet test tests/Predastore.Host.Tests --filter ProblemReferenceSpecs");
    }

    // The series moves with the leader, and must not resolve the alert while it does.
    private static string RuleOf(ProblemKind kind)
    {
        bool pages = kind == ProblemKinds.RewindUnlocking
            || (Severity.Rank(kind.Severity) >= Severity.Rank(Severity.Degraded) && kind.Delay <= TimeSpan.FromMinutes(1));
        string series = $"predastore_problem_alerting{{code=\"{kind.Code}\"}}";
        return $$$"""
                  - alert: {{{kind.AlertName}}}
                    expr: max by (job, code, subject) (max_over_time({{{series}}}[2m])) == 1
                    labels:
                      severity: {{{(pages ? "critical" : "warning")}}}
                    annotations:
                      summary: "{{{kind.Title}}}: {{ $labels.subject }}"
                      description: "{{{kind.Advice}}} Next: {{{kind.Command}}}"

            """;
    }

    private static string EntryOf(ProblemKind kind)
    {
        string causes = string.Join(", ", kind.Causes.Select(cause => $"[`{cause.Code}`](#{cause.Code})"));
        string advice = Regex.Replace(kind.Advice, @"(?<!\w)'([^']+)'", "`$1`");
        string delay = kind.Delay switch
        {
            { TotalDays: 1 } => "a day",
            { TotalHours: 1 } => "an hour",
            { TotalMinutes: 1 } => "a minute",
            var other => $"{other.TotalMinutes:0} minutes",
        };
        string explained = causes == "" ? "" : $"\n- It sends no alert of its own beside {causes}.";
        return $"""
            ### {kind.Code}

            **{kind.Title}.** {advice}

            - Next: `{kind.Command}`. See [the procedure]({kind.Guide}).
            - Usually `{kind.Severity}`. It alerts after {delay}, in Prometheus as `{kind.AlertName}`.{explained}

            """;
    }
}
