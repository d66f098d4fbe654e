using Predastore.Actors.Metadata;
using Predastore.Actors.Replication;
using Predastore.Testing;

namespace Predastore.Actors.Tests.Sites;

/// <summary>The rollback check when its tokens travel with the offers.</summary>
public sealed class CarriedTokenSpecs : SitePairSpecs
{
    private readonly List<ReplicationRequest> _requests = [];

    [Theory]
    [InlineData(5, 5, 0)]
    [InlineData(5, 4, 1)]
    [InlineData(4, 5, 1)]
    public async Task Offer_should_follow_an_exchange_only_if_one_site_lacks_the_level(uint east, uint west, int exchanges)
    {
        await JoinAsync(east, west);
        await SendAsync(East, "new");

        Assert.Equal(exchanges, _requests.FindIndex(request => request.Offer is not null));
        Assert.Equal("text", West.Text("data", "new"));
    }

    // The primary dies before any further token, and its snapshot is the latest possible one, with its memory.
    [Theory]
    [InlineData(0)]
    [InlineData(5)]
    [InlineData(HistoryToken.WindowMax - 1)]
    public async Task Primary_that_has_lost_one_offer_should_change_nothing_at_the_standby(int unsentTokens)
    {
        await JoinAsync();
        TestSite later = _pair.Copy(East);
        await CarryAsync(later, Extend(later));

        East.Delete("data", "old");
        for (int token = 0; token < unsentTokens; token++)
            Extend(East);
        await East.SendObjectsAsync();

        Assert.NotNull(_requests[0].Token);
        Assert.Equal(("old", true), (West.Text("data", "old"), East.View.IsRestored));
    }

    /// <summary>With GOLDEN_LOGS=FOLDER it writes the golden logs of both sites.</summary>
    [Fact]
    public async Task Standby_that_has_lost_one_offer_should_get_it_again()
    {
        await JoinAsync();
        await SendAsync(East, "kept");
        TestSite snapshot = _pair.Copy(West);
        await SendAsync(East, "lost");
        _pair.Use(snapshot);

        await SendAsync(East, "next");
        Assert.True(West.View.IsOnSafetyHold);
        await _pair.RunAsync();
        Assert.Equal("text", West.Text("data", "lost"));
        East.WriteGoldenLog("carried-tokens");
        West.WriteGoldenLog("carried-tokens");
    }

    [Fact]
    public async Task Overtaken_offer_should_be_accepted_unless_it_is_from_a_clone()
    {
        await JoinAsync();
        TestSite clone = _pair.Copy(East);
        HistoryToken?[] tokens = [Extend(East), Extend(East), Extend(East)];

        Assert.True(await CarryAsync(East, tokens[2]));
        Assert.True(await CarryAsync(East, tokens[0]));
        Assert.False(await CarryAsync(clone, Extend(clone)));
        West.WriteGoldenLog("overtaken-offer");
    }

    [Fact]
    public async Task Full_window_should_take_no_token_until_an_exchange()
    {
        await JoinAsync();
        Assert.Equal(HistoryToken.WindowMax + 1, Enumerable.Range(0, 100).Count(_ => Extend(East) is not null));

        await SendAsync(East, "new");
        Assert.Equal("text", West.Text("data", "new"));
        Assert.NotNull(Extend(East));
        Assert.Empty(East.View.Warnings.Concat(West.View.Warnings));
    }

    [Fact]
    public async Task Primary_that_has_lost_only_the_chain_of_another_key_should_be_refused()
    {
        await JoinAsync();
        HistoryToken token = Extend(East)!;
        var key = new ReplicationKeyRow { Id = "LINK-SITE0000000000000002", Name = "new", Site = true };
        West.Must(new Command { PutLinkKey = key });
        West.Must(new Command { ChangeHistory = new() { Accept = new() { KeyId = key.Id, Origin = token.Origin, Number = 1 } } });
        West.Must(new Command { RemoveLinkKey = new() { Id = key.Id } });
        Assert.False(await CarryAsync(East, token));

        // An exchange whose response is lost has shown the primary nothing.
        West.Must(new Command { ChangeHistory = new() { Accept = token } });
        Assert.False(await CarryAsync(East, Extend(East)));
    }

    private static HistoryToken? Extend(TestSite site)
    {
        var extend = new ChangeLink { Link = site.Links()[0].Id, TokenNonce = BitConverter.ToUInt64(Noise.Next(8)) };
        return site.Must(new Command { ChangeLink = extend }).Links.History?.Token;
    }

    private static Task SendAsync(TestSite site, string key)
    {
        site.Put("data", key, "text");
        return site.SendObjectsAsync();
    }

    private async Task<bool> CarryAsync(TestSite from, HistoryToken? token)
    {
        QueryResult page = from.Bench.Ask(new Query { ListBacklog = new ListBacklog { Link = from.Links()[0].Id } });
        ReplicationHeader head = ReplicationView.Of(page, page.Links.Links[0], page.Bucket, _pair.NowMs).Head;
        head.Era = from.View.Row.Era;
        return (await West.CallAsync(new() { Offer = new() { Head = head }, Token = token }, null, default)).History is not null;
    }

    private async Task JoinAsync(uint east = 5, uint west = 5)
    {
        foreach ((TestSite site, uint last) in new[] { (East, east), (West, west) })
        {
            for (uint level = 4; level <= last; level++)
                site.Must(new Command { RaiseLevel = new RaiseLevel { Level = level } });
        }

        East.Put(East.Make("data").Name, "old", "old");
        await _pair.JoinAsync();
        _pair.Carries = request =>
        {
            _requests.Add(request.Clone());
            return true;
        };
    }
}
