using Microsoft.AspNetCore.Http;
using Predastore.Host.Config;
using Predastore.Host.Tests.Commands;

namespace Predastore.Host.Tests.Client;

public sealed class RecoveryCommandSpecs
{
    [Fact]
    public async Task Reset_of_timestamps_should_fail_if_an_older_node_has_ignored_it()
    {
        // What version 0.5.0 responds.
        await using FakeDoor door = await FakeDoor.StartAsync(http => http.Response.WriteAsync("""
            {"jobsPaused": false, "unknownShardsKept": false, "clockJumped": false,
             "pausedMigrations": [], "pausedLifecycle": [], "warnings": []}
            """));
        using var temp = new TempFolder();
        using var runner = new CommandRunner();
        (runner.Environment["AWS_ACCESS_KEY_ID"], runner.Environment["AWS_SECRET_ACCESS_KEY"]) = ("id", "secret");
        string[] accept =
            ["admin", "recovery", "accept-clock", "--endpoint", $"{door.Address}", "--tls-ca", temp.Write("ca.pem", door.CaPem)];

        string error = await runner.FailAsync(ExitCode.Refused, [.. accept, "--reset-timestamps"]);

        Assert.Contains("timestamps were not reset", error, StringComparison.Ordinal);
        Assert.Equal(0, await runner.RunAsync(accept));
    }
}
