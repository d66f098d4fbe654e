using Predastore.Actors.Metadata;

namespace Predastore.Actors.Tests.Metadata;

public sealed class CallerScopeSpecs : BenchSpecs
{
    private int _changes;

    public CallerScopeSpecs()
    {
        _bench.RaiseTo(Feature.AuthorizedCommands);
    }

    private ulong Now => _bench.Store.AppliedIndex;

    /// <summary>With <c>GOLDEN_LOGS</c> it writes the golden log of authorized commands.</summary>
    [Fact]
    public async Task Command_should_be_repeated_under_its_write_id_once_its_caller_is_confirmed()
    {
        int confirmations = 0;
        using CallerScope scope = CallerScope.Begin(Now, () =>
        {
            confirmations++;
            return Task.FromResult<ulong?>(Now);
        });
        _bench.Execute(IdentityChange());

        Assert.Equal(ResultCode.ResultOk, await ProposeAsync(scope, Cursor()));

        Assert.Equal((1, "set", true, false), (confirmations, StoredCursor(), scope.HasCommitted, scope.IsOutdated));
        _bench.WriteGoldenLog("authorized-commands");
    }

    [Fact]
    public async Task Command_should_be_refused_if_its_caller_has_changed()
    {
        using CallerScope scope = CallerScope.Begin(Now, () => Task.FromResult<ulong?>(null));
        _bench.Execute(IdentityChange());

        Assert.Equal(ResultCode.ResultIdentitiesChanged, await ProposeAsync(scope, Cursor()));

        Assert.Equal(("", false, true), (StoredCursor(), scope.HasCommitted, scope.IsOutdated));
    }

    [Fact]
    public async Task Own_identity_change_should_not_stop_the_next_command()
    {
        using CallerScope scope = CallerScope.Begin(Now, () => Task.FromResult<ulong?>(null));

        Assert.Equal(ResultCode.ResultOk, await ProposeAsync(scope, IdentityChange()));
        Assert.Equal(ResultCode.ResultOk, await ProposeAsync(scope, Cursor()));
    }

    [Fact]
    public async Task Applied_command_should_keep_its_result_after_a_revocation()
    {
        using CallerScope scope = CallerScope.Begin(Now, () => Task.FromResult<ulong?>(null));
        Command command = Cursor();
        await ProposeAsync(scope, command);
        _bench.Execute(IdentityChange());

        Assert.Equal(ResultCode.ResultOk, await ProposeAsync(scope, command));
    }

    [Theory]
    [InlineData(true, ResultCode.ResultIdentitiesChanged)]
    [InlineData(false, ResultCode.ResultOk)]
    public async Task Resent_command_should_authorize_the_next_only_as_of_its_first_entry(bool isRevoked, ResultCode next)
    {
        using CallerScope scope = CallerScope.Begin(Now, () => Task.FromResult<ulong?>(null));
        Command change = IdentityChange();
        change.WriteId = _bench.NextWriteId();
        CommandResult resent = await scope.ProposeAsync(change, attempt =>
        {
            _bench.Execute(attempt);
            _bench.Execute(isRevoked ? IdentityChange() : Cursor());
            return Task.FromResult(_bench.Execute(attempt));
        });

        Assert.Equal((ResultCode.ResultOk, next), (resent.Code, await ProposeAsync(scope, Cursor())));
    }

    private Command IdentityChange() => new() { ChangeIdentities = new() { Account = $"{++_changes}" } };

    private Command Cursor() => new() { WriteId = _bench.NextWriteId(), SetJobCursor = new() { Name = "job", Cursor = "set" } };

    private string StoredCursor() => _bench.Ask(new Query { GetJobCursor = new() { Name = "job" } }).NextAfter;

    private async Task<ResultCode> ProposeAsync(CallerScope scope, Command command)
        => (await scope.ProposeAsync(command, attempt => Task.FromResult(_bench.Execute(attempt)))).Code;
}
