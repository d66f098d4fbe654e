using Predastore.Actors.Events;
using Predastore.Actors.Hosting;
using Predastore.Actors.Metadata;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Events;
using Predastore.Http.Minio.Mc;
using Predastore.Http.Requests;
using Predastore.Http.Tests.Events;

namespace Predastore.Http.Tests.Minio;

/// <summary><c>MINIO_NOTIFY_*</c>. The variables are written without that prefix.</summary>
[Trait("Tier", "Full")]
public sealed class NotifyVariableSpecs : EventDoor
{
    private const string Webhook =
        "WEBHOOK_ENABLE_hook=on WEBHOOK_ENDPOINT_hook=http://127.0.0.1/env WEBHOOK_AUTH_TOKEN_hook=s3cret";

    [Fact]
    public async Task Each_kind_should_be_stored_without_a_test_although_another_target_is_refused()
    {
        Job job = JobOf("""
            AMQP_ENABLE_A_1=on AMQP_URL_A_1=amqp://u:p@127.0.0.1 AMQP_EXCHANGE_A_1=e AMQP_PUBLISHING_CONFIRMS_A_1=on
            KAFKA_ENABLE=true KAFKA_BROKERS=127.0.0.1:9092,127.0.0.2:9092 KAFKA_TOPIC=t KAFKA_TOPIC_OTHER=u KAFKA_TLS=off
            NATS_ENABLE_A_1=on NATS_ADDRESS_A_1=127.0.0.1 NATS_SUBJECT_A_1=s MQTT_ENABLE=on REDIS_ENABLE=off
            """);

        Assert.Contains("MINIO_NOTIFY_MQTT_ENABLE is refused", await FaultOfAsync(job), StringComparison.Ordinal);

        Assert.Equal(
            [("A_1", TargetKind.Amqp, ""), ("A_1.nats", TargetKind.Nats, "s"), ("_", TargetKind.Kafka, "t")],
            (await Door.Gate.ListTargetsAsync(default)).SkipLast(1).Select(row => (row.Name, row.Kind, row.Topic)));
        Assert.Empty(Messages);
    }

    [Theory]
    [InlineData("WEBHOOK_CLIENT_KEY_hook=s3cret.key", "does not support MINIO_NOTIFY_WEBHOOK_CLIENT_KEY_hook")]
    [InlineData("WEBHOOK_ENDPOINT_hook=ftp://s3cret", "MINIO_NOTIFY_WEBHOOK_ENDPOINT_hook is not valid")]
    [InlineData("WEBHOOK_ENDPOINT_hook=", "MINIO_NOTIFY_WEBHOOK_ENDPOINT_hook is missing")]
    [InlineData("WEBHOOK_ENABLE_hook=maybe", "MINIO_NOTIFY_WEBHOOK_ENABLE_hook is refused: write on or off")]
    [InlineData("WEBHOOK_ENABLE_hook=off", "is off, but the store has the target hook")]
    public async Task Variable_that_cannot_be_honoured_should_be_named_and_change_nothing(string variable, string reason)
    {
        string? fault = await FaultOfAsync(JobOf($"{variable} {Webhook}"));

        Assert.Contains(reason, fault, StringComparison.Ordinal);
        Assert.DoesNotContain("s3cret", fault, StringComparison.Ordinal);
        Assert.Equal(Hook.Address, (await HookAsync()).Target.Address);
    }

    [Fact]
    public async Task Variables_should_be_stored_once_for_each_start_and_keep_the_limits()
    {
        await SetAsync(Hook with { MaxDays = 3 });
        Job job = JobOf(Webhook);
        Assert.Null(await FaultOfAsync(job));
        OutboxState stored = await HookAsync();
        Assert.Equal(("s3cret", 3u), (TargetRows.SecretsOf(stored.Target, Door.Gate.Masters).Secret, stored.Target.DaysMax));

        Assert.Null(await FaultOfAsync(JobOf(Webhook)));
        Assert.Equal(stored, await HookAsync());

        await SetAsync(Hook);
        Assert.Contains("differs from the variables", await FaultOfAsync(job), StringComparison.Ordinal);
        Assert.Equal(Hook.Address, (await HookAsync()).Target.Address);
    }

    [Theory]
    [InlineData("WEBHOOK_ENABLE_hook", "off", "MINIO_NOTIFY_WEBHOOK_ENABLE_hook is off")]
    [InlineData("WEBHOOK_ENABLE_other", "off", "connected")]
    [InlineData("KAFKA_ENABLE_hook", "off", "connected")]
    public async Task Target_that_is_switched_off_should_get_no_connection(string name, string value, string outcome)
    {
        List<TargetVariables> variables = NotifyVariables.Read([NotifyVariables.Prefix + name], _ => value);
        await using var link = new TargetLink(
            NotifyVariables.WithoutSwitchedOff((_, _) => throw new IOException("connected"), variables), TimeProvider.System);

        Assert.Equal(outcome, await link.CheckAsync(new TargetRow { Name = "hook", Kind = TargetKind.Webhook }, default));
    }

    private static async Task<string?> FaultOfAsync(Job job)
        => await Record.ExceptionAsync(() => job.Round(new JobRound(default))) is { } error
            ? Assert.IsType<ExpectedFault>(error).Message
            : null;

    private async Task<OutboxState> HookAsync()
        => (await Door.Store.QueryAsync(new Query { ListEvents = new() { Target = "hook" } }, default)).Outboxes[0];

    // The first value of a variable counts.
    private Job JobOf(string words)
    {
        Door.Store.FeatureLevel = Feature.TargetOptions;
        var environment = words.Split(' ', '\n').Select(word => word.Split('=', 2)).DistinctBy(pair => pair[0])
            .ToDictionary(pair => NotifyVariables.Prefix + pair[0], pair => pair[1] is "" ? null : pair[1]);
        List<TargetVariables> targets = NotifyVariables.Read(environment.Keys, environment.GetValueOrDefault);
        return new NotifyVariableJob(Door.Gate, new AdminActions(Admin), targets, () => true).Job;
    }
}
