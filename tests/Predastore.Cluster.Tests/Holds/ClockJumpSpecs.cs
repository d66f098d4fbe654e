namespace Predastore.Cluster.Tests.Holds;

/// <summary>All clocks of a store jump together, so no node can tell by comparing them.</summary>
public sealed class ClockJumpSpecs
{
    [SkippableFact]
    public Task Server_should_expire_nothing_after_a_jump_until_the_clock_is_accepted() => JumpAsync(1);

    [SkippableFact]
    [Trait("Tier", "Long")]
    public Task Cluster_should_expire_nothing_after_a_jump_until_the_clock_is_accepted()
    {
        return JumpAsync(3);
    }

    private static async Task JumpAsync(int nodes)
    {
        using StoreUnderTest store = await StoreUnderTest.StartNewAsync(nodes);
        await store.S3.PutBucketAsync(StoreUnderTest.Bucket);
        await store.PutAsync("first");
        await store.ExpireAsync(3650);
        await store.RestartAtAsync(days: 80);
        await store.LetRunAsync("walk of the lifecycle rules");
        Assert.True(await store.HasAsync("first"));
        Assert.Contains("The clock has jumped", (await store.TryAsync("status", "--json")).Output);

        // A machine that was off for a month needs no administrator.
        await store.RestartAtAsync(days: 31);
        await StoreUnderTest.WaitAsync(async () => !await store.HasAsync("first"), "lifecycle runs after a month");
        Assert.Contains("Nothing is paused", await store.AdminAsync("recovery status"));

        await store.RestartAtAsync(days: 0);
        await store.PutAsync("second");
        await store.RestartAtAsync(days: 80);
        Assert.Contains("Nothing is paused", await store.AdminAsync("recovery accept-clock"));
        await StoreUnderTest.WaitAsync(async () => !await store.HasAsync("second"), "lifecycle follows the accepted clock");
        Assert.Contains("admin recovery/accept-clock", await store.AdminAsync("audit --json"));
        Assert.Contains("\"timestampsReset\": true", await store.AdminAsync("recovery accept-clock --reset-timestamps --json"));
    }
}
