using System.Text.Json.Serialization;
using Predastore.Actors.Problems;

namespace Predastore.Http.Admin.Alerts;

/// <summary>The targets that problems are sent to.</summary>
public static class AlertActions
{
    public static readonly AdminContract<NoArguments, AlertTargetList> List = new(
        "alert/list", AdminEffect.Reads, NoArguments.Form, AlertJson.Default.AlertTargetList,
        "List the alert targets, with any delivery error.")
    { Needs = ["admin:ServerInfo"], Examples = ["alert list"] };

    public static readonly AdminContract<AlertTargetChange, AlertResult> Add = new(
        "alert/add", AdminEffect.Changes, AlertJson.Default.AlertTargetChange, AlertJson.Default.AlertResult,
        "Send problems, and their end, to a chat, a webhook, mail or an event target. It replaces a target of the same name.")
    {
        Needs = ["admin:ConfigUpdate"],
        UnderLock = LockRule.Allowed,
        AuditName = "AddAlertTarget",
        Flags =
        [
            Name with { Field = "target.name" },
            new("--kind KIND",
                "chat (Slack's format), webhook (plain JSON), mail, events (an event target), or heartbeat (a URL that is "
                + "requested every minute while the store works).", "target.kind") { IsRequired = true },
            new("--address URL", "http:// or https://, or for mail smtp:// or smtps://.", "target.address"),
            new("--address-file FILE", "A file with that URL, which keeps it out of the shell's history.", "addressFromFile"),
            new("--to ADDRESS", "A recipient of the mail. Repeat it for several.", "target.to"),
            new("--from ADDRESS", "The sender of the mail. Default: the first recipient.", "target.from"),
            new("--event-target NAME", "For the kind events: the name of the event target.", "target.eventTarget"),
            new("--severity SEVERITY", "Send only problems of this severity or a worse one. Default: all.", "target.severity")
            { Choices = Severity.Words },
            new("--user NAME", "The user name for the mail server or the webhook.", "target.user"),
            new("--secret-file FILE", "A file with the user's password or, without --user, a token.", "target.secret"),
            new("--signing-key-file FILE", "A file with the key that signs webhook requests.", "target.signingKey"),
            new("--target-ca FILE", "The CA of the target's certificate (PEM). Default: the system trust store.", "target.ca"),
            new("--skip-test", "Save the target without sending it a test message."),
        ],
        Examples =
        [
            "alert add --name chat --kind chat --address-file slack-url.txt",
            "alert add --name ops --kind mail --address smtp://mail.example.com:587 --user s3 --secret-file pw "
                + "--to ops@example.com",
        ],
    };

    public static readonly AdminContract<AlertTargetName, AlertResult> Remove = new(
        "alert/remove", AdminEffect.Changes, AlertJson.Default.AlertTargetName, AlertJson.Default.AlertResult,
        "Remove an alert target. It gets a last message, which says who removed it.")
    {
        Needs = ["admin:ConfigUpdate"],
        UnderLock = LockRule.Allowed,
        AuditName = "RemoveAlertTarget",
        Flags = [Name],
        Examples = ["alert remove --name ops"],
    };

    public static readonly AdminContract<AlertTargetName, AlertResult> Test = new(
        "alert/test", AdminEffect.Changes, AlertJson.Default.AlertTargetName, AlertJson.Default.AlertResult,
        "Send a test message, and report whether the target accepted it.")
    {
        Needs = ["admin:ConfigUpdate"],
        UnderLock = LockRule.Allowed,
        MayChangeNothing = true,
        Flags = [Name],
        Examples = ["alert test --name ops"],
    };

    internal static AdminContract[] All => [List, Add, Remove, Test];

    private static AdminFlag Name => new("--name NAME", "The name of the target.") { IsRequired = true };
}

/// <summary>The settings of an alert target. Responses omit its secrets, and the path and query of its URL.</summary>
/// <param name="Kind"><c>chat</c>, <c>webhook</c>, <c>mail</c>, <c>events</c> or <c>heartbeat</c>.</param>
/// <param name="Address">Its URL; null for the kind <c>events</c>.</param>
public sealed record AlertTarget(string? Name = null, string? Kind = null, string? Address = null)
{
    /// <summary>The recipients of a mail.</summary>
    public IReadOnlyList<string>? To { get; init; }

    /// <summary>The sender of a mail. Default: the first recipient.</summary>
    public string? From { get; init; }

    /// <summary>The name of an event target.</summary>
    public string? EventTarget { get; init; }

    /// <summary>The mildest severity that it gets. Default: <c>notice</c>.</summary>
    public string? Severity { get; init; }

    public string? User { get; init; }

    /// <summary>The password of the user, or a token if there is no user.</summary>
    public string? Secret { get; init; }

    /// <summary>The HMAC key that signs webhook requests.</summary>
    public string? SigningKey { get; init; }

    /// <summary>PEM certificates of the CAs to trust instead of the system's.</summary>
    public string? Ca { get; init; }

    /// <summary>Omits the secrets, which a record would print.</summary>
    public override string ToString() => $"alert target {Name}";
}

/// <summary>Adds a target, or replaces the target with the same name.</summary>
/// <param name="AddressFromFile">Takes the place of the target's address, for the flag that reads a file.</param>
public sealed record AlertTargetChange(AlertTarget? Target = null, bool SkipTest = false, string? AddressFromFile = null)
{
    /// <summary>Omits the address, which a record would print.</summary>
    public override string ToString() => $"{Target}";
}

/// <summary>Selects an alert target.</summary>
public sealed record AlertTargetName(string? Name = null);

/// <summary>A one-line description of the result.</summary>
public sealed record AlertResult(string Message);

/// <summary>All alert targets, sorted by name.</summary>
public sealed record AlertTargetList(IReadOnlyList<AlertTargetStatus> Targets);

/// <summary>An alert target and its deliveries.</summary>
/// <param name="LastSent">When it last accepted a message about a problem; null if it has not within 30 days.</param>
/// <param name="LastError">Null unless messages for it fail now.</param>
public sealed record AlertTargetStatus(AlertTarget Target, DateTimeOffset? LastSent, string? LastError);

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, WriteIndented = true)]
[JsonSerializable(typeof(AlertTargetChange))]
[JsonSerializable(typeof(AlertTargetName))]
[JsonSerializable(typeof(AlertResult))]
[JsonSerializable(typeof(AlertTargetList))]
public sealed partial class AlertJson : JsonSerializerContext;
