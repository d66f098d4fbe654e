using Predastore.Actors.Metadata;
using static Predastore.Actors.Tests.Metadata.RulePair;

namespace Predastore.Actors.Tests.Metadata;

/// <summary>No edit of the rules makes the source forget a replica.</summary>
public sealed class RuleEditSpecs
{
    private static readonly UpdateVersion Hold = new() { LegalHold = true };

    // Each begins with a rule for d/a/. Null deletes the configuration.
    private static readonly Dictionary<string, ReplicationFilter[]?[]> Edits = new()
    {
        ["wider"] = [[Rule("d/")]],
        ["narrower"] = [[Rule("d/a/1")]],
        ["tags"] = [[Rule("", Tag("t"))]],
        ["split"] = [[Rule("d/a/0"), Rule("d/a/1")]],
        ["higher priority"] = [[Rule("d"), Rule("d/a/")]],
        ["disabled and enabled"] = [[], [Rule("d/a/")]],
        ["deleted and put again"] = [null, [Rule("d/a/")]],
        ["away and back"] = [[Rule("e/")], null, [Rule("f/")], [Rule("d/")]],
    };

    public static TheoryData<string> EditNames => [.. Edits.Keys];

    [Theory]
    [MemberData(nameof(EditNames))]
    public async Task Replica_should_get_its_locks_after_an_edit_and_older_versions_should_stay(string edit)
    {
        using var pair = new RulePair();
        pair.Put("d/a/1-older", tags: Tag("t"));
        pair.Set(Rule("d/a/"));
        string id = pair.Put("d/a/1", tags: Tag("t"));
        pair.Put("d/b/never", tags: Tag("t"));
        await pair.SendAsync();

        Array.ForEach(Edits[edit], rules => pair.Set(rules));
        await pair.SendAsync();
        pair.Update("d/a/1", id, Hold);
        await pair.SendAsync();

        Assert.True(pair.Target.Get(Copy, "d/a/1").Version.LegalHold);
        Assert.Single(Listing(pair.Target, Copy));
        Assert.Equal(ReplicationStatus.ReplicationCompleted, pair.Source.Get(Bucket, "d/a/1").Replication);
        Assert.Equal(1, (await pair.VerifyAsync()).Check.Compared);
    }

    /// <summary>With <c>GOLDEN_LOGS</c> it writes the golden log of rule edits, consent and comparisons.</summary>
    [Fact]
    public async Task Changes_while_a_rule_is_disabled_should_arrive_when_it_is_enabled()
    {
        using var pair = new RulePair();
        pair.Set(Rule());
        string[] ids = [.. Enumerable.Range(0, 7).Select(number => pair.Put($"k{number}"))];
        await pair.SendAsync();
        string[] before = Listing(pair.Target, Copy);

        pair.Set();
        pair.Update("k0", ids[0], Hold);
        pair.Update("k1", ids[1], new UpdateVersion { SetTags = true, Tags = { Tag("t") } });
        pair.Delete("k2");
        for (int number = 3; number < 7; number++)
            pair.Delete($"k{number}", ids[number]);
        pair.Put("new");
        pair.Delete("brief", pair.Put("brief"));
        await pair.SendAsync();
        Assert.Equal(before, Listing(pair.Target, Copy));
        Assert.Equal(5, pair.Link().Held);

        pair.Set(Rule());
        await pair.SendAsync();
        Assert.Equal(Listing(pair.Source, Bucket), Listing(pair.Target, Copy));
        Assert.Equal(0, pair.Link().Held);

        pair.Update("k1", ids[1], new UpdateVersion { SetTags = true }, Copy);
        Assert.Equal(1, (await pair.VerifyAsync(repair: true)).Check.Mended);
        pair.Make("other");
        pair.Set(null);
        pair.TrySet([Rule()], "other");
        pair.Share("other");
        pair.TrySet([Rule()], "other");
        pair.Source.WriteGoldenLog("rule-edits");
    }

    [Fact]
    public async Task Object_that_is_overwritten_and_deleted_while_disabled_should_leave_the_target()
    {
        using var pair = new RulePair(Versioning.Off);
        pair.Set(Rule());
        Array.ForEach(["gone", "back", "changed"], key => pair.Put(key));
        await pair.SendAsync();

        pair.Set();
        pair.Put("gone", "second");
        pair.Delete("gone");
        pair.Delete("back");
        pair.Put("back", "second");
        pair.Put("changed", "second");
        pair.Set(Rule());
        await pair.SendAsync();

        Assert.Equal(Listing(pair.Source, Bucket), Listing(pair.Target, Copy));
    }

    [Fact]
    public async Task Tag_that_is_removed_while_its_rule_is_disabled_should_leave_the_replica()
    {
        using var pair = new RulePair();
        pair.Set(Rule("", Tag("t")));
        string id = pair.Put("k", tags: Tag("t"));
        await pair.SendAsync();

        pair.Set();
        pair.Update("k", id, new UpdateVersion { SetTags = true });
        pair.Set(Rule("", Tag("t")));
        await pair.SendAsync();

        Assert.Empty(pair.Target.Get(Copy, "k").Version.Tags);
    }

    [Theory]
    [InlineData(false, true)]
    [InlineData(true, false)]
    public async Task Deletion_while_disabled_should_stay_local_unless_both_rules_send_deletions(bool before, bool after)
    {
        using var pair = new RulePair();
        pair.Set(new ReplicationFilter { Deletes = before });
        string id = pair.Put("k");
        await pair.SendAsync();

        pair.Set();
        pair.Delete("k", id);
        pair.Set(new ReplicationFilter { Deletes = after });
        await pair.SendAsync();

        Assert.Equal((1, 0), (Listing(pair.Target, Copy).Length, pair.Link().Held));
    }

    [Fact]
    public async Task Existing_versions_that_a_higher_rule_kept_back_should_stay_after_an_edit()
    {
        using var pair = new RulePair();
        pair.Put("big/old");
        pair.Put("old");
        pair.Set(Rule("big/"), new ReplicationFilter { Existing = true });
        pair.Set(Rule("big/"), Rule());
        await pair.SendAsync();

        Assert.StartsWith("old ", Assert.Single(Listing(pair.Target, Copy)), StringComparison.Ordinal);
    }

    [Fact]
    public void History_should_stay_bounded_and_forget_no_version()
    {
        using var pair = new RulePair();
        string[] keys = [.. Enumerable.Range(0, 300).Select(number => $"{number * 7919 % 1000:000}/\U0001F600{number}/k")];
        foreach (string key in keys)
        {
            pair.Set(Rule(key[..^1]));
            pair.Put(key);
        }

        pair.Set(Rule());

        Assert.InRange(pair.View().Bucket!.Links[0].History.Sum(one => one.CalculateSize()), 1, RuleHistory.BytesMax);
        Assert.Equal(
            keys.Length, pair.Source.Ask(new Query { ListLinked = new() { Link = pair.Link().Id } }).Links.Versions.Count);
    }

    [Fact]
    public async Task Replica_that_level_3_has_forgotten_should_be_reported_and_come_back_with_existing_versions()
    {
        using var pair = new RulePair(level: 3);
        pair.Set(Rule("d/a/"));
        string id = pair.Put("d/a/1");
        await pair.SendAsync();
        pair.Set(Rule("d/"));
        pair.Update("d/a/1", id, Hold);
        await pair.SendAsync();
        Assert.False(pair.Target.Get(Copy, "d/a/1").Version.LegalHold);
        pair.Upgrade();

        (StreamComparison check, Finding[] findings) = await pair.VerifyAsync();
        Assert.Equal((1, 1), (check.Compared, check.Left));
        Assert.Contains("ExistingObjectReplication", Assert.Single(findings).Text, StringComparison.Ordinal);

        pair.Set(new ReplicationFilter(Rule("d/")) { Existing = true });
        await pair.SendAsync();
        Assert.True(pair.Target.Get(Copy, "d/a/1").Version.LegalHold);

        pair.Set(Rule("d/"));
        await pair.SendAsync();
        pair.Update("d/a/1", id, new UpdateVersion { LegalHold = false });
        await pair.SendAsync();
        Assert.Equal(Listing(pair.Source, Bucket), Listing(pair.Target, Copy));
        Assert.Empty((await pair.VerifyAsync()).Findings);
    }

    [Theory]
    [InlineData(Versioning.Enabled)]
    [InlineData(Versioning.Off)]
    public async Task Both_ends_should_agree_after_random_edits_once_a_rule_fits_everything_again(Versioning versioning)
    {
        string[] keys = ["a/1", "a/2", "a/b/1", "c"], prefixes = ["", "a/", "a/b/", "c"];
        for (int seed = 0; seed < 25; seed++)
        {
            var random = new Random(seed);
            using var pair = new RulePair(versioning);
            pair.Set(Rule());
            List<(string Key, string Id)> live = [];
            for (int step = 0; step < 60; step++)
            {
                (string key, int choice) = (keys[random.Next(keys.Length)], random.Next(10));
                if (choice < 3 || live.Count == 0)
                {
                    (string, string) version = (key, pair.Put(key, $"v{step}"));
                    live = [.. live.Append(version).Distinct()];
                    continue;
                }

                (string Key, string Id) some = live[random.Next(live.Count)];
                if (choice == 3 && live.Remove(some))
                    pair.Delete(some.Key, some.Id);
                else if (choice == 4)
                    pair.Update(some.Key, some.Id, new UpdateVersion { SetTags = true, Tags = { Tag($"t{step}") } });
                else if (choice < 8)
                    pair.Set([.. prefixes.Where(_ => random.Next(3) == 0).Select(prefix => Rule(prefix))]);
                else
                    await pair.SendAsync();
            }

            pair.Set(Rule());
            await pair.SendAsync();
            Assert.Equal([$"{seed}", .. Listing(pair.Source, Bucket)], (string[])[$"{seed}", .. Listing(pair.Target, Copy)]);
        }
    }
}
