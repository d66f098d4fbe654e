using System.Collections.Concurrent;
using System.Text;
using System.Text.Json.Nodes;
using Microsoft.Extensions.Logging.Abstractions;
using Predastore.Actors.Client;
using Predastore.Actors.Events;
using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Events;
using Predastore.Http.Tests.Admin;
using Predastore.Http.Tests.Wire;

namespace Predastore.Http.Tests.Events;

/// <summary>A door with the bucket <c>photos</c> and the target <c>hook</c>, whose messages end in a list.</summary>
public abstract class EventDoor : IAsyncLifetime
{
    protected static readonly EventTarget Hook = new("hook", "webhook", "http://127.0.0.1/events");

    protected WireDoor Door { get; private set; } = null!;

    protected IEnumerable<AdminAction> Admin => new EventAdmin(Door.Gate, Open).Actions();

    /// <summary>Runs before a target takes a message. It may throw, or never end.</summary>
    protected Func<TargetRow, EventMessage, Task> Before { get; set; } = (_, _) => Task.CompletedTask;

    protected ConcurrentQueue<JsonNode> Messages { get; } = new();

    protected JsonNode[] Records => [.. Messages.SelectMany(message => message[nameof(Records)]?.AsArray() ?? []).OfType<JsonNode>()];

    protected string[] Keys => [.. Records.Select(record => $"{record["s3"]!["object"]!["key"]}")];

    private SinkOpener Open => (target, _) => Task.FromResult<IEventSink>(new Sink(this, target));

    public async Task InitializeAsync()
    {
        Door = await WireDoor.StartAsync();
        await OkAsync(Call("PUT", ""));
        await SetAsync(Hook);
    }

    public async Task DisposeAsync() => await Door.DisposeAsync();

    protected static string Rule(string target = "hook", string more = "")
        => $"<QueueConfiguration><Queue>arn:aws:sqs:::{target}</Queue><Event>s3:ObjectCreated:*</Event>{more}</QueueConfiguration>";

    protected static Task<RawAnswer> OkAsync(S3Call call) => call.DoneAsync();

    protected Task SetAsync(EventTarget target) => Admin.AskAsync(EventActions.Set, new TargetChange(target, SkipTest: true));

    protected S3Call Call(string method, string key, string body = "", params string[] query) => Door.Call(method, "/photos/" + key, Encoding.UTF8.GetBytes(body)) with { Query = query };

    protected S3Call Configure(string rules) => Call("PUT", "", $"<NotificationConfiguration>{rules}</NotificationConfiguration>", "notification");

    /// <summary>Runs a dispatcher, as a new leader does, until the outbox of <c>hook</c> is empty or is as wanted.</summary>
    protected async Task DispatchAsync(Func<OutboxRow, bool>? until = null)
    {
        using var stop = new CancellationTokenSource();
        var rows = new Rows(Door.Store);
        Task running = new EventDispatcher(rows, Open, TimeProvider.System, NullLogger.Instance).RunAsync(stop.Token);
        until ??= outbox => outbox.WaitingCount == 0;
        try
        {
            await Waiting.UntilAsync(() => until(rows.Ask(new Query { ListEvents = new ListEvents { Target = "hook" } }).Outboxes[0].Outbox), "the outbox");
        }
        finally
        {
            await stop.CancelAsync();
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => running);
        }
    }

    private sealed class Rows(IObjectStore store) : ILeaderRows
    {
        public event Action OutboxChanged
        {
            add { }
            remove { }
        }

        public QueryResult Ask(Query query) => store.QueryAsync(query, default).Result;

        public Task<CommandResult> ProposeAsync(Command command, CancellationToken cancel) => store.ExecuteAsync(command, cancel);
    }

    private sealed class Sink(EventDoor door, TargetRow target) : IEventSink
    {
        public int MessagesMax => 8;

        public async Task SendAsync(EventMessage message, CancellationToken cancel)
        {
            await door.Before(target, message);
            door.Messages.Enqueue(JsonNode.Parse(message.Body)!);
        }

        public ValueTask DisposeAsync() => ValueTask.CompletedTask;
    }
}
