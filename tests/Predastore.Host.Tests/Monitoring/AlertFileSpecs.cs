using System.Diagnostics;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Predastore.Testing;
using Xunit;

namespace Predastore.Host.Tests.Monitoring;

/// <summary>The files for Prometheus and Grafana.</summary>
public sealed partial class AlertFileSpecs
{
    private static readonly TimeSpan Limit = WaitLimit.Seconds(60);

    private static string Folder => Path.Combine(Checkout.Root, "config", "monitoring");

    [SkippableTheory]
    [InlineData("check", "rules", "alerts.yml")]
    [InlineData("test", "rules", "alerts_test.yml")]
    [InlineData("check", "config", "prometheus.yml")]
    [Trait("Tier", "Full")]
    public async Task Promtool_should_find_nothing_wrong(params string[] args)
    {
        string? promtool = (Environment.GetEnvironmentVariable("PATH") ?? "").Split(Path.PathSeparator)
            .Select(folder => Path.Combine(folder, "promtool")).FirstOrDefault(File.Exists);
        Skip.If(promtool is null, "promtool is not on the PATH. The Debian package prometheus has it.");
        (await ExternalProgram.RunAsync(new ProcessStartInfo(promtool, args) { WorkingDirectory = Folder }, Limit)).Require();
    }

    [Fact]
    public void Manual_should_say_what_to_do_for_every_alert_and_no_other()
    {
        string manual = File.ReadAllText(Path.Combine(Checkout.Root, "docs", "reference", "metrics.md"));

        string byHand = File.ReadAllText(Path.Combine(Folder, "alerts.yml")).Split(ProblemReferenceSpecs.RulesMarker)[0];
        string[] alerts = [.. Alert().Matches(byHand).Select(match => match.Groups[1].Value)];

        Assert.Equal(8, alerts.Length);
        Assert.Equal(alerts.Order(), Row().Matches(manual).Select(match => match.Groups[1].Value).Order());
    }

    [Fact]
    public void Every_panel_of_the_dashboard_should_have_an_id_of_its_own_and_a_query()
    {
        JsonArray panels = JsonNode.Parse(File.ReadAllText(Path.Combine(Folder, "grafana.json")))!["panels"]!.AsArray();

        Assert.Equal(panels.Count, panels.Select(panel => (int)panel!["id"]!).Distinct().Count());
        Assert.All(panels.Where(panel => (string)panel!["type"]! != "row"), panel => Assert.NotEmpty((string)panel!["targets"]![0]!["expr"]!));
    }

    [GeneratedRegex(@"- alert: (\w+)")]
    private static partial Regex Alert();

    [GeneratedRegex(@"^\| `(Predastore\w+)` \|", RegexOptions.Multiline)]
    private static partial Regex Row();
}
