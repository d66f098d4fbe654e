using System.Text.RegularExpressions;
using Predastore.Cluster.Tests.Harness;
using Predastore.Testing;
using Xunit.Abstractions;

namespace Predastore.Cluster.Tests.Manual;

/// <summary>docs/tutorials/quick-start.md, as its reader types it.</summary>
public sealed partial class QuickStartSpecs(ITestOutputHelper output)
{
    private const string Page = "tutorials/quick-start.md";

    [SkippableFact]
    public async Task Commands_should_print_what_the_page_shows()
    {
        using var network = LoopbackNetwork.Claim();
        using var page = new PageRunner(Page, output);
        await page.RequireAwsCliAsync();
        page.Replacements["127.0.0.1"] = network.Host(1);

        page.Omit("scripts/run.sh");
        await page.StartAsync("s3d server");
        await page.RunAsync("export AWS_ENDPOINT_URL");
        await page.RunAsync("aws s3 mb");

        // The reader copies the generated key into the next command.
        string[] shown = KeyIn(PageRunner.Read(Page));
        page.Varying.Add(KeyPart().ToString());
        string[] generated = KeyIn(await page.RunAsync("user add"));
        page.Replacements[shown[0]] = generated[0];
        page.Replacements[shown[1]] = generated[1];
        await page.RunAsync("aws s3 cp s3://demo/hello.txt");
        await page.RunAsync("aws s3 rm", exitCode: 1);

        await page.RepeatAsync("s3d status");
        page.AssertComplete();
    }

    private static string[] KeyIn(string text) => [.. KeyPart().Matches(text).Take(2).Select(match => match.Value)];

    // An access key ID, or a secret.
    [GeneratedRegex(@"(?<=[ =])([A-Z0-9]{20}|[A-Za-z0-9+/]{40})(?=\s)")]
    private static partial Regex KeyPart();
}
