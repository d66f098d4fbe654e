using System.Text;
using CsCheck;
using Predastore.Actors.Metadata;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Users;
using Predastore.Http.Iam;
using Predastore.Http.Minio.Mc;
using Predastore.Http.Protocol;
using Predastore.Http.Tests.Events;
using Predastore.Http.Tests.Wire;
using Predastore.Shards.Crypto;
using Predastore.Testing;

namespace Predastore.Http.Tests.Minio;

/// <summary><c>mc admin config</c>, with targets whose messages end in a list.</summary>
[Trait("Tier", "CI")]
public sealed class McEventTargetSpecs : EventDoor
{
    private const string Set = "PUT set-config-kv", Get = "GET get-config-kv";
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
        TargetSecrets secrets = TargetSecrets.Parser.ParseFrom(
            Door.Gate.Masters.Unwrap(KeyPurpose.StoredSecret, row.Secrets.Span));
        Assert.Equal((address, "u", "p@w"), (row.Address, row.User, secrets.Secret));
        Assert.DoesNotContain("k=1", row.MinioSettings.ToString(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(Webhook + " client_key=hook.key", "does not support client_key")]
    [InlineData(Webhook + " enable=off", "cannot be disabled")]
    [InlineData(Webhook + " comment=\"open", "both quotes")]
    [InlineData("notify_webhook:hook queue_limit=1", "endpoint is missing")]
    [InlineData("notify_nats:hook address=127.0.0.1 subject=t", "share their names")]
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

        await RunAsync(Set, Webhook);

        Assert.True(await RowAsync("hook") is { Secrets.IsEmpty: true, Accounts.Count: 1 });
    }

    [Fact]
    public async Task Target_should_be_refused_during_an_upgrade()
    {
        Door.Store.FeatureLevel = Feature.MinioOriginals - 1;

        AdminException error = await Assert.ThrowsAsync<AdminException>(() => RunAsync(Set, Webhook));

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

    private async Task<string> RunAsync(string route, string text)
    {
        McAction action = new McEventTargets(new AdminActions(Admin)).All.Single(one => one.Route == route).Action;
        IamCaller caller = IdentityAdmin.CallerOf(new AdminCaller(WireDoor.Main.Id, "", ""), WireDoor.Main.Account.Id);
        var call = new IamCall(Door.Gate, caller with { Key = WireDoor.Main }, "", new Dictionary<string, string>(), default);
        McCall asked = McCall.Of(RawTarget.Parse($"/?key={Uri.EscapeDataString(text)}"), []);
        return $"{await action.Run(call, asked with { Raw = Encoding.UTF8.GetBytes(text) })}";
    }
}
