using System.Collections.Concurrent;
using System.Diagnostics;
using System.Text.Json.Nodes;
using Predastore.Actors.Alerts;
using Predastore.Actors.Metadata;
using Predastore.Host.Files;
using Predastore.Host.Plans;
using Predastore.Host.Tests.Deployment;

namespace Predastore.Host.Tests.Alerts;

/// <summary>A single server that cannot start.</summary>
public sealed class LastAlertSpecs : IDisposable
{
    private const string Failing = "server @/d --audit-log @/none/audit.log";

    private readonly ServerRunner _server = new();
    private readonly ConcurrentQueue<JsonNode> _messages = [];
    private int _status = 200;

    public void Dispose() => _server.Dispose();

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Restarts_should_send_one_message_once_the_target_accepts_it(bool isWritable)
    {
        await using SmallServer hook = await StartHookAsync();
        string log = await PrepareAsync(hook);
        if (!isWritable)
            Directory.CreateDirectory($"{log}.{Environment.ProcessId}.tmp");

        _status = 503;
        Assert.Null(await _server.RunAsync(Failing));
        Assert.Contains("the alert target ops was not told", _server.Error);
        _status = 200;
        _messages.Clear();
        for (int restart = 0; restart < 3; restart++)
            Assert.Null(await _server.RunAsync(Failing));

        JsonNode problem = Assert.Single(_messages)["problems"]![0]!;
        Assert.Equal(("server-stopped", "down"), ((string?)problem["code"], (string?)problem["severity"]));
        Assert.Contains("does not exist", (string?)problem["message"]);
        Assert.Matches(@"\As3d: the log directory[^\n]+\n\z", _server.Error);
    }

    [Fact]
    public async Task Second_process_should_send_nothing_while_the_first_has_the_store()
    {
        await using SmallServer hook = await StartHookAsync();
        await PrepareAsync(hook);
        string disk = Directory.CreateDirectory(_server.Temp["d/_predastore/disk"]).FullName;

        // The locks of one process do not exclude each other.
        const string Hold =
            "import fcntl, sys; fcntl.lockf(f := open(sys.argv[1], 'w'), fcntl.LOCK_EX); print(flush=True); input()";
        using Process first = Process.Start(new ProcessStartInfo("python3", ["-c", Hold, $"{disk}/{FolderLocks.FileName}"])
        { RedirectStandardInput = true, RedirectStandardOutput = true })!;
        Assert.Equal("", await first.StandardOutput.ReadLineAsync().WaitAsync(TimeSpan.FromSeconds(30)));

        Assert.Null(await _server.RunAsync(Failing));
        await first.StandardInput.WriteLineAsync();

        Assert.Empty(_messages);
    }

    private Task<SmallServer> StartHookAsync() => SmallServer.StartAsync((http, body) =>
    {
        _messages.Enqueue(JsonNode.Parse(body)!);
        http.Response.StatusCode = _status;
        return Task.CompletedTask;
    });

    private async Task<string> PrepareAsync(SmallServer hook)
    {
        NodePlan node = await _server.StartAsync("server @/d");
        var target = new AlertTargetRow
        {
            Kind = AlertKind.AlertWebhook,
            Severity = "critical",
            Connection = new() { Name = "ops", Kind = TargetKind.Webhook, Address = hook.Url },
        };
        string log = Path.Combine(node.Self.Folder, "problems");
        await File.WriteAllBytesAsync(log, ProblemLogFormat.Write(new ProblemLog { Targets = new() { Targets = { target } } }));
        return log;
    }
}
