using System.Diagnostics;
using System.Text.Json.Nodes;
using Predastore.Cluster.Tests.Chaos;
using Predastore.Cluster.Tests.Harness;
using Predastore.Http.Admin.Problems;
using Predastore.Testing;
using Xunit.Abstractions;

namespace Predastore.Cluster.Tests.Alerts;

/// <summary>An operator who has a webhook and mail, and accounts for every message.</summary>
internal sealed class Pager(ServerHosts hosts, AlertHook hook, MailBox mail, ITestOutputHelper output) : IDisposable
{
    /// <summary>Only the long tests wait for the real delay.</summary>
    public static readonly string Hocon = ChaosOptions.IsLong ? "" : "predastore.alert-delay = 12s";

    private static readonly TimeSpan Goal = TimeSpan.FromMinutes(2);

    // The test message is the first.
    private int _read = 1;

    private JsonNode[] Messages => [.. hook.Of("POST /alerts").OfType<JsonNode>()];

    public static async Task<Pager> ConnectAsync(ServerHosts hosts, ITestOutputHelper output)
    {
        // Nodes in a network namespace reach only this address.
        string address = hosts.Network.Host(254);
        (AlertHook hook, MailBox mail) = (await AlertHook.StartAsync(address), new MailBox(address));
        Pager pager = hosts.Keep(new Pager(hosts, hook, mail, output));
        await mail.StartAsync();
        await hosts.Admin.AdminAsync("alert", "add", "--name", "hook", "--kind", "webhook", "--address", $"{hook.Url}/alerts");
        await hosts.Admin.AdminAsync(
            ["alert", "add", "--name", "mail", "--to", "ops@example.com", .. mail.Server, .. mail.Login, .. mail.Trust]);
        return pager;
    }

    /// <summary>Waits until a host detects a problem, and then for the one message about it. Returns its text.</summary>
    public async Task<string> StartedAsync(string code, string subject, int host = 1)
    {
        await hosts.StatusAsync(host, status => status.Problems!.Any(one => one.Code == code));
        long detected = Stopwatch.GetTimestamp();
        string text = await NextAsync("started", code);
        TimeSpan took = Stopwatch.GetElapsedTime(detected);
        new ChaosOptions().Say(output, $"{code} was reported {took.TotalSeconds:0} s after its detection:\n{text}");
        Assert.InRange(took, TimeSpan.Zero, Goal);
        Assert.Contains(subject, text);
        return text;
    }

    /// <summary>Waits for the message about its end, and until no other message can follow.</summary>
    public async Task EndedAsync(string code)
    {
        await NextAsync("ended", code);
        await RequireQuietAsync();
    }

    public async Task RequireQuietAsync()
    {
        await Poll.UntilAsync(
            async () => (await hosts.Admin.CallAsync(ProblemActions.History, new(All: true)))
                .Problems.All(one => one.Ended is not null),
            ServerHosts.Limit, () => $"the end of all problems{hosts.Tails}", TimeSpan.FromSeconds(1));
        Assert.True(Messages.Length == _read, $"more messages: {string.Join('\n', Messages.Skip(_read))}");
        Assert.Equal(_read, (await mail.ReadAsync()).Length);
    }

    /// <summary>Runs the command that a message names as the next one.</summary>
    public Task<CommandResult> FollowAsync(string text, params string[] more)
    {
        string command = text.Split('\n').First(line => line.StartsWith("Next command: s3d ", StringComparison.Ordinal));
        return hosts.Admin.TryAsync([.. command.Split(' ').Skip(3), .. more, .. hosts.Admin.Target]);
    }

    public void Dispose() => Task.WaitAll([mail.DisposeAsync().AsTask(), hook.DisposeAsync().AsTask()], ServerHosts.Limit);

    private async Task<string> NextAsync(string change, string code)
    {
        await hosts.UntilAsync(() => Messages.Length > _read, $"the message that {code} has {change}");
        JsonNode message = Messages[_read++];
        Assert.True(
            message["problems"]!.AsArray().All(one => ((string)one!["event"]!, (string)one["code"]!) == (change, code)),
                $"{message}");
        await Wait.UntilAsync(async () => (await mail.ReadAsync()).Length >= _read, ServerHosts.Limit, "the same by mail");
        JsonNode letter = (await mail.ReadAsync())[_read - 1];
        Assert.Contains((string)message["title"]!, (string)letter["Subject"]!);
        string text = (string)message["text"]!;
        Assert.Equal(text, ((string)letter["Text"]!).ReplaceLineEndings("\n").TrimEnd());
        return text;
    }
}
