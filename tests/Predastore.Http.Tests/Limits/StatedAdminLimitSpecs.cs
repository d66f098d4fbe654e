using System.Text;
using Predastore.Actors.Metadata;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Rewind;
using Predastore.Http.Tests.Admin;
using Predastore.Http.Tests.Door;
using Predastore.Http.Tests.Wire;

namespace Predastore.Http.Tests.Limits;

/// <summary>The limits that the manual states for administration: each is accepted, and one more is refused.</summary>
[Trait("Tier", "Full")]
public sealed class StatedAdminLimitSpecs : DoorSpecs
{
    private IEnumerable<AdminAction> Rewind => new RewindAdmin(_door.Gate).Actions();

    private protected override Task<WireDoor> StartDoorAsync() => WireDoor.StartAsync(
        change: options => options with { Admin = gate => new AdminActions(new RewindAdmin(gate).Actions()) });

    [Theory]
    [InlineData(256 << 10, 200, "{")]
    [InlineData((256 << 10) + 1, 400, "at most 262144 bytes")]
    public async Task Admin_api_should_take_a_body_of_256_KiB(int bytes, int status, string words)
    {
        byte[] body = Encoding.UTF8.GetBytes("{}".PadLeft(bytes));
        RawAnswer answer = await _door.Call("POST", $"/_/admin/{RewindActions.Status.Name}", body).SendAsync();
        Assert.True(answer.Status == status, answer.Body);
        Assert.Contains(words, answer.Body, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Events_should_take_64_targets_and_100_rules()
    {
        for (int number = 1; number <= 65; number++)
        {
            var target = new TargetRow { Name = $"t{number}", Accounts = { WireDoor.Main.Account.Id } };
            CommandResult result = await _door.Store.ExecuteAsync(new Command { PutTarget = target }, default);
            Assert.Equal(number <= 64 ? ResultCode.ResultOk : ResultCode.ResultInvalidState, result.Code);
        }

        string bucket = await _door.BucketAsync();
        foreach ((int rules, int status) in ((int, int)[])[(100, 200), (101, 400)])
        {
            string list = string.Concat(Enumerable.Range(0, rules).Select(at => "<QueueConfiguration>"
                + "<Queue>arn:aws:sqs:::t1</Queue><Event>s3:ObjectCreated:*</Event><Filter><S3Key><FilterRule><Name>prefix</Name>"
                + $"<Value>{at}/</Value></FilterRule></S3Key></Filter></QueueConfiguration>"));
            byte[] body = Encoding.UTF8.GetBytes($"<NotificationConfiguration>{list}</NotificationConfiguration>");
            RawAnswer answer = await (_door.Call("PUT", $"/{bucket}", body) with { Query = ["notification"] }).SendAsync();
            Assert.True(answer.Status == status, answer.Body);
        }
    }

    [Fact]
    public async Task Rewind_should_take_a_window_of_365_days_and_100_of_the_longest_keys()
    {
        const uint Year = 365 * 86_400;
        await _door.Store.ExecuteAsync(new Command { CountUsage = new() }, default);
        await Rewind.AskAsync(RewindActions.Set, new(Default: true, KeepSeconds: Year));
        await RefusedAsync("365 days", () => Rewind.AskAsync(RewindActions.Set, new(Default: true, KeepSeconds: Year + 1)));

        var request = new RewindRestoreRequest(await _door.BucketAsync(), Deleted: true);
        string[] keys = [.. Enumerable.Range(0, 101).Select(at => $"{at:D1024}")];
        await Rewind.AskAsync(RewindActions.Restore, request with { Keys = keys[..100] });
        await RefusedAsync("100", () => Rewind.AskAsync(RewindActions.Restore, request with { Keys = keys }));
    }

    private static async Task RefusedAsync(string words, Func<Task> call)
        => Assert.Contains(words, (await Assert.ThrowsAsync<AdminException>(call)).Message, StringComparison.Ordinal);
}
