using Predastore.Host.Config;
using Predastore.Host.Tests.Commands;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Rewind;

namespace Predastore.Host.Tests.Client;

/// <summary>The prompts, retries and exit codes of <c>s3d admin rewind</c>, against scripted responses.</summary>
public sealed class RewindCommandSpecs : CommandSpecs
{
    private const string Restore = "restore --bucket one --at 10m";

    private static readonly RewindCounts OneKey = new(1, 1, 5, 0, 0, 0, 0, [], 0, 0);
    private static readonly RewindRestoreRequest Pinned = new(BucketId: "2a", At: "2027-01-31T12:00:00Z", Prefix: "my files/");
    private static readonly RewindRestore Running =
        new(7, RewindRestore.Running, null, Pinned, "one", "one", false, OneKey, default, null);

    private readonly List<object> _changes = [];
    private RewindCounts _planned = OneKey;
    private RewindRestore _result = Running with { State = RewindRestore.Done };
    private bool _isLeaderLost;
    private string? _nextPage;

    private string Output => $"{_runner.Out}{_runner.Error}";

    [Theory]
    [InlineData(Restore, ExitCode.Refused, "1 object to restore")]
    [InlineData(Restore + " --dry-run --yes", ExitCode.Ok, "Dry run")]
    [InlineData("purge --bucket one", ExitCode.Refused, "permanently erases the whole history")]
    [InlineData("set --bucket one --keep 1h", ExitCode.Refused, "from 24 hours to 1 hour")]
    [InlineData("set --default --keep 0", ExitCode.Refused, "All history")]
    [InlineData("set --bucket one --lock", ExitCode.Refused, "never evicted")]
    [InlineData("set --bucket one --unlock --override-lock", ExitCode.Refused, "history is then evicted")]
    [InlineData("set --bucket one --yes --keep 7", ExitCode.Usage, "with a unit")]
    [InlineData("purge --bucket one --yes --prefix ", ExitCode.Usage, "--prefix is empty")]
    public async Task Unconfirmed_or_mistyped_command_should_change_nothing(string line, ExitCode exit, string text)
    {
        _runner.Answers = "no\n";
        await RunAsync(line, exit, text);
        Assert.Empty(_changes);
    }

    [Fact]
    public async Task Restore_should_start_its_plan_once_even_if_the_response_is_lost()
    {
        (_isLeaderLost, _runner.Answers) = (true, "yes\n");
        await RunAsync(Restore, ExitCode.Ok, "--bucket one --before-change 7 --exact --prefix \"my files/\"");
        Assert.Equal(Pinned, Assert.Single(_changes));
    }

    [Theory]
    [InlineData(Restore + " --yes")]
    [InlineData("progress --id 7 --json")]
    public async Task Result_should_name_the_left_out_keys_of_all_pages(string line)
    {
        _result = _result with { Counts = OneKey with { Kept = 2 }, LeftOut = [new("first.txt", "", "why")], Next = "last.txt" };
        await RunAsync(line, ExitCode.Ok, "first.txt");
        Assert.Contains("page-last.txt", Output, StringComparison.Ordinal);
    }

    [Fact]
    public Task Status_should_outlast_an_election_between_its_pages()
    {
        _nextPage = "2a";
        return RunAsync("status", ExitCode.Ok, "one");
    }

    [Fact]
    public Task Purge_should_warn_of_versions_that_are_left()
        => RunAsync("purge --bucket one --key a --yes", ExitCode.Ok, "still has");

    [Fact]
    public async Task Restore_should_fail_if_it_is_incomplete_or_nothing_matches()
    {
        _planned = OneKey with { Restored = 2 };
        await RunAsync(Restore + " --yes", ExitCode.Refused, "fewer objects than planned");
        _planned = OneKey with { Versions = 3 };
        await RunAsync(Restore + " --yes", ExitCode.Refused, "none of the planned versions");
        _result = _result with { Counts = OneKey with { Skipped = 1, SkippedKeys = ["busy.txt"] } };
        await RunAsync(Restore + " --yes", ExitCode.Refused, "busy.txt");
        _result = Running with { State = RewindRestore.Failed, Error = "Full." };
        await RunAsync(Restore + " --yes", ExitCode.Refused, "To continue it, run: s3d admin rewind restore --bucket-id 2a --at");
        _planned = OneKey with { Restored = 0 };
        await RunAsync(Restore + " --yes", ExitCode.Refused, "Warning: History was evicted.");
        Assert.Contains("nothing to restore", Output, StringComparison.Ordinal);
        Assert.Equal(4, _changes.Count);
    }

    private async Task RunAsync(string line, ExitCode exit, string text)
    {
        int polls = 0;
        await using RealDoor door = await RealDoor.StartAsync(
            RewindActions.Status.By((request, _) => request.After is not null && polls++ == 0
                ? throw new AdminException(AdminFault.Unavailable, "No leader.")
                : Task.FromResult(Status() with { Next = request.After is null ? _nextPage : null })),
            RewindActions.Set.By((request, _) => ChangeAsync(request, Status())),
            RewindActions.Purge.By((request, _) => ChangeAsync(request, new RewindPurged(1, 5, null, true))),
            RewindActions.Plan.By(_ => Task.FromResult(
                new RewindPlan(Pinned, "one", "one", false, _planned, ["History was evicted."], null))),
            RewindActions.Restore.By((request, _) => ChangeAsync(request, Running)),
            RewindActions.Progress.By((request, _) => _isLeaderLost && polls++ == 0
                ? throw new AdminException(AdminFault.Unavailable, "No leader.")
                : Task.FromResult(request.After is { } after
                    ? _result with { LeftOut = [new($"page-{after}", "", "why")], Next = null }
                    : _result)));
        _runner.Environment["AWS_ACCESS_KEY_ID"] = RealDoor.Admin.AccessKeyId;
        _runner.Environment["AWS_SECRET_ACCESS_KEY"] = RealDoor.Admin.SecretAccessKey;
        int code = await _runner.RunAsync(
            ["admin", "rewind", .. line.Split(' '), "--endpoint", $"{door.Address}", "--tls-ca", door.CaFile]);
        Assert.True(code == (int)exit && Output.Contains(text, StringComparison.Ordinal), $"{code}: {Output}");
    }

    private Task<T> ChangeAsync<T>(object request, T response)
    {
        _changes.Add(request);
        return _isLeaderLost ? throw new AdminException(AdminFault.Unknown, "No response.") : Task.FromResult(response);
    }

    private RewindStatus Status()
    {
        var day = new RewindWindow(TimeSpan.SecondsPerDay, false);
        RewindBucketStatus bucket = new("one", "2a", "1", default, null, day, true, null, null, null, 1, 5, null, false, null);
        return new RewindStatus(default, day, 1, 5, [bucket], _changes.Count > 0 ? [Running] : [], [], null);
    }
}
