using Predastore.Host.Config;
using Predastore.Host.Deployment.Definition;
using Predastore.Host.Tests.Commands;
using Predastore.Http.Admin;

namespace Predastore.Host.Tests.Deployment.Definition;

/// <summary>What the commands for settings, schedules and rotations print and refuse.</summary>
public sealed class SettingsChangeSpecs
{
    private const string Backup = "[backup]\nrepository = \"/b\"\n";

    [Fact]
    public void Difference_should_name_each_change_and_no_secret() => Assert.Equal(
        [
            "- [backup] repository = \"/b\"", "- [metrics] token = (hidden)", "+ [metrics] token = (hidden)",
            "+ [nats] url = \"nats://(hidden)@host\"",
        ],
        Tables($"{Backup}[metrics]\nport = 1\ntoken = 'a'")
            .DiffTo(Tables("[metrics]\nport = 1\ntoken = 'b'\n[nats]\nurl = 'nats://user:secret@host'")));

    [Theory]
    [InlineData("", "")]
    [InlineData("[backup]\nevery = '1h'\n[metrics] # why\n", "[metrics] # why\n\n")]
    [InlineData("[ backup ]\nevery = '1h'\n[metrics]\n", "[metrics]\n\n")]
    [InlineData("[backup]\nevery = '1h'\n  [metrics]\n", "[metrics]\n\n")]
    public void Schedule_should_replace_only_its_table(string before, string kept)
        => Assert.Equal(kept + Backup, Tables(Backup).ReplaceIn(before, "backup"));

    [Fact]
    public void Transport_should_be_shared_only_once_every_node_can_read_it()
    {
        SharedSettings settings = SharedSettings.None with { Toml = "[transport]" };

        settings.RequireLevel(6);
        Assert.Contains("needs feature level 6", Assert.Throws<AdminException>(() => settings.RequireLevel(5)).Message);
    }

    [Fact]
    public void Own_file_should_be_reported_if_it_overrides_or_is_ignored()
    {
        OwnSettings own = OwnSettings.Of(new(Backup, "/own.toml", "")), ignored = own with { IsIgnored = true };
        SharedSettings same = SharedSettings.None with { Toml = Backup };

        Assert.Equal(["[backup]"], own.Overridden(SharedSettings.None));
        Assert.Empty(own.Overridden(same).Concat(ignored.Overridden(SharedSettings.None)));
        Assert.StartsWith("[backup] repository in /own.toml has no effect", ignored.Warning(SharedSettings.None));
        Assert.Null(ignored.Warning(same));
    }

    [Theory]
    [InlineData("settings set --file FILE", "--allow-empty")]
    [InlineData("settings set", "either KEY=VALUE")]
    [InlineData("settings set s3.domains=a --file FILE", "either KEY=VALUE")]
    [InlineData("settings set s3.domains=a --allow-stale", "need --file")]
    [InlineData("settings set FILE", "a file as --file FILE")]
    [InlineData("settings set s3.domains=a --dryrun", "did you mean '--dry-run'")]
    [InlineData("settings set disk_reserve=2%", "did you mean s3.disk_reserve")]
    [InlineData("settings set s3.port=1", "not a shared setting")]
    [InlineData("settings set --unset bakup", "did you mean backup")]
    [InlineData("settings set s3.domains=", "use --unset s3.domains")]
    [InlineData("settings set s3.domains=a s3.domains=b", "given twice")]
    [InlineData("settings set s3.domains=[a", "is not TOML")]
    [InlineData("settings set metrics.port=-1", "must be a number")]
    [InlineData("settings set s3.cert=~/a.pem", "only a shell")]
    [InlineData("backup schedule --every 6h", "either --repository")]
    [InlineData("backup schedule --off --every 6h", "either --repository")]
    [InlineData("backup schedule --repository /b --every 1s", "from 1m to 31d")]
    [InlineData("master-key rotate", "either --save-to")]
    [InlineData("master-key rotate 0123456789abcdef --keep-old-key", "either --save-to")]
    [InlineData("master-key rotate --save-to new.key", "--data-dir DIR")]
    [InlineData("master-key rotate --save-to /d/_predastore/new.key", "in a data directory")]
    [InlineData("master-key rotate --save-to FILE --encryption-key-file FILE", "the key file itself")]
    public async Task Wrong_command_should_be_refused_before_any_request(string line, string advice)
    {
        using var temp = new TempFolder();
        using var runner = new CommandRunner { Environment = { [RootKey.User] = "admin", [RootKey.Password] = "long-enough" } };
        string file = temp.Write("empty", "# nothing\n");
        IEnumerable<string> words = line.Split(' ').Select(word => word == "FILE" ? file : word);

        Assert.Contains(advice, await runner.FailAsync(ExitCode.Usage, ["admin", .. words, "--endpoint", "http://127.0.0.1:1"]));
    }

    private static SettingTables Tables(string toml) => SettingTables.Parse(toml, "test");
}
