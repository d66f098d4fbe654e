using System.Text.Json;
using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Events;
using Predastore.Http.Tests.Admin;
using Predastore.Http.Tests.Wire;

namespace Predastore.Http.Tests.Events;

/// <summary>Targets that fail, and what an operator does about them.</summary>
public sealed class DeliverySpecs : EventDoor
{
    private static readonly EventRequest OfHook = new("hook");

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public async Task Events_of_a_key_should_arrive_once_and_in_order_while_some_fail_and_another_target_hangs(int batch)
    {
        await SetAsync(Hook with { Batch = batch });
        await SetAsync(Hook with { Name = "away" });
        await OkAsync(Configure(Rule("away") + Rule()));
        for (int i = 0; i < 40; i++)
            await OkAsync(Call("PUT", $"k{i % 4}", new string('x', i)));
        int calls = 0;
        Before = (target, _) => target.Name == "away" ? new TaskCompletionSource().Task : ++calls % 9 == 3 ? throw new IOException("busy") : Task.CompletedTask;
        await DispatchAsync();

        Assert.Equal(Enumerable.Range(0, 40).OrderBy(i => i % 4), Records.Select(record => (int)record["s3"]!["object"]!["size"]!).OrderBy(i => i % 4));
        Assert.Equal(batch, Messages.Max(message => message["Records"]?.AsArray().Count));
    }

    [Fact]
    public async Task Operator_should_see_skip_and_resend_an_event_that_the_target_refuses()
    {
        Before = (_, message) => message.Key == "photos/good" ? Task.CompletedTask : throw new IOException("not this one");
        foreach (S3Call call in (S3Call[])[Configure(Rule()), Call("PUT", "bad"), Call("PUT", "good")])
            await OkAsync(call);
        await DispatchAsync(outbox => outbox.Failed > 1);
        TargetStatus status = Assert.Single((await Admin.AskAsync(EventActions.List, new())).Targets);
        Assert.Equal((2UL, "not this one"), (status.Waiting, status.LastError));
        await RefusedAsync(Admin.AskAsync(EventActions.Test, OfHook), "not this one");
        await RefusedAsync(Admin.AskAsync(EventActions.Set, new TargetChange(Hook)), "Nothing was changed");
        await RefusedAsync(Admin.AskAsync(EventActions.Remove, OfHook), "photos uses");
        await RefusedAsync(SetAsync(Hook with { Accounts = [WireDoor.Other.Account.Id] }), "photos of account");
        await RefusedAsync(Admin.AskAsync(EventActions.Skip, OfHook with { Through = 99 }), "no event 99");

        WaitingEvent bad = (await Admin.AskAsync(EventActions.Waiting, OfHook)).Events[0];
        await Admin.AskAsync(EventActions.Skip, OfHook with { Through = bad.Number });
        await DispatchAsync();
        Assert.Equal(["good"], Keys);
        Before = (_, _) => Task.CompletedTask;
        await Admin.AskAsync(EventActions.Resend, OfHook with { Since = bad.Time });
        await DispatchAsync();
        Assert.Equal(["good", "bad", "good"], Keys);
        Assert.Null((await Admin.AskAsync(EventActions.List, new())).Targets[0].LastError);
    }

    [Fact]
    public async Task Secrets_should_be_neither_in_rows_nor_in_answers()
    {
        await SetAsync(Hook with { Address = Hook.Address + "?key=hidden", Secret = "hidden", SigningKey = "hidden" });
        QueryResult rows = await Door.Store.QueryAsync(new Query { ListOutboxes = new ListOutboxes() }, default);
        Assert.Equal(-1, rows.ToByteArray().AsSpan().IndexOf("hidden"u8));
        Assert.DoesNotContain("hidden", JsonSerializer.Serialize(await Admin.AskAsync(EventActions.List, new()), EventJson.Default.TargetList), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Wrong_target_should_be_refused_with_the_reason()
    {
        var nats = new EventTarget("n", "nats", "nats://127.0.0.1,127.0.0.2:4223") { Topic = "s3.events" };
        await SetAsync(nats);
        foreach ((EventTarget target, string reason) in new[]
        {
            (new EventTarget(), "target name"), (Hook with { Kind = "mail" }, "The target kind"), (Hook with { Address = "127.0.0.1" }, "http://HOST"),
            (Hook with { Address = "http://ann:word@127.0.0.1/" }, "must not contain a user"), (Hook with { Secret = new string('s', 2000) }, "1,000 bytes"),
            (Hook with { Ca = "no PEM" }, "PEM"), (Hook with { Accounts = ["999"] }, "no account 999"), (Hook with { User = "ann" }, "needs a secret"),
            (nats with { Topic = "s3.*" }, "wildcards"), (nats with { Batch = 5 }, "Only a webhook"), (nats with { Address = "nats://127.0.0.1:99999" }, "nats://HOST"),
        })
            await RefusedAsync(SetAsync(target), reason);
    }

    private static async Task RefusedAsync(Task action, string reason)
        => Assert.Contains(reason, (await Assert.ThrowsAsync<AdminException>(() => action)).Message, StringComparison.Ordinal);
}
