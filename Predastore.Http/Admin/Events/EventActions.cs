using System.Text.Json.Serialization;

namespace Predastore.Http.Admin.Events;

/// <summary>The targets that buckets send events to.</summary>
public static class EventActions
{
    public static readonly AdminContract<NoArguments, TargetList> List = new(
        "events/list", AdminEffect.Reads, NoArguments.Form, EventJson.Default.TargetList,
        "List the event targets, with the number of queued events and any delivery error.");

    public static readonly AdminContract<TargetChange, EventAnswer> Set = new(
        "events/set", AdminEffect.Changes, EventJson.Default.TargetChange, EventJson.Default.EventAnswer,
        "Add an event target, or replace all its settings. Queued events are kept.");

    public static readonly AdminContract<EventRequest, EventAnswer> Remove = new(
        "events/remove", AdminEffect.Changes, EventJson.Default.EventRequest, EventJson.Default.EventAnswer,
        "Remove an event target.");

    public static readonly AdminContract<EventRequest, EventAnswer> Test = new(
        "events/test", AdminEffect.Changes, EventJson.Default.EventRequest, EventJson.Default.EventAnswer,
        "Send a test event, and report whether the target accepted it.");

    public static readonly AdminContract<EventRequest, WaitingEvents> Waiting = new(
        "events/waiting", AdminEffect.Reads, EventJson.Default.EventRequest, EventJson.Default.WaitingEvents,
        "Show the oldest queued events of a target.");

    public static readonly AdminContract<EventRequest, EventAnswer> Resend = new(
        "events/resend", AdminEffect.Changes, EventJson.Default.EventRequest, EventJson.Default.EventAnswer,
        "Send the queued events now, skipping the backoff after a failure.");

    public static readonly AdminContract<EventRequest, EventAnswer> Skip = new(
        "events/skip", AdminEffect.Changes, EventJson.Default.EventRequest, EventJson.Default.EventAnswer,
        "Drop the oldest queued events, if the target will never accept them.");

    public static readonly AdminContract<EventRequest, EventAnswer> Resume = new(
        "events/resume", AdminEffect.Changes, EventJson.Default.EventRequest, EventJson.Default.EventAnswer,
        "Resume event delivery after a restore, for one target or for all.");
}

/// <summary>A target of events, as an operator describes it. Answers leave its secrets out. A number that is 0 has its default.</summary>
/// <param name="Kind"><c>webhook</c>, <c>nats</c>, <c>kafka</c> or <c>amqp</c>.</param>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
public sealed record EventTarget(string? Name = null, string? Kind = null, string? Address = null)
{
    /// <summary>The subject of NATS, the topic of Kafka, or the routing key of AMQP.</summary>
    public string? Topic { get; init; }

    public string? Exchange { get; init; }

    public string? User { get; init; }

    /// <summary>The password of the user, or a token if there is no user.</summary>
    public string? Secret { get; init; }

    /// <summary>Signs the requests of a webhook.</summary>
    public string? SigningKey { get; init; }

    /// <summary>How Kafka checks the password.</summary>
    public string? Mechanism { get; init; }

    /// <summary>PEM of the authorities to trust, instead of those of the system.</summary>
    public string? Ca { get; init; }

    /// <summary>Whose buckets may use it. Without any, all may.</summary>
    public IReadOnlyList<string>? Accounts { get; init; }

    /// <summary>If more bytes wait, the oldest events are dropped.</summary>
    public long MaxBytes { get; init; }

    /// <summary>An event that waits longer is dropped.</summary>
    public int MaxDays { get; init; }

    /// <summary>The most events in one request of a webhook.</summary>
    public int Batch { get; init; }

    /// <summary>Names no secret: records print all members.</summary>
    public override string ToString() => $"target {Name}";
}

/// <summary>Adds a target, or replaces the one of its name.</summary>
public sealed record TargetChange(EventTarget? Target = null, bool SkipTest = false);

/// <summary>Names a target, and what to do with it.</summary>
/// <param name="Name">Of the target.</param>
/// <param name="Force">For <c>remove</c>: also if events wait or buckets use it.</param>
/// <param name="Limit">For <c>waiting</c>.</param>
/// <param name="Since">For <c>resend</c>: also the events that were done with since then.</param>
/// <param name="Through">For <c>skip</c>: the number of the last event to drop.</param>
public sealed record EventRequest(string? Name = null, bool Force = false, int Limit = 100, DateTimeOffset? Since = null, ulong Through = 0);

/// <summary>What was done, in a line for the operator.</summary>
public sealed record EventAnswer(string Message);

/// <summary>All targets, by name.</summary>
public sealed record TargetList(IReadOnlyList<TargetStatus> Targets);

/// <summary>A target and its outbox.</summary>
/// <param name="Oldest">Time of the oldest waiting event.</param>
/// <param name="Failed">Attempts, not events.</param>
/// <param name="LastError">Null if the last attempt succeeded.</param>
public sealed record TargetStatus(
    EventTarget Target, string Arn, ulong Waiting, ulong WaitingBytes, DateTimeOffset? Oldest, ulong Sent, ulong Failed, ulong Dropped, DateTimeOffset? LastSent, string? LastError)
{
    /// <summary>True from a restore until the target is resumed or set.</summary>
    public bool Paused { get; init; }
}

/// <summary>The oldest events that wait.</summary>
public sealed record WaitingEvents(IReadOnlyList<WaitingEvent> Events);

/// <summary>An event that waits.</summary>
public sealed record WaitingEvent(ulong Number, DateTimeOffset Time, string Name, string Bucket, string Key, string Sequencer);

/// <summary>The JSON form of what the actions for events take and give, made without reflection.</summary>
[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, WriteIndented = true)]
[JsonSerializable(typeof(TargetChange))]
[JsonSerializable(typeof(EventRequest))]
[JsonSerializable(typeof(EventAnswer))]
[JsonSerializable(typeof(TargetList))]
[JsonSerializable(typeof(WaitingEvents))]
public sealed partial class EventJson : JsonSerializerContext;
