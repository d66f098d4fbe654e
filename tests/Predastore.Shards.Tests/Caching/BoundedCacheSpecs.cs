using CsCheck;
using Predastore.Shards.Caching;
using Predastore.Testing;

namespace Predastore.Shards.Tests.Caching;

public sealed class BoundedCacheSpecs
{
    [Fact]
    public void Full_cache_should_drop_only_the_oldest_entry_that_nobody_has_read()
    {
        var cache = new BoundedCache<int, string>(4);
        for (int key = 0; key < 4; key++)
            cache.Set(key, "old");
        Assert.True(cache.TryGet(0, out _));

        cache.Set(4, "new");

        Assert.Equal([0, 2, 3, 4], Enumerable.Range(0, 5).Where(key => cache.TryGet(key, out _)));
    }

    [Fact]
    public void Entry_in_use_should_outlast_a_flood_of_others()
    {
        var cache = new BoundedCache<int, int>(8);
        cache.Set(-1, 7);
        for (int key = 0; key < 1000; key++)
        {
            Assert.Equal(7, cache.GetOrAdd(-1, made => made, 0));
            cache.Set(key, key);
        }

        Assert.Equal(8, cache.Count);
    }

    [Fact]
    public void No_order_of_calls_should_bring_back_an_old_value_or_exceed_the_capacity()
        => Gen.Select(Gen.Int[0, 11], Gen.Int[0, 5]).Array[1, 200].Seeded().Sample(calls =>
        {
            const int Capacity = 10;
            var cache = new BoundedCache<int, (int Call, int Weight)>(Capacity);
            Dictionary<int, (int Call, int Weight)> newest = [];
            foreach ((int call, (int key, int weight)) in calls.Index())
            {
                if (weight == 0)
                {
                    cache.Remove(key);
                    newest.Remove(key);
                }
                else
                {
                    cache.Set(key, newest[key] = (call, weight), weight);
                }

                Assert.Equal(weight > 0, cache.TryGet(key, out _));
            }

            int[] kept = [.. Enumerable.Range(0, 12).Where(key => cache.TryGet(key, out _))];
            Assert.All(kept, key => Assert.Equal(newest[key], cache.GetOrAdd(key, none => none, (-1, 0))));
            Assert.Equal(kept.Length, cache.Count);
            Assert.InRange(kept.Sum(key => newest[key].Weight), 0, Capacity);
        });

    [Fact]
    public void Writers_at_once_should_leave_the_cache_full_and_no_fuller()
    {
        var cache = new BoundedCache<int, int>(16);

        Parallel.For(0, 20_000, i => Assert.Equal(i % 50, cache.GetOrAdd(i % 50, made => made, i % 50)));

        Assert.Equal(16, Enumerable.Range(0, 50).Count(key => cache.TryGet(key, out _)));
    }
}
