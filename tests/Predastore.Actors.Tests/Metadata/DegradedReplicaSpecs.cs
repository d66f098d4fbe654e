using CsCheck;
using Predastore.Actors.Metadata;
using Predastore.Actors.Metadata.Storage;
using Predastore.Actors.Replication.S3;
using Predastore.Actors.Tests.Golden;
using Predastore.Testing;

namespace Predastore.Actors.Tests.Metadata;

/// <summary>What the cluster records of replicas at a third-party target.</summary>
public sealed class DegradedReplicaSpecs : BenchSpecs
{
    private readonly BucketRow _bucket;
    private readonly ulong _link;

    public DegradedReplicaSpecs()
    {
        _bench.RaiseTo(Feature.DegradedReplicas);
        _bucket = _bench.Bucket();
        var allowed = new RemoteAllowance { Account = _bucket.Owner, Pattern = "*" };
        _bench.Must(new() { PutRemote = new() { Name = "far", KeyId = "id", Allows = { allowed } } });
        var link = new BucketLink { Remote = "far", Target = "copy", Rules = { new ReplicationFilter() } };
        _link = _bench.Must(new() { UpdateBucket = new() { Name = _bucket.Name, Links = new() { Items = { link } } } })
            .Bucket.Links[0].Id;
    }

    /// <summary>With <c>GOLDEN_LOGS</c> it writes the golden log of degraded replicas.</summary>
    [Fact]
    public void Record_should_follow_each_replica_and_end_with_its_stream()
    {
        foreach (string key in (string[])["deleted", "healed", "stays"])
            Send(key, "tag:a", "checksum");
        Assert.Equal(["deleted", "healed", "stays"], Degraded());

        _bench.Delete(_bucket.Name, "deleted");
        Send("healed");
        Change(new() { ScanLimit = 9 });
        long startedMs = Change(new() { Check = new() { Repair = true } }).Check.StartedMs;
        var finding = new Finding { Kind = FindingKind.FindingBehind, Key = "stays", Rewrite = true };
        Acknowledge("stays", null);
        Change(new() { Compared = new() { StartedMs = startedMs, Findings = { finding } } });
        Assert.Equal(["stays"], Degraded());
        Assert.True(Backlog("stays").Copy is { Rewrite: true, Id: "theirs", Dropped: ["tag:a", "checksum"] });
        _bench.WriteGoldenLog("degraded-replicas");

        Change(new() { Remove = true });
        Change(new() { Sweep = 99 });
        using Shards.Disk.IKvView view = _bench.Store.View();
        Assert.Null(view.Get(KeySchema.Slot(KeySchema.DegradedTable, _link, "stays", null)));
    }

    [Fact]
    public void Count_should_agree_with_the_replicas_under_random_changes() => Gen.Int.Seeded().Sample(seed =>
    {
        using var specs = new DegradedReplicaSpecs();
        var random = new Random(seed);
        SortedSet<string> wanted = new(StringComparer.Ordinal);
        for (int step = 0; step < 20; step++)
        {
            (string key, int change) = ($"k{random.Next(4)}", random.Next(3));
            if (change == 0)
                specs._bench.Delete(specs._bucket.Name, key);
            else
                specs.Send(key, change == 1 ? [] : ["tag:a"]);
            _ = change == 2 ? wanted.Add(key) : wanted.Remove(key);
            Assert.Equal(wanted, specs.Degraded());
        }
    }, iter: 10);

    [Fact]
    public void List_of_dropped_attributes_should_be_bounded_and_keep_the_tags()
    {
        List<string> names = DroppedAttributes.Bounded(["metadata:" + new string('m', 999), "tag:z"]);
        Assert.Equal(("tag:z", 140), (names[0], names[1].Length));

        names = DroppedAttributes.Bounded(Enumerable.Range(0, 99).Select(at => $"metadata:{at}"));
        Assert.Equal((32, "more"), (names.Count, names[^1]));
    }

    private void Send(string key, params string[] dropped)
    {
        VersionRow row = _bench.Must(_bench.PutCommand(_bucket, key)).Version;
        Acknowledge(key, new S3Replica { Position = row.Position, Id = "theirs", Dropped = { dropped } });
    }

    private void Acknowledge(string key, S3Replica? copy)
    {
        if (_bench.Ask(new Query { ListBacklog = new() { Link = _link, Key = key } }).Links.Versions is [{ Backlog: { } entry }])
            Change(new() { Take = true, Acknowledged = { new AcknowledgedEntry { Key = key, Last = entry.Last, Copy = copy } } });
    }

    private BacklogVersion Backlog(string key)
        => _bench.Ask(new Query { ListBacklog = new() { Link = _link, Key = key } }).Links.Versions[0];

    private string[] Degraded()
    {
        ReplicationPage page = _bench.Ask(new Query { ListBacklog = new() { Link = _link, Degraded = true } }).Links;
        Assert.Equal(page.Links[0].Degraded, page.Versions.Count);
        return [.. page.Versions.Select(one => one.Backlog.Key)];
    }

    private ReplicationStreamRow Change(ChangeLink change)
        => _bench.Must(new() { ChangeLink = new(change) { Link = _link } }).Links.Links[0];
}
