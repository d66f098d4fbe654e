using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Actors.Tests.Metadata;
using Predastore.Shards.Crypto;

namespace Predastore.Actors.Tests.Sites;

/// <summary>The key of the session tokens of a pair, when a site rotates its master key.</summary>
public sealed class SessionKeyRenewalSpecs : SitePairSpecs
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Removal_of_a_master_key_should_replace_it_once_at_both_sites(bool atPrimary)
    {
        _pair.Upgrade(Feature.PairSessionsEnd);
        await _pair.JoinAsync();
        (TestSite site, string first) = (atPrimary ? East : West, await SessionKeyAsync());

        // The rows say that the key in use has replaced another one, which the site still has.
        byte[] inUse = [.. Enumerable.Repeat((byte)(atPrimary ? 1 : 2), MasterKey.SizeBytes)];
        var old = new MasterKey(new byte[MasterKey.SizeBytes]);
        site.Masters.Renew(new MasterKeys(new MasterKey(inUse), old));
        ByteString fingerprint = site.View.Result.Cluster.KeyFingerprint;
        var next = new MasterKeyRow { Id = site.Masters.Current.Id, Fingerprint = Bench.Bytes("next") };
        var use = new UseMasterKey { Current = new() { Id = old.Id, Fingerprint = fingerprint }, Next = next };
        site.Must(new() { RetireMasterKeys = new() { Checked = site.Must(new() { UseMasterKey = use }).Index } });
        Assert.Equal(first, await SessionKeyAsync());

        site.Masters.Renew(new MasterKeys(new MasterKey(inUse)));
        string second = await SessionKeyAsync();
        Assert.NotEqual(first, second);

        // Neither a restart nor a switchover ends the sessions again.
        _pair.Use(_pair.Copy(East));
        Assert.Equal(second, await SessionKeyAsync());
        await East.Control.SwitchAsync(new(), default);
        Assert.Equal((second, SiteRole.SitePrimary), (await SessionKeyAsync(), West.Role));
    }

    private async Task<string> SessionKeyAsync()
    {
        await _pair.RunAsync();
        return Assert.Single(new[] { East, West }.Select(site => Convert.ToHexString(site.Masters.Unwrap(
            KeyPurpose.StoredSecret, site.Bench.Ask(new() { GetSite = new() { SessionKey = true } }).Site.SessionKey.Span)))
            .Distinct());
    }
}
