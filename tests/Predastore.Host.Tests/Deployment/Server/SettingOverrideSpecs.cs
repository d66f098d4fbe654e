using Predastore.Host.Config;
using Predastore.Host.Deployment.Members;
using Predastore.Host.Plans;
using Predastore.Host.Tests.Client;
using Predastore.Host.Tests.Commands;
using Predastore.Http.Admin.SharedSettings;

namespace Predastore.Host.Tests.Deployment.Server;

/// <summary>A change of the shared settings is not reported as done where a flag or a variable overrides it.</summary>
public sealed class SettingOverrideSpecs
{
    [Fact]
    public async Task Flags_and_variables_with_other_values_should_be_found_and_no_defaults()
    {
        using var server = new ServerRunner
        {
            Variables = { ["MINIO_API_CORS_ALLOW_ORIGIN"] = "*", ["S3D_DOMAINS"] = "a.test", ["S3D_METRICS"] = "off" },
        };
        NodePlan node = await server.StartAsync("server @/d --audit-log off --access-log stdout");
        SettingValues shared = SettingsFile.Parse(
            """
            [s3]
            cors_origins = ["https://app.test"]
            domains = ["b.test"]
            audit_log = "stdout"
            access_log = "stdout"
            stop_grace_seconds = 9
            [metrics]
            port = 9500
            """,
            server.Temp["shared.toml"]);

        Dictionary<string, string> found = SettingOverrides.Of(node.Settings, shared.ForNode(node.Node, node.Self.Folder));

        Assert.Equal(
            ["[metrics] port S3D_METRICS", "[s3] audit_log --audit-log", "[s3] cors_origins MINIO_API_CORS_ALLOW_ORIGIN"],
            found.Select(pair => $"{pair.Key} {pair.Value}").Order(StringComparer.Ordinal));
    }

    [Theory]
    [InlineData("s3.cors_origins=https://app.test", 6)]
    [InlineData("s3.slow_request_ms=5", 0)]
    public async Task Command_should_fail_if_its_own_change_is_overridden(string assignment, int exit)
    {
        var node = new NodeSettingsState(
            2, "r", [], OverriddenBy: new Dictionary<string, string> { ["[s3] cors_origins"] = "S3D_CORS_ORIGINS" });
        await using RealDoor door = await RealDoor.StartAsync(
            SettingsActions.Show.By(_ => Task.FromResult(new SettingsDocument("", "r", [node]))),
            SettingsActions.Set.By((change, _) => Task.FromResult(new SettingsDocument(change.Toml, "r", [node]))));
        using CommandRunner runner = RealDoor.Runner();
        (runner.Environment["AWS_ENDPOINT_URL"], runner.Environment["AWS_CA_BUNDLE"]) = ($"{door.Address}", door.CaFile);

        Assert.Equal(exit, await runner.RunAsync("admin", "settings", "set", assignment));
        Assert.Contains("On node 2, S3D_CORS_ORIGINS overrides [s3] cors_origins", runner.Out.ToString());
    }
}
