using Predastore.Actors.Metadata;
using Predastore.Actors.Tests.Objects;
using Predastore.Host.Config;
using Predastore.Host.Features.Backups;
using Predastore.Http.Admin.Backups;
using Xunit;

namespace Predastore.Host.Tests.Backups;

/// <summary>When the schedule runs, and what an operator's commands allow it.</summary>
public sealed class ScheduleStateSpecs
{
    private static readonly DateTimeOffset Now = DateTimeOffset.FromUnixTimeSeconds(1_800_000_000);
    private static readonly BackupTable Table = new("/backups", TimeSpan.FromDays(1), TimeSpan.Zero);

    private readonly CursorStore _store = new();
    private readonly ScheduleState _state = new(Table.Repository, Now);

    [Fact]
    public async Task Each_hold_after_a_rollback_should_pause_the_schedule_until_it_is_resumed()
    {
        for (int rollback = 0; rollback < 2; rollback++)
        {
            _store.Rows.Holds.Jobs = "disk 1 is ahead";
            Assert.True(await ScheduleState.IsPausedAsync(_store, default));
            await ScheduleState.ResumeAsync(_store, default);
            Assert.False(await ScheduleState.IsPausedAsync(_store, default));
            _store.Rows.Holds.Jobs = "";
            await ScheduleState.ForgetHoldAsync(_store, default);
        }
    }

    [Theory]
    [InlineData(1)]
    [InlineData(-1)]
    public async Task Backup_that_is_dated_a_year_off_should_neither_delay_the_next_nor_count_as_recent(int years)
    {
        await (_state with { Last = Now.AddYears(years), LastGood = Now.AddYears(years) }).WriteAsync(_store, default);
        BackupSchedule schedule = await ScheduleState.StatusAsync(_store, Table, Now, default);
        Assert.True(schedule.Due <= Now);
        Assert.Equal(BackupSchedule.Overdue, schedule.State);
    }

    // The stored form must keep opening.
    [Fact]
    public async Task Consent_should_count_once_and_a_restore_should_not_accept_an_empty_location()
    {
        await ScheduleState.WriteAsync(_store, "backup-owner",
            """{"repository":"/backups","tokens":{"confirmed":"a","announced":["a"]},"accepted":"","restoredMs":5}""", default);
        _store.Rows.Cluster.RestoredMs = 5;
        Assert.Equal(("a", false, false), await RenewAsync("b"));
        _store.Rows.Cluster.RestoredMs = 6;
        Assert.Equal(("b", true, false), await RenewAsync("c"));
        await ScheduleOwnership.AcceptAsync(_store, default);
        Assert.Equal(("c", true, true), await RenewAsync("d"));
        Assert.Equal(("d", false, false), await RenewAsync("e"));

        async Task<(string?, bool, bool)> RenewAsync(string token)
        {
            string accepted = await ScheduleOwnership.AcceptedAsync(_store, default);
            var found = await ScheduleOwnership.ReadAsync(_store, _state, accepted, default);
            await found.Save(new(token, [token]));
            return (found.Tokens.Confirmed, found.TakesOver, found.AcceptsLoss);
        }
    }

    private sealed class CursorStore : NoStore
    {
        private readonly Dictionary<string, string> _cursors = [];

        public QueryResult Rows { get; } = new() { Cluster = new(), Holds = new(), Moves = new() };

        public override uint FeatureLevel => Feature.JobCursors;

        public override Task<QueryResult> QueryAsync(Query query, CancellationToken cancel)
            => Task.FromResult(
                new QueryResult(Rows) { NextAfter = _cursors.GetValueOrDefault(query.GetJobCursor?.Name ?? "", "") });

        public override Task<CommandResult> ExecuteAsync(Command command, CancellationToken cancel)
        {
            _cursors[command.SetJobCursor.Name] = command.SetJobCursor.Cursor;
            return Task.FromResult(new CommandResult());
        }
    }
}
