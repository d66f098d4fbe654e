using Predastore.Actors.Metadata;
using Predastore.Actors.Replication;
using Xunit;

namespace Predastore.Simulation.Tests.Replication;

/// <summary>
/// Rare sequences that have once broken an invariant. A script forces each of them and awaits each step, so that no change of
/// timing can empty a test. The checkers judge every command, as in a random run.
/// </summary>
[Collection("seeds")]
[Trait("Tier", "Full")]
public sealed class ScenarioSpecs
{
    private const string Source = "photos", Target = "copies", Key = "k";

    [Fact]
    public void Write_in_lost_and_found_should_survive_a_restore_of_the_primary() => Play(sites: true, (pair, east, west) =>
    {
        MakeSiteBucket(pair);
        west.ChangeSite(new ChangeSite { Promote = true });
        VersionRow lost = Put(east, ReplicationLimits.SmallBytesMax + 1);
        Put(west);
        Action restore = west.Backup();
        Rejoin(pair, west);
        Assert.True(Has(west, lost));

        pair.GoBack(west, restore);
        Assert.False(Has(west, lost));
        east.ChangeSite(new ChangeSite { Promote = true });
        Rejoin(pair, east);
        pair.World.Await("both sites have the write", () => Has(east, lost) && Has(west, lost));
    });

    [Fact]
    public void Promoted_site_should_send_again_what_a_restore_has_lost() => Play(sites: true, (pair, east, west) =>
    {
        pair.World.Await("the standby has the settings", () => !east.Rows.Site()!.HasUnconfirmed);
        Action restore = west.Backup();
        MakeSiteBucket(pair);
        VersionRow row = PutAndReplicate(pair);
        pair.GoBack(west, restore);
        west.ChangeSite(new ChangeSite { Promote = true });
        Rejoin(pair, west);
        Assert.Null(west.Rows.Bucket(Source));
        Assert.NotEqual(west.Rows.Counters().Origin, east.Rows.Site()!.PeerOrigin);

        east.ChangeSite(new ChangeSite { Promote = true });
        Rejoin(pair, east);
        pair.World.Await(
            "the write is back in its bucket",
            () => west.Rows.Bucket(Source) is { } bucket && west.Rows.Version(bucket.Id, Key, row.Position) is not null);
    });

    [Fact]
    public void Deletion_of_a_restored_version_should_reach_the_target() => Play(sites: false, (pair, east, west) =>
    {
        MakeReplicatedBucket(pair);
        VersionRow row = PutAndReplicate(pair);
        PutAndReplicate(pair);
        DeleteAndPutBack(east, row, Cause.Lifecycle);
        Assert.True(Has(west, row));

        Delete(east, row, Cause.Client);
        pair.World.Await("the deletion arrives", () => !Has(west, row));
    });

    [Fact]
    public void Restored_source_should_send_again_what_a_rollback_of_its_target_has_lost()
        => Play(sites: false, (pair, east, west) =>
        {
            MakeReplicatedBucket(pair);
            PutAndReplicate(pair);
            Action rollBack = west.Snapshot();
            VersionRow row = PutAndReplicate(pair);

            // The target is rolled back before it gets a token of the new chain.
            pair.GoBack(east, east.Backup());
            pair.GoBack(west, rollBack);
            Assert.False(Has(west, row));
            pair.World.Await("the version arrives again", () => Has(west, row));
        });

    [Fact]
    public void Recovery_point_should_not_cover_a_restored_object_that_its_tombstone_deletes_again()
        => Play(sites: true, (pair, east, west) =>
        {
            MakeSiteBucket(pair, Versioning.Suspended);
            VersionRow row = PutAndReplicate(pair);
            (int known, long deletedMs) = (west.Ledger.Ever.Count, pair.World.NowMs);
            DeleteAndPutBack(east, row, Cause.Client);
            pair.World.Leap(1_000);
            pair.World.Await("the restored object arrives", () => west.Ledger.Ever.Count > known);
            Assert.Equal(1, east.Rows.SiteProgress().Backlog);

            pair.World.Leap(1_000);
            VersionRow large = Put(east, ReplicationLimits.SmallBytesMax + 1);
            pair.World.Await("the tombstone arrives before the data", () => !Has(west, row) && !Has(west, large));
            Assert.InRange(east.Rows.SiteProgress().OldestMs, 1, deletedMs);
        });

    private static void Play(bool sites, Action<TwoClusters, SimCluster, SimCluster> script)
    {
        // This seed has rewind on.
        var settings = new ReplicationSettings(2, sites, [], TroubledMs: 0, ClientMs: 100, Keys: 2)
        {
            Script = pair => script(pair, pair.East, pair.West),
        };
        SeedRunner.Run(() => TwoClusters.Run(settings));
    }

    private static void MakeSiteBucket(TwoClusters pair, Versioning versioning = Versioning.Off)
    {
        new SimClient(pair.World, pair.East).Make(Source, versioning, locks: false);
        pair.World.Await("the bucket arrives", () => pair.West.Rows.Bucket(Source) is not null);
    }

    private static void MakeReplicatedBucket(TwoClusters pair)
    {
        new SimClient(pair.World, pair.East).Make(Source, Versioning.Enabled, locks: false);
        new SimClient(pair.World, pair.West).Make(Target, Versioning.Enabled, locks: false);
        var link = new BucketLink { Remote = "west", Target = Target, Rules = { new ReplicationFilter { Deletes = true } } };
        pair.East.Must(new Command { UpdateBucket = new() { Name = Source, Links = new() { Items = { link } } } });
    }

    private static VersionRow Put(SimCluster cluster, int bytes = 20)
    {
        var put = new PutVersion { Bucket = Source, Version = new VersionRow { Key = Key, Etag = "e", Owner = SimClient.Owner } };
        return cluster.Must(cluster.Bytes.With(put, cluster.Rows.Bucket(Source)!, new byte[bytes])).Version;
    }

    private static VersionRow PutAndReplicate(TwoClusters pair)
    {
        VersionRow row = Put(pair.East);
        pair.World.Await(
            "the write is replicated",
            () => Has(pair.West, row) && pair.East.Rows.Streams().TrueForAll(one => one is { Backlog: 0, Scanning: false }));
        return row;
    }

    private static ulong Delete(SimCluster cluster, VersionRow row, Cause cause)
    {
        var delete = new DeleteVersions
        {
            Bucket = Source,
            Items = { new DeleteItem { Key = Key, VersionId = VersionId.Format(row) } },
            Origin = cause == Cause.Lifecycle ? new EventOrigin { Cause = EventCause.Lifecycle } : null,
        };
        ulong index = cluster.Apply(new Command { DeleteVersions = delete }, cause).Index;
        Assert.False(Has(cluster, row));
        return index;
    }

    private static void DeleteAndPutBack(SimCluster cluster, VersionRow row, Cause cause)
    {
        var point = new RewindPoint { BucketId = cluster.Rows.Bucket(Source)!.Id, BeforeChange = Delete(cluster, row, cause) };
        RewindOperator.Restore(cluster, new StartRestore { Point = point, Mode = RestoreMode.Exact });
        Assert.True(Has(cluster, row));
    }

    private static void Rejoin(TwoClusters pair, SimCluster primary)
    {
        pair.East.ReleaseHold();
        pair.West.ReleaseHold();
        primary.ChangeSite(new ChangeSite { OpenRejoin = new OpenRejoin() });
        pair.World.Await("the rejoin completes", () => pair.Other(primary).Rows.Site()!.Follows);
    }

    private static bool Has(SimCluster cluster, VersionRow row)
        => cluster.Rows.NamedBuckets().Any(bucket => cluster.Rows.Version(bucket.Id, Key, row.Position) is not null);
}
