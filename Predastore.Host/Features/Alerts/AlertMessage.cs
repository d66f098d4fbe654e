using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using Predastore.Actors.Alerts;
using Predastore.Actors.Problems;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Problems;
using Predastore.Shards;

namespace Predastore.Host.Features.Alerts;

/// <summary>One alert, as a webhook and an event target get it. Chats and mail get its text.</summary>
/// <param name="Id">The same when a message is repeated because its delivery was not confirmed.</param>
/// <param name="Cluster">The name of the cluster.</param>
/// <param name="ClusterId">Null before the cluster has formed.</param>
/// <param name="Sender">The host that sends it.</param>
/// <param name="Health">Of the cluster, as that host sees it.</param>
/// <param name="Title">It holds no names.</param>
/// <param name="Problems">Empty in a test message.</param>
internal sealed record AlertMessage(
    string Id, string Cluster, string? ClusterId, string Sender, string Health, string Title,
    IReadOnlyList<AlertedProblem> Problems)
{
    [JsonPropertyOrder(-1)]
    public string Type { get; } = "predastore.alert";

    /// <summary>All of it, for people.</summary>
    public string Text { get; init; } = "";

    public static AlertMessage Of(ClusterStatus status, string target, IReadOnlyList<AlertItem> items)
        => Heading(status).With(target, items, status.Problems ?? []);

    /// <summary>A message of the same sender about some items.</summary>
    /// <param name="target">Gets it.</param>
    /// <param name="items">What it is told.</param>
    /// <param name="all">The problems among which their effects are.</param>
    public AlertMessage With(string target, IReadOnlyList<AlertItem> items, IReadOnlyList<Problem> all)
    {
        IEnumerable<string> parts = items.Select(item => string.Create(
            CultureInfo.InvariantCulture, $"{item.Episode.Id} {item.Reason} {item.Episode.SentTo(target)?.Count}"));
        string id =
            Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes($"{target} {string.Join(',', parts)}")))[..32];
        AlertedProblem[] problems = [.. items.Select(item => AlertedProblem.Of(item, all))];
        AlertMessage message = this with { Id = id, Title = AlertText.Title(problems), Problems = problems };
        return message with { Text = AlertText.Body(message) };
    }

    /// <summary>A message that is about no problem.</summary>
    public static AlertMessage Notice(ClusterStatus status, string title, string text)
    {
        AlertMessage message = Heading(status) with { Id = Guid.NewGuid().ToString("N"), Title = title };
        return message with { Text = AlertText.Body(message, text) };
    }

    public byte[] ToJson() => JsonSerializer.SerializeToUtf8Bytes(this, AlertMessageJson.Default.AlertMessage);

    public byte[] ToChatJson()
        => JsonSerializer.SerializeToUtf8Bytes(new ChatMessage(AlertText.Chat(this)), AlertMessageJson.Default.ChatMessage);

    private static AlertMessage Heading(ClusterStatus status)
        => new("", status.Cluster, status.ClusterId, status.NameOfNode(status.AnsweredBy), status.Health, "", []);
}

/// <summary>A problem in an alert.</summary>
/// <param name="Event"><c>started</c>, <c>worsened</c>, <c>reminder</c> or <c>ended</c>.</param>
/// <param name="Effects">The messages of the problems that it causes.</param>
internal sealed record AlertedProblem(
    string Event, string Code, string Severity, string Subject, string Message, string Advice, string Command,
    DateTimeOffset Since, DateTimeOffset? Ended, IReadOnlyList<string> Effects)
{
    public static AlertedProblem Of(AlertItem item, IReadOnlyList<Problem> all)
    {
        (Problem problem, Episode episode) = (item.Problem, item.Episode);
        return new(
            item.Reason.ToString().ToLowerInvariant(), problem.Code, problem.Severity, problem.Subject, problem.Message,
            problem.Advice, problem.Command, TimeText.Clamp(episode.SinceMs),
            episode.IsOpen ? null : TimeText.Clamp(episode.EndedMs),
            episode.IsOpen ? [.. ProblemList.EffectsOf(problem, all).Select(effect => effect.Message)] : []);
    }
}

/// <summary>The only field that all chats with Slack's format accept.</summary>
internal sealed record ChatMessage(string Text);

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase)]
[JsonSerializable(typeof(AlertMessage))]
[JsonSerializable(typeof(ChatMessage))]
internal sealed partial class AlertMessageJson : JsonSerializerContext;
