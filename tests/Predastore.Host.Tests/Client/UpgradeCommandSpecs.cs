using System.Text.Json;
using Microsoft.AspNetCore.Http;
using Predastore.Actors.Nodes;
using Predastore.Host.Client;
using Predastore.Host.Config;
using Predastore.Host.Operate;
using Predastore.Host.Tests.Commands;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Upgrades;
using Xunit;

namespace Predastore.Host.Tests.Client;

public sealed class UpgradeCommandSpecs : IDisposable
{
    private static readonly UpgradeNode Fresh = new(1, "0.2.0", 1, 2, "");
    private static readonly UpgradeNode Old = new(2, "", 1, 1,
        "supports feature levels up to 1 only: install version 0.2.0 on it");
    private static readonly UpgradeNode Silent = new(3, "", 0, 0, "does not respond: start it");

    private readonly CommandRunner _runner = RealDoor.Runner();

    public void Dispose() => _runner.Dispose();

    [Fact]
    public async Task Status_should_name_every_node_and_who_is_in_the_way()
    {
        await using RealDoor door = await RealDoor.StartAsync(new FakeUpgrades(new UpgradeCheck(1, 2, [Fresh, Old, Silent])).Actions());

        Assert.Equal(0, await RunAsync(door, "status", "--json"));
        using JsonDocument json = JsonDocument.Parse(_runner.Out.ToString());
        JsonElement root = json.RootElement;
        Assert.Equal((1, 2, false), (root.GetProperty("level").GetInt32(), root.GetProperty("nextLevel").GetInt32(), root.GetProperty("canFinish").GetBoolean()));
        Assert.Equal(JsonValueKind.Null, root.GetProperty("nodes")[2].GetProperty("levelMax").ValueKind);
        Assert.Equal(1, root.GetProperty("nodes")[1].GetProperty("levelMax").GetInt32());
        Assert.Equal(
            "Feature level 2 cannot be activated yet: node 2 supports feature levels up to 1 only: install version 0.2.0 on it; "
            + "node 3 does not respond: start it. Until then any node can be rolled back to its previous version.",
            root.GetProperty("message").GetString());
    }

    [Fact]
    public async Task Status_should_be_a_table_for_people()
    {
        await using RealDoor door = await RealDoor.StartAsync(new FakeUpgrades(new UpgradeCheck(1, 2, [Fresh])).Actions());

        Assert.Equal(0, await RunAsync(door, "status"));
        foreach (string expected in new[] { "0.2.0", "1-2", "s3d admin upgrade finish" })
            Assert.Contains(expected, _runner.Out.ToString().ReplaceLineEndings(" "), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Finish_should_say_that_there_is_no_way_back_and_a_refusal_who_is_in_the_way()
    {
        var upgrades = new FakeUpgrades(new UpgradeCheck(1, 2, [Fresh]));
        await using RealDoor door = await RealDoor.StartAsync(upgrades.Actions());
        Assert.Equal(0, await RunAsync(door, "finish"));
        Assert.Contains("finished", _runner.Out.ToString(), StringComparison.Ordinal);

        upgrades.Refusal = "node 2 is in the way";
        string error = await _runner.FailAsync(
            ExitCode.Refused, "admin", "upgrade", "finish", "--endpoint", door.Address.ToString(), "--tls-ca", door.CaFile);
        Assert.Contains("node 2 is in the way", error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Node_of_an_older_version_should_be_passed_over()
    {
        int asked = 0;
        await using FakeDoor door = await FakeDoor.StartAsync(http =>
        {
            if (++asked > 1)
                return http.Response.WriteAsync(JsonSerializer.Serialize(UpgradeAdmin.Show(new UpgradeCheck(2, 2, [Fresh])), UpgradeJson.Default.UpgradeStatus));

            // What version 0.1.0 answers.
            http.Response.StatusCode = StatusCodes.Status404NotFound;
            return http.Response.WriteAsync("""{"error":"notfound","message":"There is no such action; there are: census, replica/list."}""");
        });
        using var temp = new TempFolder();
        var whom = new StatusTarget([door.Address, door.Address], temp.Write("ca.pem", door.CaPem), RealDoor.Region, RealDoor.Admin);

        UpgradeStatus status = await new AdminClient(TimeProvider.System).RunAsync(
            whom, UpgradeActions.Finish, new NoArguments(), TimeSpan.FromSeconds(20), CancellationToken.None);

        Assert.Equal((2, 2u), (asked, status.Level));
    }

    private Task<int> RunAsync(RealDoor door, params string[] verb)
        => _runner.RunAsync(["admin", "upgrade", .. verb, "--endpoint", door.Address.ToString(), "--tls-ca", door.CaFile]);

    private sealed class FakeUpgrades(UpgradeCheck check)
    {
        public string? Refusal { get; set; }

        public AdminAction[] Actions() =>
        [
            UpgradeActions.Status.By(StatusAsync),
            UpgradeActions.Finish.By(FinishAsync),
        ];

        public Task<UpgradeStatus> StatusAsync(CancellationToken cancel) => Task.FromResult(UpgradeAdmin.Show(check));

        public Task<UpgradeStatus> FinishAsync(CancellationToken cancel) => Refusal is null
            ? Task.FromResult(UpgradeAdmin.Show(check) with { Message = "finished" })
            : throw new AdminException(AdminFault.Refused, Refusal);
    }
}
