using Predastore.Actors.Metadata;
using Predastore.Actors.Sites;

namespace Predastore.Actors.Tests.Sites;

/// <summary>A remote that was set without the permission to join sites or to start migrations.</summary>
public sealed class RemoteUseSpecs : SitePairSpecs
{
    private readonly RemoteRow _trusted, _untrusted;

    public RemoteUseSpecs()
    {
        _pair.Upgrade(Feature.RemoteUses);
        _trusted = East.Bench.Ask(new Query { ListLinks = new ListLinks() }).Links.Remotes.Single();
        _untrusted = new RemoteRow(_trusted) { NotForSite = true, NotForMigration = true };
    }

    [Fact]
    public async Task Join_should_not_contact_it_and_it_should_not_replace_the_other_site()
    {
        Set(_untrusted);
        SiteException error = await Assert.ThrowsAsync<SiteException>(() => _pair.BeginJoinAsync());
        Assert.Contains("may not join sites", error.Message, StringComparison.Ordinal);
        Assert.Equal(SiteRole.SiteNone, _pair.West.Role);

        Set(_trusted);
        await _pair.JoinAsync();
        Assert.Equal(ResultCode.ResultInvalidState, Set(_untrusted));
        East.WriteGoldenLog("remote-uses");
    }

    [Fact]
    public async Task Join_should_fail_if_the_remote_is_replaced_meanwhile()
    {
        _pair.Answers = request => request.Site?.Join is null || Set(_untrusted) == ResultCode.ResultOk;

        await Assert.ThrowsAsync<SiteException>(() => _pair.BeginJoinAsync());
        Assert.Equal(SiteRole.SiteNone, East.Role);
    }

    [Fact]
    public void Migration_should_neither_start_from_it_nor_be_redirected_to_it()
    {
        var start = new Command { ChangeMove = new ChangeMove { Bucket = East.Make("b").Name, Start = _trusted.Name } };
        Set(_untrusted);
        Assert.Contains("may not start migrations", East.Store.Run(start).Message, StringComparison.Ordinal);

        Set(_trusted);
        East.Must(start);
        Assert.Equal(ResultCode.ResultInvalidState, Set(_untrusted));
    }

    private ResultCode Set(RemoteRow remote) => East.Store.Run(new Command { PutRemote = remote }).Code;
}
