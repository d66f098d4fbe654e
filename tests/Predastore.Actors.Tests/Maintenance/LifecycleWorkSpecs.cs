using Google.Protobuf;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Predastore.Actors.Client;
using Predastore.Actors.Hosting;
using Predastore.Actors.Lifecycle;
using Predastore.Actors.Metadata;
using Predastore.Actors.Tests.Hosting;
using Predastore.Actors.Tests.Migration;
using Predastore.Testing;
using Xunit;

namespace Predastore.Actors.Tests.Maintenance;

/// <summary>The walk of lifecycle rules over real rows, while clients change them.</summary>
public sealed class LifecycleWorkSpecs
{
    [Fact]
    public async Task Null_version_that_a_client_writes_during_the_walk_should_stay()
    {
        await using MaintenanceFixture fixture = WithRule();
        Put(fixture, "k", "old");
        Update(fixture, new UpdateBucket { Versioning = Versioning.Suspended });
        fixture.Delete("k");
        fixture.Metadata.Before = _ => Put(fixture, "k", "new");

        Assert.Equal(["new"], await WalkAsync(fixture));
    }

    [Fact]
    public async Task Batches_of_the_longest_keys_should_fit_into_an_entry()
    {
        await using MaintenanceFixture fixture = WithRule();
        for (int i = 0; i < 300; i++)
            Put(fixture, $"{i}".PadRight(1024, 'x'), new string('e', 32));

        Assert.Empty(await WalkAsync(fixture));
        Assert.InRange(fixture.Metadata.Applied.Max(command => command.CalculateSize()), 1, 256 << 10);
    }

    [Fact]
    public async Task Migrated_versions_with_the_longest_ids_should_expire()
    {
        await using MaintenanceFixture fixture = WithRule();
        Apply(fixture, new Command { RaiseLevel = new RaiseLevel { Level = 3, Origin = 1 } });
        Update(fixture, new UpdateBucket { Versioning = Versioning.Enabled });
        for (uint i = 1; i <= 200; i++)
        {
            var marker = new VersionRow { Key = $"{i}".PadRight(1024, 'k'), ForeignId = $"{i}".PadRight(1024, 'v') };
            (marker.DeleteMarker, marker.Position) = (true, new Position { Index = Stamp.Imported(i) });
            Apply(fixture, new Command { PutVersion = new() { Bucket = fixture.Bucket.Name, Version = marker, Merge = true } });
        }

        Assert.Empty(await WalkAsync(fixture));
    }

    [Fact]
    public async Task Removed_rule_should_stop_after_the_batch_under_way()
    {
        await using MaintenanceFixture fixture = WithRule();
        for (int i = 0; i < 600; i++)
            Put(fixture, $"{i}", "e");
        fixture.Metadata.Before = _ => Update(fixture, new UpdateBucket { DeleteDocuments = { LifecycleOf.RulesDocument } });

        Assert.Equal(400, (await WalkAsync(fixture)).Length);
    }

    [Fact]
    public async Task Version_under_a_legal_hold_should_stay()
    {
        await using MaintenanceFixture fixture = WithRule();
        Update(fixture, new UpdateBucket { Versioning = Versioning.Enabled, ObjectLock = true });
        Put(fixture, "k", "held");
        Apply(fixture, new Command { UpdateVersion = new UpdateVersion { Bucket = fixture.Bucket.Name, Key = "k", LegalHold = true } });
        Put(fixture, "k", "free");
        fixture.Delete("k");

        Assert.Equal(["", "held"], await WalkAsync(fixture));
    }

    [Theory]
    [InlineData(2u, "")]
    [InlineData(3u, "a b")]
    public async Task Walk_should_go_on_at_its_stored_cursor_and_start_anew_after_its_end(uint level, string spared)
    {
        await using MaintenanceFixture fixture = WithRule();
        Apply(fixture, new Command { RaiseLevel = new RaiseLevel { Level = level } });
        foreach (string key in (string[])["a", "b", "c"])
            Put(fixture, key, key);
        var cursors = new JobCursors(fixture.Metadata, () => level, fixture.Time);
        await cursors.WriteAsync("lifecycle", $"{fixture.Bucket.Name}/b", default);

        Assert.Equal(spared, string.Join(' ', await WalkAsync(fixture, cursors)));
        Assert.Empty(await WalkAsync(fixture, cursors));
    }

    [Fact]
    public async Task Walk_should_leave_a_lone_marker_while_its_bucket_is_being_moved_in()
    {
        await using MaintenanceFixture fixture = WithRule();
        string name = fixture.Bucket.Name;
        Apply(fixture, new Command { RaiseLevel = new RaiseLevel { Level = 3, Origin = 1 } });
        Apply(fixture, new Command { PutRemote = new RemoteRow { Name = "old" } });
        Apply(fixture, new Command { ChangeMove = new ChangeMove { Bucket = name, Start = "old", Cut = true } });
        var marker = new ListedVersion { Key = "k", Id = "1", DeleteMarker = true, Stamp = Stamp.Imported(1) };
        Apply(fixture, new Command
        {
            MergeListing = new MergeListing
            {
                Bucket = name, Mode = MergeMode.MergeSettle, Found = { marker }, Settles = KeyRange.Of([], KeyRange.BehindAll("")),
                Move = fixture.Metadata.Apply(new Command { ChangeMove = new ChangeMove { Bucket = name } }).Bucket.Move.Id,
            },
        });

        Assert.Equal([""], await WalkAsync(fixture));
        Apply(fixture, new Command { ChangeMove = new ChangeMove { Bucket = name, Cancel = true, Sweep = 9 } });
        Assert.Empty(await WalkAsync(fixture));
    }

    [Theory]
    [InlineData(Feature.Reclaim - 1, "", "hidden lone remote")]
    [InlineData(Feature.Reclaim, "undecided", "hidden lone remote")]
    [InlineData(Feature.Reclaim, "", "hidden remote")]
    public async Task Walk_should_expire_in_a_verified_migration_only_what_is_fully_known(uint level, string doubt, string spared)
    {
        await using MaintenanceFixture fixture = WithRule();
        for (uint next = 3; next <= level; next++)
            Apply(fixture, new Command { RaiseLevel = new RaiseLevel { Level = next, Origin = 1 } });
        fixture.Refresh();
        var migration = new MigrationDriver(fixture.Bucket.Name, fixture.Metadata.Apply, fixture.Metadata.Ask);
        migration.Start();
        migration.CutOver(MigrationDriver.Marker("lone", "1"), new(MigrationDriver.Listed("remote", "1")) { Doubt = doubt });
        ListedVersion hidden = MigrationDriver.Marker("hidden", "1");
        migration.Merge(new() { Mode = MergeMode.MergeProbe, Probed = "hidden", Found = { hidden } });

        Assert.Equal(3, (await WalkAsync(fixture)).Length);
        migration.Verify();
        await WalkAsync(fixture);

        Assert.Equal(spared, string.Join(' ', migration.Versions().Select(row => row.Key)));
    }

    [Fact]
    public async Task Long_walk_should_store_only_keys_that_are_done()
    {
        await using MaintenanceFixture fixture = WithRule();
        foreach (string key in (string[])["a", "b", "c"])
            Put(fixture, key, key);
        var cursors = new ListedCursors();

        await WalkAsync(fixture, cursors, new FakeTimeProvider { AutoAdvanceAmount = TimeSpan.FromMinutes(1) });

        Assert.Equal([$"{fixture.Bucket.Name}/b", ""], cursors.Written);
    }

    private static MaintenanceFixture WithRule()
    {
        var fixture = new MaintenanceFixture(2, 1, 3);
        Apply(fixture, new Command { RaiseLevel = new RaiseLevel { Level = 2 } });
        var rules = new LifecycleRules { Rules = { new LifecycleRule { Enabled = true, ExpireDays = 1, NoncurrentDays = 1 } } };
        Update(fixture, new UpdateBucket { PutDocuments = { [LifecycleOf.RulesDocument] = rules.ToByteString() } });
        return fixture;
    }

    // Returns the ETags of the versions that are left three days later.
    private static async Task<string[]> WalkAsync(MaintenanceFixture fixture, IJobCursors? cursors = null, TimeProvider? time = null)
    {
        fixture.Time.Advance(TimeSpan.FromDays(3));
        var work = new LifecycleWork(fixture.Parts, LifecycleClock.Real, NullLogger.Instance);
        await new JobWalk("lifecycle", cursors ?? new ListedCursors(), time ?? fixture.Time)
            .RunAsync(work.RunAsync, new(default)).WaitAsync(WaitLimit.Seconds(60));
        var all = new ListVersions { Bucket = fixture.Bucket.Name, AllVersions = true, Limit = 1000 };
        return [.. fixture.Metadata.Ask(new Query { ListVersions = all }).Entries.Select(entry => entry.Version.Etag)];
    }

    private static void Put(MaintenanceFixture fixture, string key, string etag) => Apply(fixture, new Command
    {
        PutVersion = new PutVersion { Bucket = fixture.Bucket.Name, Version = new VersionRow { Key = key, Etag = etag, Owner = "me" } },
    });

    private static void Update(MaintenanceFixture fixture, UpdateBucket update)
    {
        update.Name = fixture.Bucket.Name;
        Apply(fixture, new Command { UpdateBucket = update });
    }

    private static void Apply(MaintenanceFixture fixture, Command command)
    {
        (command.FeatureLevel, command.TimeMs) = (CommandLevel.Of(command), fixture.Time.GetUtcNow().ToUnixTimeMilliseconds());
        if (command.RaiseLevel is null)
            command.WriteId = fixture.GateSession.Allocate();
        Assert.Equal(ResultCode.ResultOk, fixture.Metadata.Apply(command).Code);
    }
}
