using Predastore.Host.Config;

namespace Predastore.Host.Tests.Config;

public sealed class SettingAssignmentSpecs
{
    [Theory]
    [InlineData("s3.disk_reserve", "2%", "\"2%\"")]
    [InlineData("metrics.token", "1234", "\"1234\"")]
    [InlineData("metrics.token", "a\"b\\", "\"a\\\"b\\\\\"")]
    [InlineData("s3.slow_request_ms", "500", "500")]
    [InlineData("s3.strict_region", "on", "true")]
    [InlineData("s3.domains", "a.test,b.test", "[\"a.test\", \"b.test\"]")]
    [InlineData("s3.trusted_proxies", "10.0.0.0/8", "[\"10.0.0.0/8\"]")]
    [InlineData("s3.cors_origins", "[]", "[]")]
    [InlineData("nats.url", "nats://a,nats://b", "\"nats://a,nats://b\"")]
    [InlineData("backup.repository", "s3://bucket/prefix", "\"s3://bucket/prefix\"")]
    [InlineData("s3.cert", "/etc/../a.pem", "\"/a.pem\"")]
    public void Value_should_get_the_type_of_its_setting(string name, string text, string toml)
        => Assert.Equal(toml, SettingTables.Format(SettingAssignment.Of(SettingAssignment.Rows[name], text).Value!));

    // A row of a new type would otherwise be written as a string, which its parser refuses.
    [Fact]
    public void Every_setting_should_accept_the_type_that_it_gets() => Assert.All(SettingAssignment.Rows.Values, row =>
    {
        string toml = SettingAssignment.Of(row, "1").ApplyTo("");
        Exception? error = Record.Exception(() => SettingsFile.Parse(toml, "test").ValueOf(row));

        Assert.DoesNotMatch("is an? [a-z ]+; it must be", error?.Message ?? "");
    });

    [Theory]
    [InlineData("port", 2, "[metrics] # a\n# b\nport = 2\n\n# c\n[s3]\n")]
    [InlineData("buckets", 2, "[metrics] # a\n# b\nport = 1\nbuckets = 2\n\n# c\n[s3]\n")]
    [InlineData("port", null, "[metrics] # a\n# b\n\n# c\n[s3]\n")]
    [InlineData(null, null, "\n# c\n[s3]\n")]
    public void Change_should_keep_the_comments(string? key, int? value, string expected)
        => Assert.Equal(
            expected, new SettingAssignment("metrics", key, value).ApplyTo("[metrics] # a\n# b\nport = 1\n\n# c\n[s3]\n"));

    [Fact]
    public void Change_should_touch_nothing_else_in_any_layout()
    {
        var random = new Random(1);
        string[] s3 =
            ["", "[s3]\n", "[ s3 ]\ndomains = []\n", "[s3]\r\n domains = [\r\n\"a\",\r\n]\r\n", "[s3]\nkey='''\n[nats]\n'''\n"];
        string[] nats = ["", "# [nats]\n", "[nats]\nuser = 'domains = 1'", "[nats] # x\n\"user\" = 'a'\n\n"];
        for (int round = 0; round < 500; round++)
        {
            string toml = random.GetItems(s3, 1)[0] + random.GetItems(nats, 1)[0];
            (string table, string key) = random.Next(2) == 0 ? ("s3", "domains") : ("nats", "user");
            SettingAssignment change = random.Next(3) switch
            {
                0 => new(table, null, null),
                1 => new(table, key, null),
                _ => new(table, key, $"new\n[{round}]"),
            };

            var after = SettingTables.Parse(change.ApplyTo(toml), "after");

            Assert.Equal(change.Value, after[table, key]);
            Assert.Equal(Others(SettingTables.Parse(toml, "before")), Others(after));

            IEnumerable<SettingEntry> Others(SettingTables tables)
                => tables.Entries.Where(one => one.Table != table || (change.Key is not null && one.Key != key && one.Key != ""));
        }
    }
}
