using Predastore.Actors.Metadata;

namespace Predastore.Actors.Tests.Sites;

public sealed class RejoinAtLimitSpecs : SitePairSpecs
{
    [Fact]
    public async Task Lost_and_found_buckets_should_be_exempt_from_the_limit_of_buckets()
    {
        _pair.Upgrade(FeatureLevels.Max);
        await SiteRejoinSpecs.DivergeAsync(_pair);
        int before = West.Bench.Log.Count;

        await _pair.RejoinAsync();

        Command[] created = [.. West.Bench.Log.Skip(before).Select(entry => Command.Parser.ParseFrom(entry.Data.Span))
            .Where(command => command.CreateBucket is not null)];
        Assert.NotEmpty(created);
        Assert.All(created, command => Assert.True(command.Unlimited));
    }
}
