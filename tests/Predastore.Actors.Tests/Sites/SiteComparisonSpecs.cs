using System.Security.Cryptography;
using System.Text;
using Google.Protobuf;
using Predastore.Actors.Hosting;
using Predastore.Actors.Metadata;
using Predastore.Actors.Sites;

namespace Predastore.Actors.Tests.Sites;

/// <summary>Joined sites keep comparing their root keys and settings.</summary>
public sealed class SiteComparisonSpecs : SitePairSpecs
{
    private const string Key = "root key admin", Password = "a new password";

    [Theory]
    [InlineData(Key)]
    [InlineData("region")]
    [InlineData("[vault]")]
    public async Task Changed_setting_should_warn_at_both_sites_and_block_a_switchover_until_it_is_equal(string name)
    {
        await JoinAsync();
        East.Facts[name] = Password;
        await RequireNoSwitchAsync(name);
        Assert.All([East, West], site => Assert.Contains($"differ in: {name} (", Warning(site), StringComparison.Ordinal));
        Assert.Equal(name == Key, Warning(West).Contains("still has full access", StringComparison.Ordinal));

        West.Facts[name] = Password;
        await CompareAsync(East.Parts, West.Parts);
        Assert.All([East, West], site => Assert.Empty(site.View.Warnings));
        await East.Control.SwitchAsync(new SwitchoverOptions(), default);
        Assert.Equal(SiteRole.SiteDraining, East.Role);
    }

    [Fact]
    public async Task Forced_switchover_should_keep_the_warning_and_leaving_should_end_it()
    {
        await JoinAsync();
        West.Facts[Key] = Password;
        await East.Control.SwitchAsync(new SwitchoverOptions(Force: true), default);
        await _pair.RunAsync();
        await CompareAsync(West.Parts);
        Assert.Equal(SiteRole.SitePrimary, West.Role);
        Assert.All([East, West], site => Assert.Contains(Key, Warning(site), StringComparison.Ordinal));

        await West.Control.LeaveAsync(default);
        Assert.Equal("", Warning(West));
        await CompareAsync(West.Parts);
        Assert.Empty(West.View.Flags.Differences);
    }

    [Fact]
    public async Task Standby_should_keep_warning_while_the_primary_is_gone()
    {
        await JoinAsync();
        East.Facts[Key] = Password;
        await CompareAsync(East.Parts);
        _pair.Cut();
        _pair.Time.Advance(TimeSpan.FromDays(1));
        await CompareAsync(West.Parts);
        Assert.Contains(Key, Warning(West), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task One_deviating_node_should_be_noticed_until_it_is_gone(bool atPrimary)
    {
        await JoinAsync();
        TestSite site = atPrimary ? East : West;
        SiteContext odd =
            site.Parts with { Node = "2", Facts = () => new Dictionary<string, string>(site.Facts) { [Key] = "x" } };
        for (int minute = 0; minute < 4; minute++)
        {
            _pair.Time.Advance(TimeSpan.FromMinutes(1));
            await CompareAsync(odd, East.Parts, West.Parts);
            Assert.All([East, West], one => Assert.Contains(Key, Warning(one), StringComparison.Ordinal));
        }

        await RequireNoSwitchAsync(Key);
        _pair.Time.Advance(TimeSpan.FromMinutes(3));
        await CompareAsync(East.Parts, West.Parts, East.Parts, West.Parts);
        Assert.All([East, West], one => Assert.Equal("", Warning(one)));
    }

    [Fact]
    public async Task Accepted_difference_should_be_quiet_and_hide_no_other()
    {
        West.Facts["region"] = "west";
        await JoinAsync(allowsDifferences: true);
        Assert.All([East, West], site => Assert.Empty(site.View.Warnings));
        East.Facts[Key] = Password;
        await RequireNoSwitchAsync($"differ in: {Key} (");

        await _pair.BeginJoinAsync(allowsDifferences: true);
        Assert.All([East, West], site => Assert.Empty(site.View.Warnings));
        West.Facts[Key] = Password;
        await CompareAsync(East.Parts);
        East.Facts[Key] = "the third password";
        await RequireNoSwitchAsync($"differ in: {Key} (");

        East.Facts["account other"] = "canonical";
        await Assert.ThrowsAsync<SiteException>(() => _pair.BeginJoinAsync(allowsDifferences: true));
        await RequireNoSwitchAsync("account other");
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    public async Task Sites_below_the_feature_level_should_store_nothing_and_still_switch(bool east, bool west)
    {
        _pair.Upgrade(east, west);
        await _pair.JoinAsync();
        East.Facts[Key] = Password;
        await CompareAsync(East.Parts, West.Parts);
        await East.Control.SwitchAsync(new SwitchoverOptions(), default);
        Assert.Equal(SiteRole.SiteDraining, East.Role);
        Assert.All([East, West], site => Assert.Empty(site.View.Flags.Differences));
    }

    [Fact]
    public async Task Comparison_should_send_and_store_neither_a_password_nor_its_plain_hash()
    {
        await JoinAsync();
        East.Facts[Key] = Password;
        List<IMessage> seen = [];
        _pair.Carries = request =>
        {
            seen.Add(request);
            return true;
        };
        await CompareAsync(East.Parts);

        Assert.Contains(Key, Assert.Single(seen).ToString(), StringComparison.Ordinal);
        byte[] hash = SHA256.HashData(Encoding.UTF8.GetBytes(Password));
        string text = $"{seen[0]} {East.View.Flags} {West.View.Flags}";
        Assert.All(
            [Password, Convert.ToBase64String(hash), Convert.ToHexString(hash)],
            secret => Assert.DoesNotContain(secret, text, StringComparison.OrdinalIgnoreCase));
    }

    [Fact]
    public async Task Many_long_names_should_still_be_stored()
    {
        await JoinAsync();
        foreach (int number in Enumerable.Range(0, 300))
            East.Facts[$"root key {number}\n{new string('ü', number)}"] = Password;
        await CompareAsync(East.Parts);
        Assert.All([East, West], site => Assert.Contains(", and more", Warning(site), StringComparison.Ordinal));
    }

    [Fact]
    public async Task Proxy_of_the_return_remote_should_need_the_feature_level_and_be_wrapped_with_the_key_of_the_standby()
    {
        var proxy = new RemoteProxy { Address = "http://proxy", Credentials = East.Wrap("a:b") };
        var back = new RemoteRow { Name = "back", Address = East.Name, Proxy = proxy };
        _pair.Upgrade(west: false);
        SiteException error = await Assert.ThrowsAsync<SiteException>(() => East.Control.JoinAsync("dr", back, false, default));
        Assert.Contains("feature level 4 on the standby", error.Message, StringComparison.Ordinal);

        _pair.Upgrade(east: false);
        await East.Control.JoinAsync("dr", back, false, default);
        Assert.Equal(West.Wrap("a:b"), West.View.Page.Remote.Proxy.Credentials);
    }

    private static string Warning(TestSite site)
        => site.View.Warnings.SingleOrDefault(one => one.Contains("differ in", StringComparison.Ordinal)) ?? "";

    private static async Task CompareAsync(params SiteContext[] nodes)
    {
        foreach (Job job in nodes.Select(node => new SiteComparison(node).Job))
        {
            if (await Record.ExceptionAsync(() => job.Round(new JobRound(CancellationToken.None))) is { } error)
                Assert.True(job.Tolerates(error), error.ToString());
        }
    }

    private async Task JoinAsync(bool allowsDifferences = false)
    {
        East.Facts[Key] = West.Facts[Key] = "the first password";
        _pair.Upgrade();
        await _pair.BeginJoinAsync(allowsDifferences);
        await _pair.RunAsync();
        await CompareAsync(East.Parts, West.Parts);
    }

    private async Task RequireNoSwitchAsync(string words)
    {
        SiteException error =
            await Assert.ThrowsAsync<SiteException>(() => East.Control.SwitchAsync(new SwitchoverOptions(), default));
        Assert.Contains(words, error.Message, StringComparison.Ordinal);
        Assert.Equal(SiteRole.SitePrimary, East.Role);
    }
}
