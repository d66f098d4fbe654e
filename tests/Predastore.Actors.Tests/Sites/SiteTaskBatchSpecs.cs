using Predastore.Actors.Metadata;
using Predastore.Actors.Tests.Golden;
using Predastore.Actors.Tests.Metadata;

namespace Predastore.Actors.Tests.Sites;

/// <summary>Where a command stops its tasks must not depend on how a replica has cut the log into batches.</summary>
public sealed class SiteTaskBatchSpecs : SitePairSpecs
{
    // One command visits 1,000 rows, and a join also visits the session key.
    [Theory]
    [InlineData(998)]
    [InlineData(999)]
    [InlineData(1000)]
    public async Task Usage_row_that_its_batch_has_emptied_should_not_count(int quotas)
    {
        _pair.Upgrade(FeatureLevels.Max);
        for (int number = 0; number <= quotas; number++)
            East.Must(new Command { SetAccountQuota = new() { Account = $"{number:0000}", Quota = new() { Bytes = 5 } } });
        int removal = East.Bench.Log.Count;
        East.Must(new Command { SetAccountQuota = new() { Account = "0000" } });
        await _pair.JoinAsync();
        await East.Control.SwitchAsync(new(), default);
        await _pair.RunAsync();

        using var replay = new Bench(initialise: false);
        replay.Store.Apply(East.Bench.Log[..removal]);
        replay.Store.Apply(East.Bench.Log[removal..]);

        Assert.Equal(GoldenLog.HashOf(East.Bench.Store), GoldenLog.HashOf(replay.Store));
    }
}
