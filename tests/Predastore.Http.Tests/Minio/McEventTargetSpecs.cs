using System.Text;
using CsCheck;
using Predastore.Actors.Metadata;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Events;
using Predastore.Http.Admin.Users;
using Predastore.Http.Iam;
using Predastore.Http.Minio.Mc;
using Predastore.Http.Protocol;
using Predastore.Http.Tests.Events;
using Predastore.Http.Tests.Wire;
using Predastore.Testing;

namespace Predastore.Http.Tests.Minio;

/// <summary><c>mc admin config</c>, with targets whose messages end in a list.</summary>
[Trait("Tier", "Full")]
public sealed class McEventTargetSpecs : EventDoor
{
    private const string Set = "PUT set-config-kv", Get = "GET get-config-kv", Reset = "DELETE del-config-kv";
    private const string Import = "PUT config";
    private const string Webhook = "notify_webhook:hook endpoint=http://127.0.0.1/new";

    [Theory]
    [InlineData("notify_webhook:a endpoint=http://127.0.0.1/?k=1", " auth_token=Basic dTpwQHc=", "", "http://127.0.0.1/")]
    [InlineData("notify_nats:a address=127.0.0.1 subject=t username=u", " password=p@w", " tls=on", "tls://127.0.0.1")]
    [InlineData("notify_kafka:a brokers=127.0.0.1 topic=t sasl_username=u", " sasl_password=p@w",
        " sasl_mechanism=sha512 tls_skip_verify=off", "kafka://127.0.0.1")]
    [InlineData("notify_amqp:a url=amqp://", "u:p%40w@", "127.0.0.1/v routing_key=t comment=\"a b\"", "amqp://127.0.0.1/v")]
    public async Task Target_should_read_back_without_its_secret(string before, string secret, string after, string address)
    {
        await RunAsync(Set, before + secret + after);

        Assert.Equal($"{before}{after}\n", await RunAsync(Get, before.Split(' ')[0]));
        TargetRow row = await RowAsync("a");
        Assert.Equal((address, "u", "p@w"), (row.Address, row.User, SecretsOf(row).Secret));
        Assert.DoesNotContain("k=1", row.MinioSettings.ToString(), StringComparison.Ordinal);

        await RunAsync(Set, $"{before.Split(' ')[0]} queue_limit=5");
        TargetRow changed = await RowAsync("a");
        Assert.Equal(SecretsOf(row), SecretsOf(changed));
        Assert.Equal(new TargetRow(row) { Secrets = changed.Secrets, MinioSettings = { ["queue_limit"] = "5" } }, changed);
        Assert.Empty(Messages);
    }

    [Theory]
    [InlineData("endpoint=http://127.0.0.2/b", "Token", "abc")]
    [InlineData("auth_token=def", "", "def")]
    [InlineData("auth_token=", "", "")]
    [InlineData("endpoint=http://u:p@127.0.0.2/b", "", "p")]
    [InlineData("endpoint=http://key@127.0.0.2/b", "Basic", "a2V5Og==")]
    public async Task Change_should_keep_the_token_unless_it_names_another(string change, string scheme, string secret)
    {
        await RunAsync(Set, "notify_webhook:a endpoint=http://127.0.0.1/a auth_token=Token abc");
        await RunAsync(Set, $"notify_webhook:a {change}");

        TargetRow row = await RowAsync("a");
        Assert.Equal((scheme, secret), (row.AuthScheme, SecretsOf(row).Secret));
        Assert.DoesNotMatch("abc|def|@", await RunAsync(Get, "notify_webhook:a"));
    }

    [Fact]
    public async Task Reset_of_a_key_should_keep_the_target()
    {
        await RunAsync(Set, Webhook + " auth_token=abc");
        await RunAsync(Reset, "notify_webhook:hook auth_token");
        Assert.True(await RowAsync("hook") is { Secrets.IsEmpty: true, Address: "http://127.0.0.1/new" });
    }

    [Theory]
    [InlineData("exchange_type=headers internal=false immediate=F", true)]
    [InlineData("exchange_type=headers mandatory=true", false)]
    [InlineData("exchange_type=fanout", false)]
    public async Task Only_a_headers_exchange_should_drop_what_it_does_not_route(string settings, bool drops)
    {
        await RunAsync(Set, $"notify_amqp:a url=amqp://127.0.0.1?heartbeat=30 exchange=e durable=True {settings}");
        TargetRow row = await RowAsync("a");
        Assert.Equal((drops, "", true), (row.DropUnrouted, row.Topic, row.Declare.Durable));
        Assert.Equal(30, TargetAddress.Parse(row.Kind, row.Address).AmqpOptions["heartbeat"]);
    }

    [Fact]
    public async Task Target_from_before_the_upgrade_should_wait_for_its_stream_until_it_is_told_not_to()
    {
        const string Nats = "notify_nats:a address=127.0.0.1 subject=t";
        await RunAsync(Set, Nats, Feature.TargetOptions - 1);
        await RunAsync(Set, Nats);
        Assert.False((await RowAsync("a")).CoreNats);
        await RunAsync(Set, "notify_nats:a jetstream=off");
        Assert.True((await RowAsync("a")).CoreNats);
    }

    [Fact]
    public async Task Targets_of_two_kinds_should_share_a_name()
    {
        await RunAsync(Set, "notify_nats:hook address=127.0.0.1 subject=t");
        await OkAsync(Configure(Rule().Replace("aws:sqs:::hook", "minio:sqs::hook:nats", StringComparison.Ordinal)));
        await OkAsync(Call("PUT", "k"));
        await RunAsync(Reset, "notify_webhook:hook");

        QueryResult found = await Door.Store.QueryAsync(new Query { ListOutboxes = new() }, default);
        Assert.Equal([("hook.nats", 1ul)], found.Outboxes.Select(state => (state.Target.Name, state.Outbox.WaitingCount)));
        Assert.Equal("notify_nats:hook address=127.0.0.1 subject=t\n", await RunAsync(Get, "notify_nats:hook"));
    }

    [Theory]
    [InlineData("api requests_max=7", "Line 5: .*'config api'")]
    [InlineData("notify_webhook:hook enable=off", "Line 5: .*cannot be disabled")]
    [InlineData("notify_webhook:a comment=again", "Line 5: An earlier line")]
    [InlineData("notify_nats:b address=127.0.0.1 subject=*", "Line 5: .*NATS subject")]
    public async Task Import_should_save_no_target_before_all_lines_are_right(string wrong, string reason)
    {
        const string File = "# a comment\r\nnotify_mqtt enable=off qos=0\r\nsite name= region=\r\n"
            + "notify_webhook:a endpoint=http://127.0.0.1/a\r\n";
        Exception? error = await Record.ExceptionAsync(() => RunAsync(Import, File + wrong));
        Assert.Matches(reason + ".* Nothing was changed", error?.Message);
        Assert.DoesNotContain(":a ", await RunAsync(Get, "notify_webhook"), StringComparison.Ordinal);

        await RunAsync(Import, File);
        Assert.Equal(("http://127.0.0.1/a", Hook.Address), ((await RowAsync("a")).Address, (await RowAsync("hook")).Address));
    }

    [Theory]
    [InlineData(Webhook + " client_key=hook.key", "does not support client_key")]
    [InlineData(Webhook + " enable=off", "cannot be disabled")]
    [InlineData(Webhook + " comment=\"open", "both quotes")]
    [InlineData("notify_webhook:new queue_limit=1", "endpoint is missing")]
    [InlineData("notify_webhook:hook endpoint=http://u:p@127.0.0.1 auth_token=t", "give either")]
    [InlineData("notify_amqp:new url=amqp://127.0.0.1", "routing_key is missing")]
    [InlineData("notify_amqp:new url=amqp://127.0.0.1 exchange=e internal=true", "does not support internal")]
    [InlineData("notify_amqp:new url=amqp://127.0.0.1 exchange=e exchange_type=fan", "exchange type must be")]
    [InlineData("notify_amqp:new url=amqp://127.0.0.1?keyfile=k exchange=e", "url is not valid. The query")]
    [InlineData("audit_webhook:hook endpoint=http://127.0.0.1/", "'config audit_webhook'")]
    public async Task Bad_line_should_be_refused_by_name(string line, string reason)
    {
        Assert.Contains(reason, (await Record.ExceptionAsync(() => RunAsync(Set, line)))?.Message, StringComparison.Ordinal);
        Assert.Equal(Hook.Address, (await RowAsync("hook")).Address);
    }

    [Fact]
    public async Task Target_of_s3d_should_show_as_drift_keep_its_accounts_and_give_away_no_secret()
    {
        await RunAsync(Set, Webhook);
        await SetAsync(Hook with { Address = Hook.Address + "?key=1", Secret = "token", Accounts = [WireDoor.Main.Account.Id] });
        Assert.Equal($"notify_webhook:hook endpoint={Hook.Address}\n", await RunAsync(Get, "notify_webhook"));

        await RunAsync(Set, "notify_webhook:hook comment=first");
        Assert.DoesNotContain("key=1", await RunAsync(Get, "notify_webhook"), StringComparison.Ordinal);
        await RunAsync(Set, Webhook);
        Assert.Equal("token", SecretsOf(await RowAsync("hook")).Secret);

        const string Elsewhere = "notify_webhook:hook endpoint=http://127.0.0.1:81/";
        Exception? refusal = await Record.ExceptionAsync(() => RunAsync(Set, Elsewhere));
        Assert.Contains("not sent to another server", refusal?.Message, StringComparison.Ordinal);
        await RunAsync(Set, Elsewhere + " auth_token=");
        Assert.True(await RowAsync("hook") is { Secrets.IsEmpty: true, Accounts.Count: 1 });
    }

    [Theory]
    [InlineData(Webhook, Feature.MinioOriginals)]
    [InlineData(Webhook + " auth_token=Token abc", Feature.TargetOptions)]
    [InlineData("notify_amqp:a url=amqp://127.0.0.1?heartbeat=30 routing_key=t", Feature.TargetOptions)]
    [InlineData("notify_nats:hook address=127.0.0.1 subject=t", Feature.TargetOptions)]
    public async Task Target_should_be_refused_during_an_upgrade(string line, uint level)
    {
        AdminException error = await Assert.ThrowsAsync<AdminException>(() => RunAsync(Set, line, level - 1));

        Assert.Contains("upgrade finish", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Formatted_line_should_parse_to_the_same_settings()
        => Gen.String[Gen.Char["ab =:/?é"], 0, 12].Array[0, 4].Seeded().Sample(values =>
        {
            var line = new McConfigLine("s", "n", values.Index().ToDictionary(one => "keys"[one.Index..], one => one.Item));
            Assert.Equal(line.Settings, McConfigLine.Parse(line.Format()).Settings);
        });

    private async Task<TargetRow> RowAsync(string name)
        => (await Door.Store.QueryAsync(new Query { ListEvents = new() { Target = name } }, default)).Outboxes[0].Target;

    private TargetSecrets SecretsOf(TargetRow row) => TargetRows.SecretsOf(row, Door.Gate.Masters);

    private async Task<string> RunAsync(string route, string text, uint level = Feature.TargetOptions)
    {
        Door.Store.FeatureLevel = level;
        McAction action = new McEventTargets(new AdminActions(Admin)).All.Single(one => one.Route == route).Action;
        IamCaller caller = IdentityAdmin.CallerOf(new AdminCaller(WireDoor.Main.Id, "", ""), WireDoor.Main.Account.Id);
        var call = new IamCall(Door.Gate, caller with { Key = WireDoor.Main }, "", new Dictionary<string, string>(), default);
        McCall asked = McCall.Of(RawTarget.Parse($"/?key={Uri.EscapeDataString(text)}"), []);
        return $"{await action.Run(call, asked with { Raw = Encoding.UTF8.GetBytes(text) })}";
    }
}
