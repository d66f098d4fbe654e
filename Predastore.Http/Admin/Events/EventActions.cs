using System.Text.Json.Serialization;

namespace Predastore.Http.Admin.Events;

/// <summary>The targets that buckets send events to.</summary>
public static class EventActions
{
    public static readonly AdminContract<NoArguments, TargetList> List = new(
        "events/list", AdminEffect.Reads, NoArguments.Form, EventJson.Default.TargetList,
        "List the event targets, with the number of queued events and any delivery error.")
    { Needs = ["admin:ServerInfo"], Examples = ["events list"] };

    public static readonly AdminContract<TargetChange, EventAnswer> Set = new(
        "events/set", AdminEffect.Changes, EventJson.Default.TargetChange, EventJson.Default.EventAnswer,
        "Add an event target, or replace all its settings. Queued events are kept.")
    {
        Needs = ["admin:ConfigUpdate"],
        UnderLock = LockRule.Allowed,
        AuditName = "SetEventTarget",
        Flags =
        [
            Name with { Field = "target.name" },
            new("--kind KIND", "webhook, nats, kafka or amqp.", "target.kind") { IsRequired = true },
            new("--address URL",
                "http://, nats://, kafka:// or amqp://. With TLS: https://, tls://, kafkas:// or amqps://.", "target.address")
            { IsRequired = true },
            new("--topic NAME", "The NATS subject, Kafka topic or AMQP routing key.", "target.topic"),
            new("--exchange NAME", "The AMQP exchange. Without it, --topic names a queue.", "target.exchange"),
            new("--core-nats", "Publish to NATS without a stream. Only current subscribers get an event.", "target.coreNats"),
            new("--drop-unrouted",
                "Count an event as delivered if the AMQP exchange routes it to no queue.", "target.dropUnrouted"),
            new("--user NAME", "The user name for the target.", "target.user"),
            new("--secret-file FILE",
                "A file with the user's password or, without --user, a token for a webhook or NATS.", "target.secret"),
            new("--auth-scheme NAME",
                "The word before the token in a webhook's Authorization header. Default: Bearer.", "target.authScheme"),
            new("--signing-key-file FILE", "A file with the key that signs webhook requests.", "target.signingKey"),
            new("--mechanism NAME",
                "The Kafka SASL mechanism: plain (the default), scram-sha-256 or scram-sha-512.", "target.mechanism"),
            new("--target-ca FILE", "The CA of the target's certificate (PEM). Default: the system trust store.", "target.ca"),
            new("--account ID",
                "Only buckets of this account may use the target. Repeat it for several accounts. Default: all accounts.",
                "target.accounts"),
            new("--batch N", "The maximum number of events per webhook request. Default: 1.", "target.batch"),
            new("--max-bytes SIZE",
                "The maximum size of the queue. Beyond it, the oldest events are dropped. Default: 4GiB.", "target.maxBytes"),
            new("--max-days N", "Drop events that have been queued for more days than this. Default: 30.", "target.maxDays"),
            new("--skip-test", "Save the target without sending it a test event."),
        ],
        Examples = ["events set --name thumbs --kind webhook --address https://thumbs.example.com/s3 --secret-file token.txt"],
    };

    public static readonly AdminContract<EventRequest, EventAnswer> Remove = new(
        "events/remove", AdminEffect.Changes, EventJson.Default.EventRequest, EventJson.Default.EventAnswer,
        "Remove an event target.")
    {
        Needs = ["admin:ConfigUpdate"],
        UnderLock = LockRule.Allowed,
        AuditName = "RemoveEventTarget",
        Flags = [Name, new("--force", "Remove the target even if buckets use it, and drop its queued events.")],
        Examples = ["events remove --name thumbs"],
    };

    public static readonly AdminContract<EventRequest, EventAnswer> Test = new(
        "events/test", AdminEffect.Changes, EventJson.Default.EventRequest, EventJson.Default.EventAnswer,
        "Send a test event, and report whether the target accepted it.")
    {
        Needs = ["admin:ConfigUpdate"],
        UnderLock = LockRule.Allowed,
        Flags = [Name],
        Examples = ["events test --name thumbs"],
        MayChangeNothing = true,
    };

    public static readonly AdminContract<EventRequest, WaitingEvents> Waiting = new(
        "events/waiting", AdminEffect.Reads, EventJson.Default.EventRequest, EventJson.Default.WaitingEvents,
        "Show the oldest queued events of a target.")
    {
        Needs = ["admin:ConfigUpdate"],
        Flags = [Name, new("--limit N", "How many events to show, up to 1,000.") { Default = 20 }],
        Examples = ["events waiting --name thumbs --limit 50"],
    };

    public static readonly AdminContract<EventRequest, EventAnswer> Resend = new(
        "events/resend", AdminEffect.Changes, EventJson.Default.EventRequest, EventJson.Default.EventAnswer,
        "Send the queued events now, skipping the backoff after a failure.")
    {
        Needs = ["admin:ConfigUpdate"],
        UnderLock = LockRule.Allowed,
        AuditName = "ResendEvents",
        Flags =
        [
            Name,
            new("--since WHEN",
                "Also resend the events that were delivered since this time: an age such as 90m or 2h, or a time such as "
                + "2027-01-31T12:00Z."),
        ],
        Examples = ["events resend --name thumbs --since 2h"],
    };

    public static readonly AdminContract<EventRequest, EventAnswer> Skip = new(
        "events/skip", AdminEffect.Changes, EventJson.Default.EventRequest, EventJson.Default.EventAnswer,
        "Drop the oldest queued events, if the target will never accept them.")
    {
        Needs = ["admin:ConfigUpdate"],
        UnderLock = LockRule.Allowed,
        AuditName = "SkipEvents",
        Flags =
        [
            Name,
            new("--through N", "The number of the last event to drop, as shown by 'events waiting'.") { IsRequired = true },
        ],
        Examples = ["events skip --name thumbs --through 4711"],
    };

    public static readonly AdminContract<EventRequest, EventAnswer> Resume = new(
        "events/resume", AdminEffect.Changes, EventJson.Default.EventRequest, EventJson.Default.EventAnswer,
        "Resume event delivery after a restore, for one target or for all.")
    {
        Needs = ["admin:ConfigUpdate"],
        UnderLock = LockRule.Allowed,
        Flags = [new("--name NAME", "Resume only this target.")],
        Examples = ["events resume"],
    };

    internal static AdminContract[] All => [List, Set, Remove, Test, Waiting, Resend, Skip, Resume];

    private static AdminFlag Name => new("--name NAME", "The name of the target.") { IsRequired = true };
}

/// <summary>The settings of an event target. Responses omit its secrets. A number that is 0 takes its default.</summary>
/// <param name="Kind"><c>webhook</c>, <c>nats</c>, <c>kafka</c> or <c>amqp</c>.</param>
public sealed record EventTarget(string? Name = null, string? Kind = null, string? Address = null)
{
    /// <summary>The NATS subject, Kafka topic or AMQP routing key.</summary>
    public string? Topic { get; init; }

    public string? Exchange { get; init; }

    /// <summary>How to create the AMQP exchange if it is missing. Default: it must exist.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public ExchangeDeclaration? Declare { get; init; }

    /// <summary>True if an event that the AMQP exchange routes to no queue counts as delivered.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool DropUnrouted { get; init; }

    /// <summary>True to publish to NATS without the confirmation of a JetStream stream.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool CoreNats { get; init; }

    /// <summary>The word before the token in a webhook's Authorization header. Default: <c>Bearer</c>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public string? AuthScheme { get; init; }

    public string? User { get; init; }

    /// <summary>The password of the user, or a token if there is no user.</summary>
    public string? Secret { get; init; }

    /// <summary>The HMAC key that signs webhook requests.</summary>
    public string? SigningKey { get; init; }

    /// <summary>The SASL mechanism for Kafka.</summary>
    public string? Mechanism { get; init; }

    /// <summary>PEM certificates of the CAs to trust instead of the system's.</summary>
    public string? Ca { get; init; }

    /// <summary>The accounts whose buckets may use the target. Default: all.</summary>
    public IReadOnlyList<string>? Accounts { get; init; }

    /// <summary>The maximum size of the queue. Beyond it, the oldest events are dropped.</summary>
    public long MaxBytes { get; init; }

    /// <summary>The maximum age of a queued event. Older events are dropped.</summary>
    public int MaxDays { get; init; }

    /// <summary>The maximum number of events in one webhook request.</summary>
    public int Batch { get; init; }

    /// <summary>Omits the secrets, which a record would print.</summary>
    public override string ToString() => $"target {Name}";
}

/// <summary>The attributes of an AMQP exchange.</summary>
/// <param name="Type"><c>direct</c>, <c>fanout</c>, <c>topic</c>, <c>headers</c>, or the type of a plugin.</param>
public sealed record ExchangeDeclaration(string? Type = null, bool Durable = false, bool AutoDelete = false);

/// <summary>Adds a target, or replaces the target with the same name.</summary>
public sealed record TargetChange(EventTarget? Target = null, bool SkipTest = false)
{
    /// <summary>True to test the target by connecting to it, without a test event.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool ConnectOnly { get; init; }

    /// <summary>What MinIO's admin API returns for the target. It is stored in plain text.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyDictionary<string, string>? MinioSettings { get; init; }
}

/// <summary>Selects a target, with options for some actions.</summary>
/// <param name="Name">The name of the target.</param>
/// <param name="Force">For <c>remove</c>: remove the target even if events are queued or buckets use it.</param>
/// <param name="Limit">For <c>waiting</c>: the maximum number of events to return.</param>
/// <param name="Since">For <c>resend</c>: also resend the events that have left the queue since this time.</param>
/// <param name="Through">For <c>skip</c>: the number of the last event to drop.</param>
public sealed record EventRequest(string? Name = null, bool Force = false, int Limit = 100, DateTimeOffset? Since = null, ulong Through = 0);

/// <summary>A one-line description of the result.</summary>
public sealed record EventAnswer(string Message);

/// <summary>All targets, sorted by name.</summary>
public sealed record TargetList(IReadOnlyList<TargetStatus> Targets);

/// <summary>A target and its queue.</summary>
/// <param name="Oldest">The time of the oldest queued event.</param>
/// <param name="Failed">Failed delivery attempts (not events).</param>
/// <param name="LastError">Null if the last attempt succeeded.</param>
public sealed record TargetStatus(
    EventTarget Target, string Arn, ulong Waiting, ulong WaitingBytes, DateTimeOffset? Oldest, ulong Sent, ulong Failed, ulong Dropped, DateTimeOffset? LastSent, string? LastError)
{
    /// <summary>True from a restore until the target is resumed or set.</summary>
    public bool Paused { get; init; }
}

/// <summary>The oldest queued events.</summary>
public sealed record WaitingEvents(IReadOnlyList<WaitingEvent> Events);

/// <summary>A queued event.</summary>
public sealed record WaitingEvent(ulong Number, DateTimeOffset Time, string Name, string Bucket, string Key, string Sequencer);

/// <summary>The JSON form of what the actions for events take and give, made without reflection.</summary>
[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, WriteIndented = true)]
[JsonSerializable(typeof(TargetChange))]
[JsonSerializable(typeof(EventRequest))]
[JsonSerializable(typeof(EventAnswer))]
[JsonSerializable(typeof(TargetList))]
[JsonSerializable(typeof(WaitingEvents))]
public sealed partial class EventJson : JsonSerializerContext;
