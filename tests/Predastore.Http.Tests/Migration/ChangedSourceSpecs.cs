using Predastore.Actors.Metadata;

namespace Predastore.Http.Tests.Migration;

/// <summary>A migration whose source has lost its data keeps its copy, and reports no success.</summary>
public sealed class ChangedSourceSpecs
{
    private const uint FormerLevel = Feature.SafeMigrations - 1;

    [Theory]
    [InlineData(FeatureLevels.Max, 0)]
    [InlineData(FeatureLevels.Max, 5000)]
    [InlineData(FormerLevel, 5000)]
    public async Task Empty_source_should_pause_the_migration_until_its_data_is_back(uint level, long createdMs)
    {
        await using MigratingGateway gateway = await CopiedAsync(createdMs, level);
        Action giveBack = gateway.Old.Lose();

        await gateway.WalkAsync();
        await gateway.FillAsync();
        await gateway.WalkAsync();
        Assert.Contains("migrate follow", (await gateway.RowAsync()).Error);
        Assert.Equal("a b: one two", await ContentAsync(gateway));

        giveBack();
        gateway.Door.Store.FeatureLevel = FeatureLevels.Max;
        gateway.Old.Of(gateway.Bucket, "b").Clear();
        await gateway.WalkAsync();
        Assert.Equal(("", 1), ((await gateway.RowAsync()).Error, (await gateway.RowAsync()).Versions));
    }

    // The read comes first, so a scan would find a version that both stores have.
    [Fact]
    public async Task What_is_written_after_the_loss_should_not_vouch_for_the_source()
    {
        await using MigratingGateway gateway = await CopiedAsync();
        gateway.Old.Lose();
        gateway.PutInSource("new", isNull: true, "three");

        Assert.Equal(503, (await gateway.Door.Call("GET", $"/{gateway.Bucket}/new").SendAsync()).Status);
        await gateway.WalkAsync();

        Assert.Equal((true, "a b: one two"), ((await gateway.RowAsync()).IsPaused, await ContentAsync(gateway)));
    }

    [Fact]
    public async Task Read_should_get_the_copy_and_not_delete_it()
    {
        await using MigratingGateway gateway = await CopiedAsync();
        gateway.Old.Lose();

        Assert.Equal("one", await gateway.GetAsync("a"));
        Assert.True((await gateway.RowAsync()).IsPaused);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Loss_after_the_cutover_should_keep_the_migration_from_ending(bool isReconciled)
    {
        await using MigratingGateway gateway = await CopiedAsync();
        await gateway.CutAsync();
        if (isReconciled)
        {
            await gateway.WalkAsync();
            await gateway.FillAsync();
        }

        gateway.Old.Lose();
        MigrationRow row = await gateway.FinishAsync(drop: true, accept: true);

        Assert.Equal((true, MigrationPhase.CutOver, "a b: one two"), (row.IsPaused, row.Move.Phase, await ContentAsync(gateway)));
    }

    [Fact]
    public async Task Loss_should_not_make_the_tags_from_before_the_cutover_final()
    {
        await using MigratingGateway gateway = await CopiedAsync();
        gateway.Old.Of(gateway.Bucket, "a")[0].Headers.Tags.Add(new Pair { Name = "last", Value = "minute" });
        await gateway.CutAsync();
        Action giveBack = gateway.Old.Lose();
        await gateway.FillAsync();
        giveBack();
        await gateway.WalkAsync();

        Assert.Equal(MigrationPhase.Done, (await gateway.FinishAsync()).Move.Phase);
        var tags = new Amazon.S3.Model.GetObjectTaggingRequest { BucketName = gateway.Bucket, Key = "a" };
        Assert.Equal("minute", Assert.Single((await gateway.S3.GetObjectTaggingAsync(tags)).Tagging).Value);
    }

    [Fact]
    public async Task Cancel_should_keep_what_was_copied()
    {
        await using MigratingGateway gateway = await CopiedAsync();
        gateway.Old.Lose();
        await gateway.WalkAsync();

        await gateway.ChangeAsync(new() { Cancel = true });
        await gateway.WalkAsync();
        await gateway.WalkAsync();

        Assert.Equal((MigrationPhase.Done, "a b: one two"), ((await gateway.RowAsync()).Move.Phase, await ContentAsync(gateway)));
    }

    [Fact]
    public async Task Consent_should_follow_one_new_source_and_not_the_next()
    {
        await using MigratingGateway gateway = await CopiedAsync(createdMs: 5000);
        gateway.Old.Lose();
        gateway.Old.CreatedMs[gateway.Bucket] = 6000;
        gateway.PutInSource("new", isNull: true, "three");
        await gateway.WalkAsync();

        await gateway.ChangeAsync(new() { Follow = true });
        await gateway.WalkAsync();
        await gateway.FillAsync();
        Assert.Equal("new: three", await ContentAsync(gateway));

        gateway.Old.Lose();
        await gateway.WalkAsync();
        Assert.Equal((true, "new: three"), ((await gateway.RowAsync()).IsPaused, await ContentAsync(gateway)));
    }

    [Fact]
    public async Task Bucket_that_was_created_again_should_pause_even_with_some_of_its_versions()
    {
        await using MigratingGateway gateway = await CopiedAsync(createdMs: 5000);
        gateway.Old.Of(gateway.Bucket, "b").Clear();
        gateway.Old.CreatedMs[gateway.Bucket] = 6000;

        await gateway.WalkAsync();

        Assert.Equal((true, "a b: one two"), ((await gateway.RowAsync()).IsPaused, await ContentAsync(gateway)));
    }

    // Without a creation time, an init job that writes the same keys again looks the same.
    [Theory]
    [InlineData(5000, "a b: three four")]
    [InlineData(0, "a b: one two")]
    public async Task Overwrite_of_all_objects_should_be_followed_only_in_the_same_bucket(long createdMs, string expected)
    {
        await using MigratingGateway gateway = await CopiedAsync(createdMs);
        gateway.PutInSource("a", isNull: true, "three");
        gateway.PutInSource("b", isNull: true, "four");

        await gateway.WalkAsync();

        Assert.Equal(expected, await ContentAsync(gateway));
    }

    [Fact]
    public async Task Deletion_of_whole_pages_should_be_followed_while_a_later_version_is_left()
    {
        await using MigratingGateway gateway = await MigratingGateway.StartAsync();
        string[] keys = [.. Enumerable.Range(0, 1300).Select(number => $"k{number:0000}")];
        Array.ForEach(keys, key => gateway.PutInSource(key, isNull: true, "x"));
        await gateway.WalkAsync();
        Array.ForEach(keys[..^1], key => gateway.Old.Of(gateway.Bucket, key).Clear());
        gateway.PutInSource("a", isNull: true, "x");

        await gateway.WalkAsync();

        Assert.Equal(("", 2), ((await gateway.RowAsync()).Error, (await gateway.RowAsync()).Versions));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Loss_of_the_newest_versions_should_pause_the_migration_and_expiry_of_the_oldest_should_not(bool isRollback)
    {
        await using MigratingGateway gateway = await MigratingGateway.StartAsync();
        string[] keys = [.. Enumerable.Range(0, 30).Select(number => $"k{number:00}")];
        foreach ((int index, string key) in keys.Index())
            gateway.PutInSource(key, isNull: true, "x").Listed.ModifiedMs = MigratingGateway.OldMs + (index * 1000);
        await gateway.WalkAsync();
        for (int round = 0; round < keys.Length; round++)
            await gateway.FillAsync();
        Assert.Equal((30, 0), ((await gateway.RowAsync()).Versions, (await gateway.RowAsync()).RemoteVersions));
        Array.ForEach(isRollback ? [keys[0], .. keys[11..]] : keys[..20], key => gateway.Old.Of(gateway.Bucket, key).Clear());
        gateway.PutInSource("later", isNull: true, "x").Listed.ModifiedMs = gateway.Now.ToUnixTimeMilliseconds();

        await gateway.WalkAsync();
        await gateway.WalkAsync();

        MigrationRow row = await gateway.RowAsync();
        Assert.Equal((isRollback, isRollback ? 31 : 11), (row.IsPaused, row.Versions));
        if (!isRollback)
            return;
        await gateway.ChangeAsync(new ChangeMove { Follow = true });
        await gateway.WalkAsync();
        await gateway.WalkAsync();
        Assert.Equal(("", 11), ((await gateway.RowAsync()).Error, (await gateway.RowAsync()).Versions));
    }

    private static async Task<MigratingGateway> CopiedAsync(long createdMs = 0, uint level = FeatureLevels.Max)
    {
        MigratingGateway gateway = await MigratingGateway.StartAsync();
        (gateway.Door.Store.FeatureLevel, gateway.Old.CreatedMs[gateway.Bucket]) = (level, createdMs);
        gateway.PutInSource("a", isNull: true, "one");
        gateway.PutInSource("b", isNull: true, "two");
        await gateway.WalkAsync();
        await gateway.FillAsync();
        Assert.Equal((2, 0), ((await gateway.RowAsync()).Versions, (await gateway.RowAsync()).RemoteVersions));
        return gateway;
    }

    private static async Task<string> ContentAsync(MigratingGateway gateway)
    {
        string[] keys = [.. (await gateway.VersionsAsync()).Select(version => version.Key)];
        return $"{string.Join(' ', keys)}: {string.Join(' ', await Task.WhenAll(keys.Select(key => gateway.GetAsync(key))))}";
    }
}
