using System.Text.Json.Nodes;
using Predastore.Host.Config;
using Predastore.Host.Tests.Commands;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Users;
using Xunit;

namespace Predastore.Host.Tests.Client;

public sealed class IdentityCommandSpecs : IDisposable
{
    private readonly CommandRunner _runner = RealDoor.Runner();

    public void Dispose() => _runner.Dispose();

    [Theory]
    [InlineData("--root", "Root=true")]
    [InlineData("--role=reader", "RoleName=reader")]
    public async Task Session_end_should_say_whose_sessions_end(string flag, string expected)
    {
        IdentityCall asked = await RunAsync(IdentityActions.Change, "{}", "session", "end", flag);
        Assert.Equal(["EndSessions", expected], [asked.Action, .. asked.Parameters.Select(pair => $"{pair.Key}={pair.Value}")]);
    }

    [Fact]
    public async Task Key_review_should_show_each_key_with_its_last_use_and_the_remarks()
    {
        const string Answer = """
            {"Keys": [{"AccountId": "1", "AccessKeyId": "K", "Status": "Active", "CreateDate": "May", "LastUsed": "June",
              "Reason": "Why.", "Advice": "How."}], "Remarks": ["Some [are] missing."]}
            """;
        await RunAsync(IdentityActions.Read, Answer, "key", "review");
        Assert.Equal(
            "K of the root in account 1\n  Active, created May, last used June\n  Why.\n  How.\n"
            + "Keys to review: 1.\n! Some [are] missing.\n",
            _runner.Out.ToString().ReplaceLineEndings("\n"));
    }

    [Theory]
    [InlineData("key add --user ")]
    [InlineData("key add --may-read ")]
    [InlineData("access explain --action s3:GetObject --resource * --user ")]
    public async Task Flag_without_a_value_should_never_mean_the_root_or_all_rights(string command)
    {
        Assert.Equal((int)ExitCode.Usage, await _runner.RunAsync(["admin", .. command.Split(' ')]));
        Assert.Contains("is empty. Give it a value", _runner.Error.ToString(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("bucket-policy set --bucket one --file", "")]
    [InlineData("bucket-policy set --bucket one --file", " \r\n")]
    [InlineData("provider set-ca --arn arn --ca", "\n")]
    public async Task Empty_file_should_remove_nothing(string command, string text)
    {
        using var temp = new TempFolder();
        await using RealDoor door = await RealDoor.StartAsync();
        string error = await _runner.FailAsync(ExitCode.Usage,
            ["admin", .. command.Split(' '), temp.Write("empty", text), "--endpoint", door.Address.ToString(), "--tls-ca",
                door.CaFile]);
        Assert.Contains("is empty, so nothing was changed", error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("session end", "give exactly one of --user, --role and --root")]
    [InlineData("session end --root --user ann", "give exactly one of --user, --role and --root")]
    [InlineData("quota set --bucket one", "give --bytes, --objects or both")]
    [InlineData("quota set --bucket one --bytes 1GB --objects 0", "each above 0")]
    [InlineData("access explain --action s3:GetObject", "'--resource' is required")]
    [InlineData("audit --limit 0", "--limit must be 1 or more")]
    [InlineData("limit user --name ann --bytes 5XB", "--bytes must be a size")]
    [InlineData("bucket-policy set --bucket one --file missing.json", "missing.json")]
    [InlineData("events set --name hook --kind webhook --address http://127.0.0.1:1 --secret-file missing.txt", "missing.txt")]
    public async Task Wrong_command_line_should_have_the_exit_code_of_the_manual(string command, string reason)
    {
        await using RealDoor door = await RealDoor.StartAsync();
        string error = await _runner.FailAsync(
            ExitCode.Usage, ["admin", .. command.Split(' '), "--endpoint", door.Address.ToString(), "--tls-ca", door.CaFile]);
        Assert.Contains(reason, error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Limit_should_take_the_sizes_that_a_quota_takes()
    {
        IdentityCall asked = await RunAsync(IdentityActions.Change, "{}", "limit", "user", "--name", "ann", "--bytes", "500MB");
        Assert.Equal("500000000", asked.Parameters["Bytes"]);
    }

    private async Task<IdentityCall> RunAsync(
        AdminContract<IdentityCall, IdentityAnswer> action, string answer, params string[] words)
    {
        var asked = new List<IdentityCall>();
        await using RealDoor door = await RealDoor.StartAsync(action.By(
            (call, _) =>
            {
                asked.Add(call);
                return Task.FromResult(new IdentityAnswer(JsonNode.Parse(answer)!.AsObject()));
            }));
        Assert.Equal(
            0, await _runner.RunAsync(["admin", .. words, "--endpoint", door.Address.ToString(), "--tls-ca", door.CaFile]));
        return Assert.Single(asked);
    }
}
