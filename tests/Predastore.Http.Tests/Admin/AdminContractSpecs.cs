using System.Reflection;
using System.Text;
using Predastore.Actors.Metadata;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Rewind;
using Predastore.Http.Policies;
using Predastore.Http.Tests.Wire;

namespace Predastore.Http.Tests.Admin;

/// <summary>What every declaration must say, and what follows from it. A new action needs no line here.</summary>
public sealed class AdminContractSpecs
{
    private static readonly AdminCaller Caller = new("AKIAADMIN", "192.0.2.1", "request-1");

    private static IEnumerable<AdminContract> Changes => AdminContracts.All.Where(contract => contract.Changes);

    [Fact]
    public void Every_contract_should_be_in_the_list_of_its_area() => Assert.Equal(
        typeof(AdminContract).Assembly.GetTypes().SelectMany(type => type.GetFields(BindingFlags.Public | BindingFlags.Static))
            .Where(member => member.FieldType.IsAssignableTo(typeof(AdminContract)))
            .Select(member => ((AdminContract)member.GetValue(null)!).Name).Order(StringComparer.Ordinal),
        AdminContracts.All.Select(contract => contract.Name));

    [Fact]
    public void Every_contract_should_need_actions_that_a_policy_can_grant()
    {
        Assert.Empty(AdminContracts.All.SelectMany(contract => contract.Needs).Except(AdminRoutes.Actions));
        Assert.All(AdminContracts.All, contract => Assert.Equal(contract.Needs, AdminRoutes.All[contract.Name]));
        Assert.Equal(
            AdminRoutes.OfIdentityCalls, AdminContracts.All.Where(one => one.Needs.Count == 0).Select(one => one.Name));
    }

    [Fact]
    public void Every_change_and_no_other_action_should_say_what_a_rewind_lock_does_to_it()
        => Assert.Empty(AdminContracts.All.Where(one => one.Changes == one.UnderLock is null).Select(one => one.Name));

    [Fact]
    public async Task Every_command_of_a_change_should_get_the_declared_audit_row()
    {
        Assert.Empty(AdminContracts.All.Except(Changes).Where(one => one.AuditName is not null).Select(one => one.Name));
        foreach (AdminContract contract in Changes)
        {
            AuditRow? row = null;
            var action = new AdminAction(contract, (_, _, _, _) =>
            {
                row = ChangeScope.Current?.Describe(new Command());
                return Task.FromResult<byte[]?>(null);
            });

            await RunAsync(action, "{'bucket': 'photos', 'secret': 'hidden'}");

            Assert.Equal(
                (contract.AuditName ?? $"admin {contract.Name}", "bucket=photos", Caller.Name, Caller.From, Caller.RequestId),
                (row?.Action, row?.Target, row?.Who, row?.From, row?.RequestId));
        }
    }

    [Fact]
    public async Task Change_should_get_one_audit_row_whether_its_handler_writes_one_or_forgets_it()
    {
        await using WireDoor door = await WireDoor.StartAsync();
        AdminAction[] actions =
        [
            Handler("storage/scrub", () => AdminAudit.WriteAsync(door.Store, "began")),
            Handler("storage/renew", () => Task.CompletedTask),
            Handler("node/remove", () => Task.CompletedTask),
        ];
        foreach (AdminAction action in AdminAudit.Complete(actions, door.Store))
            await RunAsync(action, "{}");

        Assert.Equal(
            ["admin storage/renew (no metadata changed)", "admin storage/scrub began"],
            (await door.Store.QueryAsync(new Query { ListAudit = new() { Limit = 9 } }, default)).Audit
                .Select(row => $"{row.Action} {row.Target}"));

        static AdminAction Handler(string name, Func<Task> work)
            => new(Changes.Single(one => one.Name == name), async (_, _, _, _) =>
            {
                await work();
                return null;
            });
    }

    [Theory]
    [InlineData("code/set", "{'data': 3, 'parity': 0, 'acceptFewer': true}", "{'data': 3, 'parity': 0}")]
    [InlineData("node/remove", "{'node': 3, 'acceptFewer': true}", "{'node': 3}")]
    [InlineData("replica/remove", "{'node': 3, 'acceptFewer': true}", "{'node': 3}")]
    [InlineData("remote/accept", "{'name': 'other', 'site': true}", "{'name': 'other', 'buckets': ['*']}")]
    [InlineData("recovery/release-shards", "{}", null)]
    [InlineData("site/join", "{'remote': 'other'}", null)]
    public async Task Rewind_lock_should_refuse_what_the_contract_declares(string name, string risky, string? harmless)
    {
        await using WireDoor door = await WireDoor.StartAsync();
        await door.Store.ExecuteAsync(new Command { CountUsage = new CountUsage() }, default);
        string bucket = await door.BucketAsync();
        var work = new AdminAction(Changes.Single(one => one.Name == name), (_, _, _, _) => Task.FromResult<byte[]?>([1]));
        AdminAction guarded = RewindLockGuard.Protect([work], door.Store).Single();
        Assert.NotNull(await RunAsync(guarded, risky));

        await new RewindAdmin(door.Gate).Actions().AskAsync(RewindActions.Set, new(bucket, KeepSeconds: 3600, Locked: true));

        AdminException refusal = await Assert.ThrowsAsync<AdminException>(() => RunAsync(guarded, risky));
        Assert.Contains($"bucket {bucket} is locked", refusal.Message, StringComparison.Ordinal);
        if (harmless is not null)
            Assert.NotNull(await RunAsync(guarded, harmless));
    }

    private static Task<byte[]?> RunAsync(AdminAction action, string body)
        => action.RunAsync(Encoding.UTF8.GetBytes(body.Replace('\'', '"')), Caller, () => Stream.Null, default);
}
