using System.Text;
using System.Text.Json.Nodes;
using Predastore.Cluster.Tests.Harness;
using Predastore.Http.Admin.Alerts;
using Predastore.Http.Admin.Problems;
using Xunit.Abstractions;

namespace Predastore.Cluster.Tests.Alerts;

/// <summary>The kinds of alert targets, their secrets, and acknowledgements, with real nodes.</summary>
public sealed class AlertTargetSpecs(ITestOutputHelper output)
{
    private const string SecretPath = "/services/T0/the-secret-of-the-chat";

    [SkippableFact]
    public Task Mail_should_never_send_a_password_without_tls_and_reach_the_recipients_that_exist()
        => ServerHosts.RunAsync(ClusterShape.One, output, async hosts =>
        {
            await using var mail = new MailBox(hosts.Network.Host(254));
            await mail.StartAsync(tls: null);
            Assert.Contains("STARTTLS", await RefusalAsync([.. mail.Server, .. mail.Login]));
            await AddAsync(mail.Server);
            await mail.KillAsync();

            await mail.StartAsync("--smtp-require-tls");
            Assert.Contains("--target-ca", await RefusalAsync([.. mail.Server, .. mail.Login]));
            string[] right = [.. mail.Server, .. mail.Login, .. mail.Trust];
            Assert.Contains("recipient gone@example.org", await RefusalAsync([.. right, "--to", "gone@example.org"]));
            Assert.Equal(["Test message", "Test message"], await TitlesAsync());
            await File.WriteAllTextAsync(mail.PasswordFile, "wrong");
            Assert.Contains("535", await RefusalAsync(right));

            Task<CommandResult> AddAsync(string[] flags)
                => hosts.Admin.TryAdminAsync(["alert", "add", "--name", "ops", "--to", "ops@example.com", .. flags]);

            async Task<string> RefusalAsync(string[] flags)
            {
                CommandResult result = await AddAsync(flags);
                Assert.NotEqual(0, result.ExitCode);
                return result.Error;
            }

            async Task<string[]> TitlesAsync() => [.. (await mail.ReadAsync()).Select(one => $"{one["Subject"]}".Split("] ")[1])];
        });

    [Fact]
    public Task Recipient_should_be_told_when_its_event_target_is_pointed_elsewhere()
        => ServerHosts.RunAsync(ClusterShape.One, output, async hosts =>
        {
            await using AlertHook hook = await AlertHook.StartAsync(hosts.Network.Host(254));
            await SetAsync("/bus?token=1");
            await hosts.Admin.AdminAsync(
                "alert", "add", "--name", "ops", "--kind", "events", "--event-target", "bus", "--skip-test");

            await SetAsync("/bus?token=1", "--batch", "5");
            await SetAsync("/bus?token=2");
            await SetAsync("/elsewhere");

            Assert.Contains("The event target bus was changed by", Assert.Single(Notices("/bus?token=1")));
            Assert.Single(Notices("/bus?token=2"));
            Assert.Empty(Notices("/elsewhere"));

            Task SetAsync(string path, params string[] more) => hosts.Admin.AdminAsync(
                ["events", "set", "--name", "bus", "--kind", "webhook", "--address", hook.Url + path, "--skip-test", .. more]);

            IEnumerable<string> Notices(string path) => hook.Of($"POST {path}")
                .Where(one => (string?)one!["title"] == "An alert target was changed").Select(one => (string)one!["text"]!);
        });

    [Fact]
    public Task Targets_should_keep_their_secrets_through_a_key_rotation_and_outlast_their_own_failure()
        => ServerHosts.RunAsync(ClusterShape.Three with { Hocon = Pager.Hocon, LogLevel = "Debug" }, output, async hosts =>
        {
            await using AlertHook hook = await AlertHook.StartAsync(hosts.Network.Host(254));
            Administrator admin = hosts.Admin;
            await admin.AdminAsync("events", "set", "--name", "bus", "--kind", "webhook", "--address", $"{hook.Url}/bus");
            await admin.AdminAsync("alert", "add", "--name", "chat", "--kind", "chat", "--address", hook.Url + SecretPath);
            await admin.AdminAsync("alert", "add", "--name", "bus", "--kind", "events", "--event-target", "bus", "--skip-test");
            await admin.AdminAsync(
                "alert", "add", "--name", "alive", "--kind", "heartbeat", "--address", $"{hook.Url}/ping?up=1");
            Assert.Contains(
                "Remove the alert target bus", (await admin.TryAdminAsync("events", "remove", "--name", "bus")).Error);
            await hosts.AdminAsync(
                1, "master-key", "rotate", "--save-to", hosts.PathOf("new.key"), "--data-dir", hosts.Files.Drive(1));
            await hosts.ConfirmKeyAsync();

            hook.FailingPath = SecretPath;
            await hosts.KillAsync(3);
            await hosts.UntilAsync(() => Events("POST /bus") is ["started"], "the alert through the event target");
            await Wait.UntilAsync(
                async () => (await admin.TryAdminAsync("alert", "list")).Output.Contains("503"), ServerHosts.Limit, "the error");
            await admin.AdminAsync("problem", "acknowledge", "--code", "alerts-fail", "--for", "1h");
            Assert.NotNull((await hosts.StatusAsync(2)).Problems!.Single(one => one.Code == "alerts-fail").AcknowledgedUntil);
            await hosts.StartAllAsync();
            await hosts.UntilAsync(() => Events("POST /bus") is ["started", "ended"], "its end");
            hook.FailingPath = null;
            await hosts.UntilAsync(() => Chat().Length == 2, "the message that the chat has missed");
            Assert.StartsWith("Resolved: A host does not respond\n```\n", Chat()[1]);
            Assert.True(hook.Of("GET /ping?up=1").Length > 1);
            PastProblem past =
                Assert.Single((await admin.CallAsync(ProblemActions.History, new())).Problems, one => one.Ended is not null);
            Assert.Equal(("host-offline", hosts.Address(3)), (past.Problem.Code, past.Problem.Subject));

            AlertTargetList listed = await admin.CallAsync(AlertActions.List, new());
            Assert.Equal(hook.Url, listed.Targets.Single(one => one.Target.Name == "chat").Target.Address);
            string audit = await admin.AdminAsync("audit");
            Assert.Contains("AddAlertTarget", audit);
            Assert.DoesNotContain("the-secret", audit);
            await admin.AdminAsync("alert", "remove", "--name", "chat");
            Assert.Contains("was removed by", Chat()[2]);
            hook.FailingPath = "/bus";
            Assert.Contains("recipients were not told", await admin.AdminAsync("alert", "remove", "--name", "bus"));
            await hosts.KillAllAsync();
            Assert.DoesNotContain(
                Directory.GetFiles(hosts.PathOf(""), "*", SearchOption.AllDirectories),
                file => File.ReadAllBytes(file).AsSpan().IndexOf(Encoding.ASCII.GetBytes("the-secret-of-the-chat")) >= 0);

            string[] Chat() => [.. hook.Of($"POST {SecretPath}").Select(one => (string)one!["text"]!)];

            string[] Events(string request)
                => [.. hook.Of(request).SelectMany(one => one!["problems"] as JsonArray ?? [])
                    .Select(one => (string)one!["event"]!)];
        });
}
