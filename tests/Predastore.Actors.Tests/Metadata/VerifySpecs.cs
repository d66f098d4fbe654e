using Google.Protobuf;
using Predastore.Actors.Metadata;
using static Predastore.Actors.Tests.Metadata.RulePair;

namespace Predastore.Actors.Tests.Metadata;

/// <summary>What a comparison with another Predastore counts, reports and repairs.</summary>
public sealed class VerifySpecs
{
    [Fact]
    public async Task Comparison_should_count_what_it_skips_and_keep_uncovered_versions_from_the_target()
    {
        using var pair = new RulePair();
        pair.Put("d/secret-older");
        pair.Set(Rule("d/"));
        for (int number = 0; number < 900; number++)
            pair.Put($"e/secret-{number}");
        pair.Put("d/sent");
        pair.Put("z", bucket: Copy);
        await pair.SendAsync();
        pair.Put("d/waiting");

        (StreamComparison check, Finding[] findings) = await pair.VerifyAsync();

        Assert.Equal((1, 0), (check.Compared, findings.Length));
        Assert.Equal([0, 900, 1, 1, 1], check.Skipped.ByReason);
        Assert.DoesNotContain(pair.Requests, request => request.Contains("secret", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Replica_that_no_rule_covers_should_be_compared_but_not_repaired()
    {
        using var pair = new RulePair();
        pair.Set(Rule());
        string id = pair.Put("held");
        pair.Put("same");
        await pair.SendAsync();
        pair.Set(Rule("other/"));
        pair.Update("held", id, new UpdateVersion { LegalHold = true });
        await pair.SendAsync();

        (StreamComparison check, Finding[] findings) = await pair.VerifyAsync(repair: true);

        Assert.Equal((2, 1, 0, 0), (check.Compared, check.Left, check.Extra, pair.Link().Backlog));
        Assert.Equal("held", Assert.Single(findings).Key);
    }

    [Fact]
    public async Task Replica_that_another_source_hides_should_be_reported()
    {
        using var pair = new RulePair();
        await OverwriteAsync(pair);

        (StreamComparison check, Finding[] findings) = await pair.VerifyAsync();

        Assert.Equal(1, check.Left);
        Assert.Contains(findings, one => one.Text.Contains("hides it", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Repair_should_restore_an_overwritten_replica_and_keep_the_other_object(bool bySource)
    {
        using var pair = new RulePair(Versioning.Off);
        await OverwriteAsync(pair, bySource);
        Assert.Equal(1, (await pair.VerifyAsync()).Check.Left);
        Assert.Equal("from ann", pair.Target.Get(Copy, "k").Version.Etag);

        Assert.Equal(1, (await pair.VerifyAsync(repair: true)).Check.Mended);
        await pair.SendAsync();

        string[] listing = Listing(pair.Target, Copy);
        Assert.Equal((2, Listing(pair.Source, Bucket)[0]), (listing.Length, listing[0]));
        VersionRow saved = pair.Target.Get(Copy, listing[1].Split(' ')[0], data: true).Version;
        Assert.Equal("from ann", saved.Inline.Sealed.ToStringUtf8());
        Assert.Empty((await pair.VerifyAsync()).Findings);
    }

    [Fact]
    public async Task Repair_should_not_rename_an_object_that_a_bucket_policy_may_protect_by_its_key()
    {
        using var pair = new RulePair(Versioning.Off);
        await OverwriteAsync(pair, bySource: false);
        ReplicaBench.Must(pair.Target, Document("policy"));

        (StreamComparison check, Finding[] findings) = await pair.VerifyAsync(repair: true);
        await pair.SendAsync();

        Assert.Equal((1, 0), (check.Left, check.Mended));
        Assert.Contains("policy", Assert.Single(findings).Text, StringComparison.Ordinal);
        Assert.Single(Listing(pair.Target, Copy));
        Assert.Equal("from ann", pair.Target.Get(Copy, "k").Version.Etag);
    }

    [Fact]
    public async Task Key_that_the_target_would_read_as_another_should_fail()
    {
        using var pair = new RulePair();
        pair.Must(pair.Target, Document("dropLeadingSlashes"));
        pair.Set(Rule());
        pair.Put("a");
        await pair.SendAsync();
        pair.Put("/a");

        await pair.SendOnceAsync();

        Assert.Equal((1, 1), (pair.Link().Failing, Listing(pair.Target, Copy).Length));
    }

    [Fact]
    public async Task Repair_should_restore_tags_and_keep_the_legal_hold_of_the_target()
    {
        using var pair = new RulePair();
        pair.Set(Rule());
        string id = pair.Put("k", tags: Tag("t"));
        await pair.SendAsync();
        pair.Update("k", id, new UpdateVersion { SetTags = true, LegalHold = true }, Copy);

        await pair.VerifyAsync(repair: true);
        await pair.SendAsync();
        VersionRow replica = pair.Target.Get(Copy, "k").Version;
        Assert.Equal((Tag("t"), true), (replica.Tags.Single(), replica.LegalHold));

        pair.Update("k", id, new UpdateVersion { SetTags = true, Tags = { Tag("later") } });
        await pair.SendAsync();
        Assert.Equal(Tag("later"), pair.Target.Get(Copy, "k").Version.Tags.Single());
    }

    [Fact]
    public async Task Repair_should_restore_a_legal_hold_that_the_target_has_lifted()
    {
        using var pair = new RulePair();
        pair.Set(Rule());
        string id = pair.Put("k");
        pair.Update("k", id, new UpdateVersion { LegalHold = true });
        await pair.SendAsync();
        pair.Update("k", id, new UpdateVersion { LegalHold = false }, Copy);
        Assert.Equal(1, (await pair.VerifyAsync()).Check.Left);

        await pair.VerifyAsync(repair: true);
        await pair.SendAsync();

        Assert.True(pair.Target.Get(Copy, "k").Version.LegalHold);
        Assert.Empty((await pair.VerifyAsync()).Findings);
    }

    private static Command Document(string name)
        => new() { UpdateBucket = new() { Name = Copy, PutDocuments = { [name] = ByteString.CopyFromUtf8("{}") } } };

    private static async Task OverwriteAsync(RulePair pair, bool bySource = true)
    {
        pair.Set(Rule());
        pair.Put("k", "original");
        await pair.SendAsync();
        pair.Make("ann");
        pair.Share("ann");
        pair.TrySet([Rule()], "ann");
        pair.Put("k", "from ann", bySource ? "ann" : Copy);
        await pair.SendAsync("ann");
    }
}
